package org.outboxconnect.spring.internal;

import java.util.List;
import java.util.Map;
import org.outboxconnect.client.consumer.InboxListener;

/** The state of the application's inbox consumers, for the health indicator. */
public interface ConsumerStates {

  /**
   * Whether each consumer is running, by name. Consumers that were stopped on purpose are absent.
   */
  Map<String, Boolean> running();

  /** Returns why each running consumer is delayed, by name. Those that make progress are absent. */
  Map<String, String> delays();

  /**
   * The topics that the starter's own consumers read under this consumer name, which is also their
   * Kafka group.
   */
  List<String> topicsOf(String consumer);

  /** Returns the listener that records a consumer's metrics. */
  InboxListener metrics(String consumer);
}
