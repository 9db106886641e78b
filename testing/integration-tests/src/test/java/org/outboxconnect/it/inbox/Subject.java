package org.outboxconnect.it.inbox;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.FailurePolicy;
import org.outboxconnect.client.consumer.InboxConsumer;

/**
 * One consumer under test, by name: of a seed, with the inbox or, as a control, without.
 *
 * @param wave those that share a process and a dead-letter topic
 */
record Subject(String wave, long seed, boolean hasInbox) {

  private static final String CONTROL = "control";
  private static final Duration FIRST_PAUSE =
      Duration.ofMillis(6); // the second retry pauses the partition
  private static final Duration MAX_WAIT = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(20);

  static String deadLetterTopic(String wave) {
    return wave + ".dead-letters";
  }

  /** The one that has this name. */
  static Subject named(String name) {
    String[] parts = name.split("\\.", -1);
    return new Subject(parts[0], Long.parseLong(parts[1]), parts.length == 2);
  }

  /** Its name in the inbox and in the journal, and that of its group. */
  String name() {
    return hasInbox ? topic() : topic() + "." + CONTROL;
  }

  /** A control reads the topic of the consumer that it is compared with. */
  String topic() {
    return wave + "." + seed;
  }

  Plan plan() {
    return Plan.of(seed);
  }

  /** Settings of the clients: members that were killed are missed soon. */
  Map<String, Object> kafka(String bootstrapServers) {
    Plan.Setup setup = plan().setup();
    Map<String, Object> kafka = new HashMap<>();
    kafka.put("bootstrap.servers", bootstrapServers);
    kafka.put("group.id", name());
    kafka.put("group.protocol", setup.groupProtocol());
    kafka.put("max.poll.records", setup.batch());
    kafka.put("max.poll.interval.ms", 15_000);
    if (setup.groupProtocol().equals("classic")) {
      kafka.put("session.timeout.ms", 4000);
      kafka.put("heartbeat.interval.ms", 500);
    }
    return kafka;
  }

  /** Settings of the consumer, but for handler and listener. */
  InboxConsumer.Builder builder(String bootstrapServers, DataSource dataSource) {
    return builder(kafka(bootstrapServers), dataSource);
  }

  /** The same for its way back. */
  InboxConsumer.Builder redriveBuilder(String bootstrapServers, DataSource dataSource) {
    Map<String, Object> kafka = kafka(bootstrapServers);
    kafka.put("fetch.max.wait.ms", 20); // at the end of the topic the close would wait for it
    return builder(kafka, dataSource);
  }

  private InboxConsumer.Builder builder(Map<String, Object> kafka, DataSource dataSource) {
    Plan.Setup setup = plan().setup();
    return withScope(InboxConsumer.builder(), setup)
        .kafka(kafka)
        .topics(topic())
        .dataSource(dataSource)
        .deadLetterTopic(deadLetterTopic(wave))
        .keyPolicy(setup.policy())
        .attempts(Plan.ATTEMPTS)
        .failurePolicy((message, failure) ->
            failure instanceof IllegalArgumentException
                ? FailureAction.DEAD_LETTER
                : FailurePolicy.standard().decide(message, failure))
        .maxWait(MAX_WAIT)
        .backoff(FIRST_PAUSE, LONGEST_PAUSE);
  }

  /**
   * Of the plans with a record handler, some keep the default scope, and some have parallel keys.
   */
  private InboxConsumer.Builder withScope(InboxConsumer.Builder builder, Plan.Setup setup) {
    if (setup.byBatch() || seed % 3 == 0) {
      return builder.transactionPer(setup.transactionPer());
    }
    return seed % 3 == 1 ? builder.parallelKeys(3) : builder;
  }
}
