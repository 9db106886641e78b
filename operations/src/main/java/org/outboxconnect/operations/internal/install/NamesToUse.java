package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;

/**
 * Prints the names under which a service reaches a new outbox or inbox. The service has to give
 * them, because the client does not guess a schema.
 */
final class NamesToUse {

  private NamesToUse() {}

  /** Call it after the plan has been applied. A part that the plan did not install is null. */
  static void print(Context context, @Nullable OutboxSetup outbox, @Nullable Migrations inbox)
      throws SQLException {
    if (outbox != null && !outbox.target.inUse()) {
      printOutbox(context, outbox.target.planned());
    }
    if (inbox != null && inbox.installed() == 0) {
      context
          .output()
          .message(
              "Build an Inbox with inSchema(%1$s), and an InboxConsumer with schema(%1$s)."
                  .formatted(Json.text(inbox.schema())));
    }
  }

  private static void printOutbox(Context context, Outbox outbox) throws SQLException {
    PostgresDatabase database = context.database();
    context
        .output()
        .message(
            "Build the OutboxWriter with table(%s), or call %s(...) in SQL. The service's role must be a member of %s, which --writer grants."
                .formatted(
                    Json.text(outbox.table()),
                    outbox.function(database, "_write"),
                    Roles.find(database).orElseThrow().name("writer")));
  }
}
