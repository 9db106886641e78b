package org.outboxconnect.operations.internal.undelivered;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.TextFile;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.undelivered.Quarantine.Entry;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSet;
import picocli.CommandLine.Option;

/** The options and the SQL that write a quarantined event to the outbox again. */
final class Republisher {

  private static final List<String> COLUMNS =
      List.of("aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  private static final String TAKE_ROW =
      "DELETE FROM %s WHERE id = ?::uuid RETURNING aggregate_type, aggregate_id, event_type, payload::text, headers::text";

  /** A partitioned outbox has no transient mode. */
  private static final String FUNCTION =
      """
      SELECT format('%s.%I', relnamespace::regnamespace, relname || CASE WHEN ? OR relkind = 'p' THEN '_append' ELSE '_write' END)
      FROM pg_catalog.pg_class WHERE oid = ?::regclass
      """;

  /** Corrected headers still say how the payload is stored, and by default what it is. */
  private static final String KEEP_FORMAT =
      """
      SELECT jsonb_strip_nulls(jsonb_build_object('content-type', coalesce(
          original ->> 'content-type', CASE format WHEN 'bytes' THEN 'application/octet-stream' END)))
        || corrected || jsonb_build_object('__connect.outbox.payload', format)
      FROM (VALUES (?::jsonb, ?::jsonb, ?::text)) AS given (original, corrected, format)
      """;

  @Option(
      names = "--set",
      paramLabel = "COLUMN=VALUE",
      description =
          "Correct aggregate_type, aggregate_id, event_type, payload or headers. Repeatable.")
  private Map<String, String> given = new LinkedHashMap<>();

  @Option(
      names = "--payload-file",
      paramLabel = "FILE",
      description = "The corrected payload: JSON, or the exact bytes if the event is binary.")
  private @Nullable Path payloadFile;

  /** The corrected columns. */
  Map<String, byte[]> corrections() {
    if (!COLUMNS.containsAll(given.keySet())) {
      throw CommandException.usage("--set names an unknown column", "use one of " + COLUMNS);
    }
    Map<String, byte[]> all = new LinkedHashMap<>();
    given.forEach((column, value) -> all.put(column, value.getBytes(UTF_8)));
    if (payloadFile != null) {
      all.put("payload", TextFile.bytes(payloadFile));
    }
    return all;
  }

  /** Replaces a retained row, which also has the values that were too large for the record. */
  static void write(
      PostgresDatabase database, Outbox outbox, Entry entry, Map<String, byte[]> corrections)
      throws SQLException {
    if (!Selection.isUuid(entry.id())) {
      throw CommandException.refused(
          "%s holds no event, so nothing was retried".formatted(entry.id()), "discard it");
    }
    List<Map<String, String>> row =
        database.query(TAKE_ROW.formatted(outbox.table()), Republisher::columns, entry.id());
    Map<String, String> event = row.isEmpty() ? columns(entry) : row.get(0);
    PayloadFormat format =
        row.isEmpty() ? entry.format() : HeaderSet.formatOf(event.get("headers"));
    String original = event.get("headers");
    corrections.forEach(
        (column, value) ->
            event.put(
                column,
                column.equals("payload")
                    ? stored(entry, format, event.get("payload"), value)
                    : new String(value, UTF_8)));
    if (format != PayloadFormat.JSON && corrections.containsKey("headers")) {
      putIfPresent(
          event,
          "headers",
          database.text(KEEP_FORMAT, original, event.get("headers"), format.marker()));
    }
    insert(database, database.text(FUNCTION, !row.isEmpty(), outbox.table()), entry, event);
  }

  /** A corrected payload keeps the explicit topic, which is stored with the original. */
  private static String stored(
      Entry entry, PayloadFormat format, @Nullable String original, byte[] payload) {
    Envelope envelope = Envelopes.read(format, original);
    if (envelope != null) {
      return new Envelope(
              envelope.topic(),
              envelope.format(),
              stored(entry, envelope.format(), payload),
              envelope.original())
          .toJson();
    } else if (original == null
        && format == PayloadFormat.BYTES
        && entry.field("payload.format") == null) {
      throw CommandException.refused(
          "%s has an explicit topic, and was too large to keep, so nothing was retried"
              .formatted(entry.id()),
          "send it again from the application, and discard it here");
    }
    return stored(entry, format, payload);
  }

  private static String stored(Entry entry, PayloadFormat format, byte[] payload) {
    return switch (format) {
      case JSON -> TextFile.text(payload);
      case BYTES -> PayloadFormat.encode(payload);
      case TOMBSTONE ->
          throw CommandException.refused(
              "%s is a tombstone, so nothing was retried".formatted(entry.id()),
              "retry it without a payload");
    };
  }

  private static void insert(
      PostgresDatabase database, @Nullable String function, Entry entry, Map<String, String> event)
      throws SQLException {
    for (String column : COLUMNS) {
      if (!event.containsKey(column)) {
        throw CommandException.refused(
            "Neither the record nor the outbox has the %s of %s, so nothing was retried"
                .formatted(column, entry.id()),
            "supply it with --set or --payload-file");
      }
    }
    database.execute(
        "SELECT %s(?::text, ?::text, ?::text, ?::jsonb, ?::jsonb, ?::uuid)".formatted(function),
        Stream.concat(COLUMNS.stream().map(event::get), Stream.of(entry.id())).toArray());
  }

  private static Map<String, String> columns(ResultSet row) throws SQLException {
    Map<String, String> event = new HashMap<>();
    for (String column : COLUMNS) {
      putIfPresent(event, column, row.getString(column));
    }
    event.putIfAbsent("headers", "{}");
    return event;
  }

  private static Map<String, String> columns(Entry entry) {
    Map<String, String> event = new HashMap<>();
    COLUMNS.forEach(column -> putIfPresent(event, column, entry.field(column)));
    putIfPresent(event, "aggregate_id", entry.aggregateId());
    putIfPresent(event, "payload", entry.payload());
    if (entry.field("headers.length") == null) { // NULL, not too large
      event.putIfAbsent("headers", "{}");
    }
    return event;
  }

  private static void putIfPresent(
      Map<String, String> event, String column, @Nullable String value) {
    if (value != null) {
      event.put(column, value);
    }
  }
}
