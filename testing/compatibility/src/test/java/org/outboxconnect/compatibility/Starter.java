package org.outboxconnect.compatibility;

import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;

/** A Spring application that publishes and consumes events with a released starter. */
public interface Starter extends ReleasedClassLoader.Adapter {

  String TOPIC = "order.events";

  static Starter released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        release.jars().values(), Starter.class, StarterAdapter.class);
  }

  /**
   * Runs the starter's migrations, and inserts the ID of each event into table {@code effects},
   * until closed.
   */
  AutoCloseable start(DataSource database, String bootstrapServers, Map<String, Object> settings);

  /** Commits an event for {@link #TOPIC} in the started application, and returns its ID. */
  UUID publish();

  /** The result of the started application's health check, as text. */
  String health() throws ReflectiveOperationException;
}
