package org.outboxconnect.compatibility;

import java.util.List;
import java.util.UUID;

/** What an application does with a store other than PostgreSQL, in a release or now. */
public interface Store extends ReleasedClassLoader.Adapter {

  /** The database, table prefix or project. */
  String NAME = "shop";

  static Store released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        release.jars().values(), Store.class, StoreAdapter.class);
  }

  static Store current() {
    return new StoreAdapter();
  }

  /** The statements that would create the missing tables and indexes of an SQL database. */
  List<String> definitions(String url);

  /** Creates or upgrades the outbox and the inbox. */
  void install(String url);

  /**
   * Commits each event.
   *
   * @param client the vendor's client, or a data source
   */
  void write(Object client, List<Event> events) throws Exception;

  /** Records an ID in the inbox, and returns the name of the outcome. */
  String receive(Object client, UUID id) throws Exception;
}
