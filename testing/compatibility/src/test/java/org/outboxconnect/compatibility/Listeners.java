package org.outboxconnect.compatibility;

import javax.sql.DataSource;

/** A Spring application with {@code @Idempotent} listeners, on the released or current starter. */
public interface Listeners extends ReleasedClassLoader.Adapter {

  /** Its listener has the default identity, and is named after its group. */
  String ORDERS = "orders";

  /** Its listener identifies a record by the value, and has a name of its own. */
  String PAYMENTS = "payments";

  static Listeners released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        release.jars().values(), Listeners.class, ListenersAdapter.class);
  }

  static Listeners current() {
    return new ListenersAdapter();
  }

  /**
   * Migrates the inbox, and inserts the value of each new record into table {@code effects}, until
   * closed. Each listener's group has the name of its topic.
   */
  AutoCloseable start(DataSource database, String bootstrapServers);
}
