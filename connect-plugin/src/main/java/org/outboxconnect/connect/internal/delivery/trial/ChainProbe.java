package org.outboxconnect.connect.internal.delivery.trial;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;

/**
 * Tries a record on the connector's SMTs and converters, without sending it. Such a trial is called
 * a probe here; it is unrelated to the CDC relay's probe rows.
 */
public interface ChainProbe {

  /** The setting of both connectors that turns these probes off. */
  String ENABLED_KEY = "chain.probes.enabled";

  /** The description of {@link #ENABLED_KEY}. */
  String ENABLED_DOC =
      "Whether the task passes a failed event through a second instance of each SMT and converter, to name the exception and to learn when a retry can succeed. Turn it off if a plugin has side effects, or allows only one instance.";

  /**
   * Tries a record, and returns whether and how it fails. This method waits up to ten seconds for a
   * running probe to finish, and then up to ten seconds for the probe of this record.
   */
  Diagnosis diagnose(SourceRecord record);

  /**
   * Tries a record in the background, without blocking. The future completes with false if the
   * record certainly fails, and with true if it may pass.
   */
  CompletableFuture<Boolean> mayPass(SourceRecord record);

  /**
   * Closes the SMTs and converters that were created for the probes. Call this method when the task
   * stops.
   */
  default void close() {}
}
