package org.outboxconnect.document.internal;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.internal.DeadLetters;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * An inbox that holds only the IDs of applied events. It has no dead letters, because only {@code
 * InboxConsumer} records dead letters, and that class works only with JDBC.
 */
final class DocumentInbox extends DocumentInstallable<Definition> implements InboxAdmin {

  DocumentInbox(DocumentAdmin admin) {
    super(admin);
  }

  @Override
  Definition definition(DocumentDatabase database) {
    return database.inbox();
  }

  @Override
  public boolean isInstalled() {
    return admin.call(database -> database.inbox().isComplete());
  }

  @Override
  public long undelivered() {
    return 0;
  }

  @Override
  public List<Backlog> backlogs() {
    return List.of();
  }

  @Override
  public DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids) {
    throw new StoreAdminException(
        StoreAdminException.Kind.INPUT,
        "This store keeps no dead letters, because InboxConsumer needs an SQL database",
        "handle failures in the consumer's own loop");
  }

  @Override
  public Map<String, List<String>> topics() {
    return Map.of();
  }

  @Override
  public Optional<DataSource> dataSource() {
    return Optional.empty();
  }
}
