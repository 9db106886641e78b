package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigValue;
import org.outboxconnect.connect.internal.cdc.CdcValidation;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Compares the settings of Debezium's {@code PostgresConnector} with the database. Our own
 * connector, {@code OutboxCdcSource}, does not need these checks, because it compares its settings
 * with the database itself.
 */
final class DebeziumChecks {

  private static final String LOST = "Events are lost while the task is RUNNING";

  private final Context context;
  private final Report report;
  private final Relay relay;
  private final Connector connector;
  private final String subject;

  DebeziumChecks(Context context, Report report, Relay relay) {
    this.context = context;
    this.report = report;
    this.relay = relay;
    this.connector = relay.connector();
    this.subject = Relay.subject(connector);
  }

  /**
   * Runs all checks of the connector. Its include and exclude lists must select the outboxes, its
   * settings must agree with {@code outbox_registry}, its stored offset must not be beyond the end
   * of the WAL, and its database role must be allowed to replicate.
   *
   * @param reported the configuration keys for which an error has already been reported, and which
   *     are not reported again
   */
  void run(Set<String> reported) throws SQLException {
    Map<String, String> literal = new HashMap<>(connector.config());
    literal.values().removeIf(value -> value.contains("${"));
    for (ConfigValue filter :
        CdcValidation.validateFilters(
                literal, relay.outboxes().stream().map(Outbox::plainName).toList())
            .configValues()) {
      if (!reported.contains(filter.name())) {
        report.error(
            "outbox-filtered",
            subject,
            Hinted.parse(filter.errorMessages().get(0)).problem(),
            LOST,
            "let %s select every outbox, or switch to OutboxCdcSource with `outboxctl install`"
                .formatted(filter.name()));
      }
    }
    for (Outbox outbox : relay.outboxes()) {
      registry(outbox);
    }
    offset();
    role();
  }

  private void registry(Outbox state) throws SQLException {
    String publication = connector.model().publication();
    if (state.slots().contains(connector.model().slot())
        && !publication.contains("${")
        && !publication.equals(state.publicationOf(connector.model().slot()))) {
      String expected = state.publicationOf(connector.model().slot());
      report.error(
          "publication-differs",
          subject,
          "It reads publication [%s], but the writers of %s rely on [%s]"
              .formatted(publication, state.table(), expected),
          LOST,
          "set publication.name=" + expected);
    }
    String unknown =
        "run `SELECT %s.outbox_set_relay('unknown', messages => false, outbox => %s)`"
            .formatted(Registry.home(context.database()), Sql.literal(state.table()));
    if (state.messages() && connector.model().transform("OutboxMessage").isEmpty()) {
      report.error(
          "messages-unread",
          subject,
          "The writers of %s may emit messages, but the chain has no OutboxMessage"
              .formatted(state.table()),
          LOST,
          unknown);
    } else if (state.relay().equals("cdc")) {
      report.warn(
          "relay-differs",
          subject,
          "%s is registered for OutboxCdcSource, but Debezium's own class reads it"
              .formatted(state.table()),
          "outbox_status reports gaps that did not happen, and nothing sends fallback rows",
          unknown);
    }
  }

  private void offset() throws SQLException {
    long lsn = context.connect().storedLsn(connector);
    if (context.database().holds("SELECT pg_current_wal_insert_lsn() - '0/0' < ?", lsn)) {
      report.error(
          "offset-ahead",
          subject,
          "Its stored offset is beyond the end of the server's WAL, as after a restore or a promotion",
          "Debezium skips new events while the task is RUNNING",
          "run `outboxctl recover`");
    }
  }

  /**
   * Reports an error if the connector's login role lacks the attribute REPLICATION. The login is
   * accepted if it is a member of a role whose name contains "replication" or "superuser". Managed
   * database services grant replication through membership in such a role, instead of through the
   * attribute.
   */
  private void role() throws SQLException {
    String role =
        context
            .database()
            .text(
                """
            SELECT quote_ident(rolname) FROM pg_roles AS login WHERE rolname = ? AND NOT rolreplication AND NOT rolsuper
              AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname ~ 'replication|superuser' AND pg_has_role(login.oid, oid, 'MEMBER'))
            """,
                connector.model().setting("database.user", ""));
    if (role != null) {
      report.error(
          "replication-denied",
          subject,
          "Role %s lacks REPLICATION".formatted(role),
          "Debezium retries indefinitely while the task is RUNNING",
          "run `ALTER ROLE %s REPLICATION`".formatted(role));
    }
  }
}
