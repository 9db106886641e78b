package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;

/** Tries a record on the connector's SMTs and converters, without sending it. */
interface ChainProbe {

  /** Blocks for at most ten seconds. */
  Diagnosis diagnose(SourceRecord record);

  /** Completes with false if the record certainly fails. It does not block. */
  CompletableFuture<Boolean> mayPass(SourceRecord record);
}
