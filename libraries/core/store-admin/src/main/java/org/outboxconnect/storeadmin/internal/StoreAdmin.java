package org.outboxconnect.storeadmin.internal;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import org.outboxconnect.storeadmin.Finding;

/**
 * Administers the outboxes and the inbox of one database. An instance and the objects that it
 * returns are not thread-safe. Their methods report a failure with a {@link StoreAdminException}.
 * After a failure, the instance reconnects by itself.
 */
public interface StoreAdmin extends AutoCloseable {

  /**
   * Creates an instance for the kind of database that the URL's scheme names, without connecting
   * yet. The implementation for PostgreSQL is in the module {@code outbox-schema}.
   */
  static StoreAdmin of(StoreUrl url, Duration timeout) {
    try {
      for (StoreAdminProvider provider :
          ServiceLoader.load(StoreAdminProvider.class, StoreAdmin.class.getClassLoader())) {
        Optional<StoreAdmin> admin = provider.forUrl(url, timeout);
        if (admin.isPresent()) {
          return admin.get();
        }
      }
    } catch (IllegalArgumentException invalid) {
      throw new StoreAdminException(invalid);
    } catch (ServiceConfigurationError | NoClassDefFoundError e) {
      throw new StoreAdminException(
          StoreAdminException.Kind.INPUT,
          "Cannot load a store: " + requireNonNullElse(e.getCause(), e),
          "copy all jars of the store's archive into the folder lib");
    }
    throw new StoreAdminException(
        StoreAdminException.Kind.INPUT,
        "No store supports the URL scheme [%s]".formatted(url.scheme()),
        "use postgres://, mysql://, mariadb:// or a JDBC URL; for mongodb://, dynamodb:// and firestore://, copy the jars of the store's archive into the folder lib");
  }

  /** The names of the installed outboxes. */
  List<String> outboxes();

  /**
   * Returns the object that administers the outbox of this name, even if that outbox is not
   * installed.
   */
  OutboxAdmin outbox(String name);

  /** Returns the object that administers the inbox, even if the inbox is not installed. */
  InboxAdmin inbox();

  /**
   * Checks the installed outboxes and the inbox for problems that endanger the delivery of events.
   * It changes nothing.
   */
  List<Finding> check();

  /**
   * Returns the findings that are too expensive to compute on every periodic check, for example
   * because they need a scan of all stored events. {@code outboxctl doctor} calls this method.
   * {@code outboxctl status} calls it only after a query has failed, because the findings may show
   * the cause of the failure.
   */
  default List<Finding> inspect() {
    return List.of();
  }

  @Override
  void close();
}
