package org.outboxconnect.demo;

import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;

/** {@link OutboxRelay} in a JVM of its own, so that the demo can kill it. It ends with the demo. */
final class EmbeddedRelay implements Relay {

  private static final Duration POLL = Duration.ofMillis(100);

  private final EmbeddedStack stack;
  private final Shop database;
  private @Nullable ChildProcess process;

  EmbeddedRelay(EmbeddedStack stack, Shop database) {
    this.stack = stack;
    this.database = database;
  }

  /**
   * The child's program. It takes the URL, a user and password that may be empty, the brokers, and
   * keys with their values.
   */
  public static void main(String[] arguments) throws InterruptedException {
    boolean hasLogin = !arguments[1].isEmpty();
    OutboxRelay.Builder builder =
        OutboxRelay.builder()
            .url(arguments[0], hasLogin ? arguments[1] : null, hasLogin ? arguments[2] : null)
            .kafka(Map.of("bootstrap.servers", arguments[3]));
    for (int key = 4; key < arguments.length; key += 2) {
      builder.setting(arguments[key], arguments[key + 1]);
    }
    OutboxRelay relay = builder.start();
    Runtime.getRuntime().addShutdownHook(new Thread(relay::close));
    new CountDownLatch(1).await();
  }

  @Override
  public void create(Deadline deadline) {
    start();
    deadline.await("the relay to connect", POLL, database::relayConnected);
  }

  @Override
  public void kill() {
    requireNonNull(process).kill();
  }

  @Override
  public void recover(Deadline deadline) {
    start();
  }

  private void start() {
    List<String> login = database.relayLogin().isEmpty() ? List.of("", "") : database.relayLogin();
    List<String> arguments =
        new ArrayList<>(
            List.of(database.url(), login.get(0), login.get(1), stack.broker().bootstrapServers()));
    database.relaySettings().forEach((key, value) -> arguments.addAll(List.of(key, value)));
    List<String> command =
        JavaCommand.of(System.getProperty("java.class.path"), EmbeddedRelay.class.getName())
            .heapMegabytes(128)
            .option("-Dorg.slf4j.simpleLogger.log.org.outboxconnect=info")
            .arguments(arguments.toArray(String[]::new));
    process =
        ChildProcess.start(
            "relay",
            command,
            database.relayEnvironment(),
            Path.of("").toAbsolutePath(),
            stack.workFolder().log("relay"));
  }

  @Override
  public void stop(Deadline deadline) {
    requireNonNull(process).stop(deadline.left());
    deadline.await("the end of the relay", POLL, () -> !database.relayConnected());
  }

  @Override
  public void resume() {
    start();
  }
}
