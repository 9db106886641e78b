package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.store.PendingErrors;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.storeadmin.Finding;

/**
 * Gives the polling relay access to one outbox in a document store. Each time the relay connects,
 * it opens a {@link DocumentSession}. Relays share their work by dividing the aggregates into
 * groups, called <i>buckets</i>. The session owns the relay's buckets through a {@link Lease},
 * which expires unless the relay renews it.
 */
final class DocumentStore implements OutboxStore {

  final Address address;
  final String name;
  final String instance;
  final StoreSettings settings;

  /**
   * The IDs of this relay's earlier sessions that failed to end their {@link Lease}. Those sessions
   * still own their buckets. The next session ends their leases, so that it can take over the
   * buckets without waiting for the leases to expire.
   */
  final Set<String> abandoned = ConcurrentHashMap.newKeySet();

  private final DocumentProvider provider;
  private final Supplier<DocumentDatabase> clients;
  private final PendingErrors pending = new PendingErrors();

  private volatile boolean hasWorked;

  /**
   * The database client for the operations that need no {@link DocumentSession}, such as recording
   * errors. It is created at its first use.
   */
  private final AtomicReference<@Nullable DocumentDatabase> shared = new AtomicReference<>();

  DocumentStore(
      DocumentProvider provider,
      Address address,
      Supplier<DocumentDatabase> clients,
      String instance,
      StoreSettings settings) {
    if (settings.listens()) {
      throw new IllegalArgumentException(
          "notify.enabled needs PostgreSQL. [Hint: remove it; this store's change feed wakes the relay]");
    }
    this.provider = provider;
    this.address = address;
    this.clients = clients;
    this.name = StoredForm.requireName(settings.table());
    this.instance = instance;
    this.settings = settings;
  }

  @Override
  public StoreSession open() throws StoreException {
    DocumentDatabase database = translated(clients);
    try {
      return translated(() -> {
        for (Finding finding : database.check()) {
          if (finding.isError()) {
            throw new Failure.Known(
                Failure.MISSING, finding.problem() + ". " + finding.impact(), finding.fix());
          }
        }
        DocumentSession session = new DocumentSession(this, database);
        hasWorked = true;
        return session;
      });
    } catch (StoreException e) {
      database.close();
      throw e;
    }
  }

  <T> T translated(Supplier<T> work) throws StoreException {
    try {
      return work.get();
    } catch (RuntimeException e) {
      Failure failure = provider.failureOf(e);
      throw (hasWorked && failure == Failure.LOGIN ? Failure.LOGIN_LOST : failure)
          .forRelay(provider.describe(e));
    }
  }

  private synchronized EventCollection outbox() {
    DocumentDatabase database = shared.get();
    if (database == null) {
      database = clients.get();
      shared.set(database);
    }
    return database.outbox(name);
  }

  @Override
  public void countError(String cause) {
    pending.error(cause);
  }

  @Override
  public void writeErrors() {
    pending.write(byTable -> byTable.values().forEach(this::add));
  }

  private void add(PendingErrors.Counts counts) {
    SharedState.update(
        outbox(),
        state -> {
          state.publishErrors += counts.errors();
          state.lastError = counts.cause();
          state.lastErrorAt = Instant.now();
        });
  }

  @Override
  public void post(String message) throws StoreException {
    translated(() -> SharedState.update(outbox(), state -> state.hostMessage = message));
  }

  @Override
  public Optional<String> lastPost() throws StoreException {
    return Optional.of(translated(() -> SharedState.read(outbox()).hostMessage))
        .filter(message -> !message.isEmpty());
  }

  @Override
  public void close() {
    DocumentDatabase database = shared.getAndSet(null);
    if (database != null) {
      database.close();
    }
  }

  @Override
  public String toString() {
    return "%s in %s".formatted(name, address);
  }
}
