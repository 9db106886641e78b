package org.outboxconnect.schema.internal.admin;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.sql.internal.PostgresExpiry;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.OutboxEntry;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.Replays;

/**
 * Administers one outbox table. Except for {@link #isInstalled} and {@link #status}, the methods
 * work only if the search path includes the schema in which the outbox migrations ran.
 */
final class PostgresOutboxAdmin extends PostgresInstallable implements OutboxAdmin {
  private final String table;

  PostgresOutboxAdmin(PostgresClient database, String table) {
    super(database, SchemaScripts.OUTBOX);
    this.table = table;
  }

  @Override
  public String name() {
    return table;
  }

  @Override
  public boolean isInstalled() {
    return database.call(() -> database.qualify(table) != null);
  }

  @Override
  public long undelivered() {
    return isInstalled()
        ? database.call(
            () -> database.number("SELECT count(*) FROM " + table + " WHERE published_at IS NULL"))
        : 0;
  }

  @Override
  public RelayStatus status() {
    return database.call(new PostgresStatus(database, table)::read);
  }

  @Override
  public ParkedEvents parked() {
    return new PostgresParkedEvents(database, table);
  }

  @Override
  public List<OutboxEntry> entries(OutboxEntry.Filter filter, int limit) {
    return new PostgresEntries(database, table).ofInstallation(filter, limit);
  }

  @Override
  public long cleanUp(Duration retention) {
    return database.call(() -> PostgresExpiry.of(database.connection(), table).cleanUp(retention));
  }

  @Override
  public PostgresReplays replays() {
    return new PostgresReplays(database, table);
  }

  @Override
  public boolean isReplaying() {
    return database.call(() -> database.holds("SELECT outbox_is_replaying(?::regclass)", table));
  }

  @Override
  public Replays.Rows rowsOf(Set<String> aggregateIds) {
    return replays().rowsOf(aggregateIds);
  }

  @Override
  public Replay replay(Selection selection, UUID id, Replays.@Nullable Target target) {
    throw PostgresClient.refused("PostgreSQL assigns the ID of a replay itself", "use replays()");
  }
}
