package org.outboxconnect.operations.internal.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.DumpRole;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.Tables;
import org.outboxconnect.schema.internal.WidePublications;

/**
 * Checks how the tables of Outbox Connect ("our tables") affect the backups, the other slots and
 * the other connectors of their database.
 */
record NeighbourChecks(Context context, Report report, boolean hasConnect) {

  private static final String OTHER_SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND NOT temporary AND slot_name <> ALL (?::text[]) ORDER BY 1";

  /**
   * Lists the tables of a publication. A publication of all tables, or of a whole schema,
   * automatically includes our tables.
   */
  private static final String PUBLISHED_TABLES =
      "SELECT schemaname || '.' || tablename FROM pg_publication_tables WHERE pubname = ?::name ORDER BY 1";

  /**
   * Tells whether a slot that uses the plugin pgoutput is inactive. This query serves to detect a
   * logical replication subscriber that keeps failing, for example because it lacks one of our
   * tables. Such a subscriber reconnects every five seconds but stays connected only for a moment,
   * so its slot is inactive most of the time.
   */
  private static final String IS_UNREAD =
      "SELECT NOT active FROM pg_replication_slots WHERE slot_name = ? AND plugin = 'pgoutput'";

  void run(List<Outbox> outboxes, List<Connector> all, List<Relay> relays) throws SQLException {
    Tables tables = Tables.read(context.database());
    if (tables.ours().isEmpty()) {
      return;
    }
    for (DumpRole role : DumpRole.all(context.database(), tables)) {
      if (!role.unreadable().isEmpty()) {
        report.advise("dump-denied", role.warning(tables));
      }
    }
    List<String> own = outboxes.stream().flatMap(state -> state.slots().stream()).toList();
    for (String slot : context.database().texts(OTHER_SLOTS, own)) {
      Optional<Connector> reader =
          all.stream()
              .filter(each -> each.model().slot().equals(slot) && mayUseDatabase(each))
              .findFirst();
      if (reader.isEmpty()) {
        unknownReader(slot, heartbeatPrefixes(relays));
        subscriber(slot, tables);
      } else if (reader.get().model().isDebezium() && !reader.get().model().isOurs()) {
        messages(reader.get(), heartbeatPrefixes(relays));
        tables(reader.get(), tables);
        failure(reader.get());
      }
    }
    List<Connector> unpinned =
        all.stream()
            .filter(each ->
                each.model().isDebezium()
                    && !each.model().isOurs()
                    && !each.config().containsKey("connector.plugin.version"))
            .toList();
    if (hasConnect && !unpinned.isEmpty()) {
      versions(context.connect().call("GET", "/connector-plugins", null), unpinned);
    }
  }

  private boolean mayUseDatabase(Connector connector) {
    return ConnectorModel.mayEqual(
        connector.model().database(), context.database().url().database());
  }

  /**
   * Returns the prefixes of the logical decoding messages that relays with Debezium's {@code
   * PostgresConnector} emit through their {@code heartbeat.action.query}.
   */
  private static List<String> heartbeatPrefixes(List<Relay> relays) {
    return relays.stream()
        .flatMap(relay -> heartbeatPrefix(relay.connector().model()).stream())
        .toList();
  }

  private static Optional<String> heartbeatPrefix(ConnectorModel model) {
    return Optional.of(model.setting("heartbeat.action.query", ""))
        .filter(query -> model.isDebezium() && query.contains("pg_logical_emit_message"))
        .map(query -> query.replaceFirst("(?s).*?,\\s*'([^']*)'.*", "$1"));
  }

  private void unknownReader(String slot, List<String> prefixes) {
    if (prefixes.isEmpty()) {
      report.unchecked(
          "Slot " + slot,
          "its reader is unknown, and may receive outbox tables through a publication of all tables.");
    } else {
      report.warn(
          "neighbour-messages",
          "slot " + slot,
          "The slot is offered the logical decoding messages " + prefixes,
          "A reader that does not filter them can fail or stall",
          "make its reader ignore these prefixes, then add --ignore neighbour-messages");
    }
  }

  private void messages(Connector neighbour, List<String> prefixes) {
    List<String> received =
        prefixes.stream().filter(prefix -> passes(neighbour, "message.prefix", prefix)).toList();
    if (!received.isEmpty()) {
      report.warn(
          "neighbour-messages",
          Relay.subject(neighbour),
          "It receives the logical decoding messages " + received,
          "It can fail on them, or stall if it cannot create its .message topic",
          "add outbox[.-].* to its message.prefix.exclude.list");
    }
  }

  private void subscriber(String slot, Tables tables) throws SQLException {
    Set<String> publications = new TreeSet<>();
    for (String schema : tables.ours().stream().map(Tables.Table::schema).distinct().toList()) {
      publications.addAll(WidePublications.of(context.database().connection(), schema));
    }
    if (!publications.isEmpty() && context.database().holds(IS_UNREAD, slot)) {
      report.warn(
          "neighbour-stopped",
          "slot " + slot,
          "Nothing reads the slot, and publication %s includes our tables".formatted(publications),
          "A subscriber that lacks one of them stops replicating your own tables too",
          "if the subscriber's log says that a target relation does not exist, create our tables there (docs/guides/database-review.md#replicas); if Debezium reads the slot, add %s to its table.exclude.list"
              .formatted(tables.pattern()));
    }
  }

  private void tables(Connector neighbour, Tables tables) throws SQLException {
    List<String> ours = tables.ours().stream().map(Tables.Table::plainName).toList();
    List<String> captured =
        context.database().texts(PUBLISHED_TABLES, neighbour.model().publication()).stream()
            .filter(ours::contains)
            .filter(table ->
                passes(neighbour, "table", table)
                    && passes(neighbour, "schema", table.substring(0, table.indexOf('.'))))
            .toList();
    if (!captured.isEmpty()) {
      report.warn(
          "neighbour-tables",
          Relay.subject(neighbour),
          "It also captures " + captured,
          "It copies payloads, heartbeats and our state to its own topics, or stalls if it cannot create them",
          neighbour.model().setting("table.include.list", "").isEmpty()
              ? "add %s to its table.exclude.list".formatted(tables.pattern())
              : "leave these tables out of its table.include.list");
    }
  }

  private void failure(Connector neighbour) {
    if (neighbour.state().equals("FAILED")) {
      report.warn(
          "neighbour-failed",
          Relay.subject(neighbour),
          "It has failed",
          "Its slot retains WAL on the outbox's server",
          "read its trace; if it broke with this installation, check that the worker's config.providers still lists its provider");
    }
  }

  private static boolean passes(Connector connector, String level, String name) {
    ConnectorModel model = connector.model();
    return !ConnectorModel.isReference(
            model.setting(level + ".include.list", "") + model.setting(level + ".exclude.list", ""))
        && model.filterExcluding(level, name).isEmpty();
  }

  private void versions(JsonNode plugins, List<Connector> unpinned) {
    List<String> versions = debeziumVersions(plugins);
    if (versions.size() > 1) {
      report.warn(
          "neighbour-debezium",
          "Kafka Connect",
          "The worker has Debezium " + String.join(" and ", versions),
          "The connectors %s run on the newest one".formatted(unpinned),
          "replace the full archive with the slim one; see docs/guides/install.md");
    }
  }

  private static List<String> debeziumVersions(JsonNode plugins) {
    return plugins
        .valueStream()
        .filter(plugin ->
            plugin
                .path("class")
                .asText()
                .equals("io.debezium.connector.postgresql.PostgresConnector"))
        .map(plugin -> plugin.path("version").asText())
        .distinct()
        .toList();
  }
}
