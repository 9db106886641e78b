package org.outboxconnect.operations.internal.server;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.TextFile;

/** Creates the Kafka clients of a command. */
public final class Kafka implements AutoCloseable {

  /** Receives the records of each partition in order. */
  public interface Visitor {
    /** Receives one record. */
    void visit(ConsumerRecord<byte[], byte[]> record);
  }

  private static final Duration MAX_STALL = Duration.ofSeconds(90);

  private final Map<String, Object> settings = new HashMap<>();
  private final @Nullable Path commandConfig;
  private @Nullable Admin admin;

  /**
   * Reads the Kafka client properties from the file {@code commandConfig}, if a file is given.
   * {@code bootstrapServers} overrides the brokers in that file.
   */
  public Kafka(@Nullable String bootstrapServers, @Nullable Path commandConfig) {
    this.commandConfig = commandConfig;
    settings.put("client.id", "outboxctl");
    settings.put("request.timeout.ms", "15000");
    settings.put("default.api.timeout.ms", "15000");
    if (commandConfig != null) {
      Map<String, String> file = TextFile.properties(commandConfig, TextFile.read(commandConfig));
      if (file.containsKey("request.timeout.ms")) {
        // Remove the API timeout that was set above. Kafka requires it to be at least as long as
        // the request timeout, and the file may set a longer request timeout.
        settings.remove("default.api.timeout.ms");
      }
      settings.putAll(file);
    }
    if (bootstrapServers != null) {
      settings.put("bootstrap.servers", bootstrapServers);
    }
  }

  /** Returns the settings with which to create a Kafka client. They may contain secrets. */
  public Map<String, Object> settings() {
    return Map.copyOf(settings);
  }

  /**
   * Returns the command-line options that make Kafka's own tools, such as {@code kafka-topics.sh},
   * connect with the same brokers and properties file as this command.
   */
  public String toolOptions() {
    return "--bootstrap-server "
        + TerminalText.shellWord(String.valueOf(settings.get("bootstrap.servers")))
        + (commandConfig == null
            ? ""
            : " --command-config " + TerminalText.shellWord(commandConfig.toString()));
  }

  /**
   * Returns the admin client that all callers share. Callers must not close the client, because
   * {@link #close} does that.
   */
  public Admin admin() {
    if (admin == null) {
      admin = create(() -> Admin.create(settings));
    }
    return admin;
  }

  /**
   * Creates a consumer that reads only committed records. The consumer joins no group and creates
   * no topic.
   */
  public Consumer<byte[], byte[]> consumer(Map<String, Object> overrides) {
    Map<String, Object> all = new HashMap<>(settings);
    all.remove("group.id");
    all.put("enable.auto.commit", "false");
    all.put("allow.auto.create.topics", "false");
    all.put("isolation.level", "read_committed");
    all.put("auto.offset.reset", "earliest");
    all.putAll(overrides);
    return create(
        () -> new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
  }

  /** Creates an idempotent producer that uses no transactions, and waits for all replicas. */
  public Producer<byte[], byte[]> producer(Map<String, Object> overrides) {
    Map<String, Object> all = new HashMap<>(settings);
    all.keySet().removeAll(List.of("transactional.id", "retries", "default.api.timeout.ms"));
    all.put("acks", "all");
    all.put("enable.idempotence", "true");
    all.putAll(overrides);
    return create(
        () -> new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer()));
  }

  /** Returns a topic's partitions; none if it does not exist. */
  public static List<TopicPartition> partitions(Consumer<?, ?> consumer, String topic) {
    return consumer.partitionsFor(topic).stream()
        .map(each -> new TopicPartition(topic, each.partition()))
        .toList();
  }

  /** Returns one effective setting of a topic. */
  public String setting(String topic, String key) throws ExecutionException, InterruptedException {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var configs = admin().describeConfigs(List.of(resource)).all().get();
    return Objects.requireNonNull(configs.get(resource)).get(key).value();
  }

  /** Whether the brokers enforce ACLs. A denied request proves that too. */
  public boolean hasAuthorizer() throws ExecutionException, InterruptedException {
    try {
      admin().describeAcls(AclBindingFilter.ANY).values().get();
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof SecurityDisabledException) {
        return false;
      } else if (!(failure.getCause() instanceof AuthorizationException)) {
        throw failure;
      }
    }
    return true;
  }

  /**
   * Reads a consumer's partitions up to the given offsets.
   *
   * @param progress receives the number of offsets that each poll has passed
   */
  public static void readTo(
      Consumer<byte[], byte[]> consumer,
      Map<TopicPartition, Long> ends,
      LongConsumer progress,
      Visitor visitor) {
    long left = remaining(consumer, ends);
    long deadline = System.nanoTime() + MAX_STALL.toNanos();
    while (left > 0) {
      consumer.poll(Duration.ofMillis(200)).forEach(visitor::visit);
      long before = left;
      left = remaining(consumer, ends);
      progress.accept(before - left);
      deadline = left < before ? System.nanoTime() + MAX_STALL.toNanos() : deadline;
      if (System.nanoTime() - deadline > 0) {
        throw CommandException.unreachable(
            "Kafka has returned no records for 90 seconds",
            "check the brokers, and look for a hanging transaction");
      }
    }
  }

  /**
   * Returns the number of offsets that remain to be read, and pauses the partitions that have been
   * read to their end.
   */
  private static long remaining(Consumer<byte[], byte[]> consumer, Map<TopicPartition, Long> ends) {
    long remaining = 0;
    for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
      long left = end.getValue() - consumer.position(end.getKey());
      if (left > 0) {
        remaining += left;
      } else {
        consumer.pause(List.of(end.getKey()));
      }
    }
    return remaining;
  }

  private static <T> T create(Supplier<T> client) {
    try {
      return client.get();
    } catch (KafkaException failure) {
      String reason = String.valueOf(Causes.root(failure).getMessage());
      String hint = "check --bootstrap-server and --command-config";
      // Replace the message of a JAAS error with a fixed text. The JAAS parser quotes the invalid
      // token in its message, and that token may be the password.
      reason = reason.contains("JAAS") ? "sasl.jaas.config is missing or invalid" : reason;
      throw reason.startsWith("No resolvable")
          ? CommandException.unreachable("Cannot resolve any Kafka broker", hint)
          : CommandException.usage("Cannot create a Kafka client: " + reason, hint);
    }
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
