package org.outboxconnect.connect.internal.cdc.reader;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceTask;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.postgresql.internal.PeekingSocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a task uses the fast path. The <i>fast path</i> consists of the classes of the
 * package {@code fast}, which speed Debezium up by using Debezium's internals. Those internals can
 * differ in any version of Debezium other than the tested one. This class therefore refers to the
 * fast path's classes only by name, so that the JVM loads them only after the version has been
 * checked.
 */
public final class FastPath {

  static final String TESTED_DEBEZIUM = "3.8.0.Final";

  private static final Logger LOG = LoggerFactory.getLogger(FastPath.class);
  private static final String PACKAGE = FastPath.class.getPackageName() + ".fast.";

  private FastPath() {}

  /** Whether the fast path can be used. It logs the answer. */
  public static boolean isUsable(CdcConfig config) {
    Optional<String> obstacle = obstacle(config, DebeziumStream.connector().version());
    obstacle.ifPresentOrElse(
        reason ->
            LOG.info(
                "Slot [{}] is read on Debezium's plain path, which is slower, because {}",
                config.slot(),
                reason),
        () -> LOG.info("Slot [{}] is read on the fast path", config.slot()));
    return obstacle.isEmpty();
  }

  static Optional<String> obstacle(CdcConfig config, String debezium) {
    if (!config.wantsFastPath()) {
      return Optional.of(CdcConfig.FAST_PATH + " is false");
    } else if (!debezium.equals(TESTED_DEBEZIUM)) {
      return Optional.of(
          "the fast path needs Debezium %s, not %s".formatted(TESTED_DEBEZIUM, debezium));
    } else if (!sharesClassLoader("org.postgresql.Driver")
        || !sharesClassLoader(CdcConfig.DEBEZIUM_CONNECTOR)) {
      return Optional.of("Debezium or the driver is outside the plugin's folder");
    }
    return Stream.of(
            "driver.socketFactory",
            "database.socketFactory",
            CdcConfig.CONNECTION_FACTORY,
            "sourceinfo.struct.maker",
            "queue.provider.type",
            "poll.dispatch.interval.ms")
        .filter(config.given()::containsKey)
        .findFirst()
        .map(key -> key + " is set");
  }

  /**
   * Whether a class has the plugin's class loader. Debezium and the JDBC driver must share that
   * class loader, because each of them has to load a class of this plugin by name.
   */
  static boolean sharesClassLoader(String className) {
    try {
      return FastPath.class.getClassLoader().equals(Class.forName(className).getClassLoader());
    } catch (ClassNotFoundException missing) {
      return false;
    }
  }

  /**
   * Creates the fast path's variant of Debezium's task, and changes {@code settings} as that
   * variant requires.
   */
  static SourceTask task(CdcConfig config, Map<String, String> settings)
      throws ReflectiveOperationException {
    settings.put("driver.socketFactory", PeekingSocketFactory.class.getName());
    settings.put("sourceinfo.struct.maker", PACKAGE + "SampledLag");
    // Keep the poll interval short. Even on the fast path, Debezium sleeps for this interval after
    // five reads that have returned nothing.
    settings.put("poll.interval.ms", "1");
    // Debezium's limits on its queue are turned off, because HandOver, which replaces that queue,
    // enforces its own limits.
    settings.put("max.queue.size", String.valueOf(Integer.MAX_VALUE));
    settings.put("max.queue.size.in.bytes", "0");
    return Class.forName(PACKAGE + "WakingTask")
        .asSubclass(SourceTask.class)
        .getConstructor(int.class, long.class, int.class)
        .newInstance(
            config.batchRecords(), config.batchBytes(), (int) config.idleWait().toMillis());
  }
}
