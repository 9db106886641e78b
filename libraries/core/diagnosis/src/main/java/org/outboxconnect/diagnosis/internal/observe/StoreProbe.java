package org.outboxconnect.diagnosis.internal.observe;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Samples a database other than PostgreSQL. Such a database can have polled outboxes and an inbox,
 * but has no slots. Not thread-safe.
 */
final class StoreProbe implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ServerAccess server;
  private @Nullable StoreAdmin admin;

  StoreProbe(ServerAccess server) {
    this.server = server;
  }

  Reading<ServerSample> poll(Instant now) {
    try {
      StoreAdmin store = connected();
      List<OutboxSample> outboxes =
          store.outboxes().stream()
              .map(name -> OutboxSample.of(schema(), store.outbox(name).status()))
              .toList();
      if (outboxes.isEmpty() && !store.inbox().isInstalled()) {
        return Reading.unknown(
            Reason.FAILED,
            "The database has neither an outbox nor an inbox. [Hint: check its name in the URL and the privilege to read it, or run `outboxctl install`]");
      }
      Discovery discovery =
          new Discovery(
              !outboxes.isEmpty(),
              outboxes.isEmpty() ? Discovery.NONE.outboxes() : Reading.known(outboxes.size()),
              deadLetters(store.inbox()),
              null);
      Surroundings around =
          new Surroundings(
              absent(), absent(), absent(), absent(), absent(), absent(), absent(), absent(),
              absent(), absent());
      return Reading.known(
          new ServerSample(now, null, List.of(), around, outboxes, Map.of(), discovery));
    } catch (StoreAdminException | UncheckedIOException failure) {
      close(); // Closing makes the next poll read the password again, as it may have changed.
      if (failure instanceof StoreAdminException store
          && store.kind() == StoreAdminException.Kind.NOT_REPLICATING) {
        return Reading.unknown(Reason.NOT_REPLICATING, String.valueOf(failure.getMessage()));
      }
      boolean isUnreachable =
          failure instanceof StoreAdminException store
              && (store.kind() == StoreAdminException.Kind.UNREACHABLE
                  || store.kind() == StoreAdminException.Kind.LOGIN);
      return new Reading.Unknown<>(
          Reason.FAILED, String.valueOf(failure.getMessage()), isUnreachable);
    }
  }

  private StoreAdmin connected() {
    if (admin == null) {
      String password = server.password().get();
      admin =
          StoreAdmin.of(
              new StoreUrl(
                  server.url(),
                  server.user().isEmpty() ? null : server.user(),
                  password.isEmpty() ? null : password),
              TIMEOUT);
    }
    return admin;
  }

  /**
   * Returns the database's name, which the monitor's metrics show in their {@code schema} label.
   */
  private String schema() {
    return server.toString().replaceFirst(".*[/:]", "");
  }

  private Reading<List<DeadLetters>> deadLetters(InboxAdmin inbox) {
    try {
      return inbox.isInstalled()
          ? Reading.known(
              inbox.backlogs().stream().map(each -> DeadLetters.of(schema(), each)).toList())
          : Discovery.NONE.deadLetters();
    } catch (StoreAdminException failure) {
      return Reading.unknown(Reason.FAILED, String.valueOf(failure.getMessage()));
    }
  }

  private static <T> Reading<T> absent() {
    return Reading.unknown(Reason.NOT_APPLICABLE, "only PostgreSQL has it");
  }

  @Override
  public void close() {
    if (admin != null) {
      admin.close();
      admin = null;
    }
  }
}
