package org.outboxconnect.schema.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The migrations of the outbox or the inbox, with the objects that each creates. The history omits
 * the write functions, such as {@code outbox_write}, which are generated for each outbox. Other
 * code recognizes those functions by a comment in their source. The history is read from resource
 * files that {@code scripts/migration} writes.
 */
public record SchemaHistory(List<Migration> migrations) {

  /**
   * The columns that a later migration drops from a table. They are left out of the table's shape,
   * so that the table is recognized in every version.
   */
  private static final Map<String, List<String>> DROPPED_COLUMNS =
      Map.of(
          "outbox_registry",
          List.of("messages_until", "retired_after", "publication_entry"),
          "outbox_held",
          List.of(
              "transaction_id",
              "relation",
              "change",
              "place",
              "lsn",
              "column_names",
              "column_types",
              "column_texts",
              "bytes",
              "stored_lsn",
              "is_first"),
          "outbox_unsettled",
          List.of("transaction_id"),
          "outbox_slots",
          List.of("decodable_with", "in_repair", "relay_lsn", "dropped_lsn", "dropped_at"),
          "outbox_held_slots",
          List.of("session_place", "relay_session", "last_place"),
          "outbox_baselines",
          List.of("history_after", "history_until", "history_writers", "history_lsn"));

  /** The history of the outbox. */
  public static final SchemaHistory OUTBOX = parse(SchemaFiles.read("outbox-history.txt"));

  /** The history of the inbox. */
  public static final SchemaHistory INBOX = parse(SchemaFiles.read("inbox-history.txt"));

  /** One migration file, with the objects that it creates. */
  public record Migration(String fileName, List<SchemaObject> created) {}

  private static SchemaHistory parse(String text) {
    List<Migration> migrations = new ArrayList<>();
    List<SchemaObject> created = new ArrayList<>();
    for (String line : text.lines().toList()) {
      if (line.endsWith(".sql")) {
        created = new ArrayList<>();
        migrations.add(new Migration(line, created));
      } else if (line.startsWith(" ")) {
        String[] fields = line.strip().split("\\|", -1);
        List<String> dropped = DROPPED_COLUMNS.getOrDefault(fields[1], List.of());
        List<String> shape =
            Stream.of(fields[3].split(" ", -1))
                .filter(name -> !fields[3].isEmpty() && !dropped.contains(name))
                .toList();
        created.add(
            new SchemaObject(SchemaObject.Kind.valueOf(fields[0]), fields[1], fields[2], shape));
      }
    }
    return new SchemaHistory(List.copyOf(migrations));
  }

  /** Whether some migration of the outbox or the inbox creates such an object. */
  public static boolean knows(SchemaObject object) {
    return Stream.of(OUTBOX, INBOX)
        .flatMap(history -> history.created().stream())
        .anyMatch(object::matches);
  }

  /** The names of the migration files, in the order of their versions. */
  public List<String> fileNames() {
    return migrations.stream().map(Migration::fileName).toList();
  }

  /** The objects of all versions, including those that a later migration has dropped. */
  public List<SchemaObject> created() {
    return created(0, migrations.size());
  }

  /** The objects that an upgrade from one version to another creates. */
  public List<SchemaObject> created(int from, int to) {
    return migrations.stream()
        .limit(to)
        .skip(from)
        .flatMap(migration -> migration.created().stream())
        .toList();
  }
}
