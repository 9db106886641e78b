package org.outboxconnect.client.consumer;

import java.util.Map;

/** Both processors, with both of Kafka's group protocols. */
enum ConsumerKind {
  SERIAL_CLASSIC(false, "classic"),
  SERIAL_CONSUMER(false, "consumer"),
  PARALLEL_CLASSIC(true, "classic"),
  PARALLEL_CONSUMER(true, "consumer");

  private final boolean isParallel;
  private final String protocol;

  ConsumerKind(boolean isParallel, String protocol) {
    this.isParallel = isParallel;
    this.protocol = protocol;
  }

  boolean isParallel() {
    return isParallel;
  }

  boolean isClassic() {
    return protocol.equals("classic");
  }

  /** The scene's consumer, with these further Kafka settings. */
  InboxConsumer.Builder builder(Scene scene, Map<String, ?> settings) {
    Map<String, Object> kafka = scene.kafka();
    kafka.put("group.protocol", protocol);
    kafka.putAll(settings);
    InboxConsumer.Builder builder = scene.builder().kafka(kafka);
    return isParallel ? builder.parallelKeys(4) : builder;
  }
}
