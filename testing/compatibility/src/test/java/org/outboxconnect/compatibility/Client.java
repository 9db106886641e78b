package org.outboxconnect.compatibility;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;

/** What an application does with the client jar, released or current. */
public interface Client extends ReleasedClassLoader.Adapter {

  String CONSUMER = "shipping";

  /** In place of a write mode, this selects the writer of the one-table setup. */
  String ONE_TABLE = "ONE_TABLE";

  /** The consumer's handler fails on this payload; the handler of the redrive does not. */
  String POISON = "{\"poison\": true}";

  static Client released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        release.jars().values(), Client.class, ClientAdapter.class);
  }

  static Client current() {
    return new ClientAdapter();
  }

  /** Writes the event in the caller's transaction. */
  void write(Connection connection, Event event) throws SQLException;

  /**
   * Writes the events of {@link ProducerAdapter} in the caller's transaction, and returns their
   * IDs.
   */
  List<UUID> produce(Connection connection, String table, String mode, String topic)
      throws SQLException;

  /** Inserts the id of each event into table {@code effects}, until closed. */
  AutoCloseable consume(DataSource database, String bootstrapServers, String topic);

  /** Applies the dead letters and returns their number. */
  int redrive(DataSource database, String bootstrapServers);
}
