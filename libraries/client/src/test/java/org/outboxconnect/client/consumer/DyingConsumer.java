package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A process whose handler halts it, without any goodbye, at each message with the value {@code
 * poison}. Arguments: bootstrap servers, JDBC URL, name of the scene, a {@link TransactionPer} or
 * {@link #PARALLEL}, group protocol.
 */
final class DyingConsumer {

  static final int ATTEMPTS = 2;

  /** The mode with parallel keys, in which each call also takes 50 ms. */
  static final String PARALLEL = "PARALLEL";

  private DyingConsumer() {}

  static ChildProcess start(ConsumerStack stack, Scene scene, String mode, String protocol) {
    String url =
        "%s?user=%s&password=%s"
            .formatted(
                stack.postgres().jdbcUrl(), stack.postgres().user(), stack.postgres().password());
    return ChildProcess.start(
        "consumer",
        JavaCommand.of(System.getProperty("java.class.path"), DyingConsumer.class.getName())
            .arguments(stack.broker().bootstrapServers(), url, scene.name(), mode, protocol),
        Map.of(),
        stack.folder().path(),
        stack.folder().log(scene.name()));
  }

  /** Settings with which the next member need not wait long for a dead one. */
  static Map<String, Object> groupSettings(String protocol) {
    return protocol.equals("classic")
        ? Map.of("session.timeout.ms", 1500, "heartbeat.interval.ms", 300)
        : Map.of("group.protocol", protocol);
  }

  public static void main(String[] arguments) {
    String name = arguments[2];
    boolean isParallel = arguments[3].equals(PARALLEL);
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(arguments[1]);
    Map<String, Object> kafka = new HashMap<>(groupSettings(arguments[4]));
    kafka.put("bootstrap.servers", arguments[0]);
    kafka.put("group.id", name);
    InboxConsumer.Builder builder =
        InboxConsumer.builder()
            .kafka(kafka)
            .topics(name + ".events")
            .dataSource(source)
            .attempts(ATTEMPTS)
            .backoff(Duration.ofMillis(5), Duration.ofMillis(50))
            .handler((connection, message) -> {
              handle(connection, message, name);
              LockSupport.parkNanos(Duration.ofMillis(isParallel ? 50 : 0).toNanos()); // its work
            });
    if (isParallel) {
      builder.parallelKeys(4);
    } else {
      builder.transactionPer(TransactionPer.valueOf(arguments[3]));
    }
    builder.build().run();
  }

  private static void handle(Connection connection, InboxMessage message, String scene)
      throws Exception {
    if ("poison".equals(message.value())) {
      System.out.println("halting");
      Runtime.getRuntime().halt(137);
    }
    Scene.effect(connection, message, scene);
  }
}
