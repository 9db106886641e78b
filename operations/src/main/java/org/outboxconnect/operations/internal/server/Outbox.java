package org.outboxconnect.operations.internal.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.RelayInstance;

/**
 * An outbox as {@link Registry} has read it, or as a command will create it.
 *
 * @param table the table's name with its schema, quoted for SQL
 * @param plainName schema.table without quotes, as Debezium's filters see it
 * @param relay the kind of relay that the registry records: unknown, cdc, polling or switching
 * @param slot the slot's name without the shard suffix. The component {@code publication} also
 *     omits that suffix.
 * @param publishedShards how many of the shards' publications contain the table
 * @param hadSlot whether writers have relied on a slot, so that events may have been lost if the
 *     slot is missing
 * @param messages whether writers may emit logical decoding messages
 */
public record Outbox(
    String table,
    String plainName,
    String relay,
    String slot,
    String publication,
    int shards,
    int publishedShards,
    boolean hadSlot,
    boolean retired,
    boolean messages) {

  /**
   * The end of an error's hint that tells the user to recreate a deleted connector. It reminds the
   * user to repeat the options of the deleted connector.
   */
  public static final String SAME_OPTIONS =
      "; if it had a connector before, add that one's options, such as --topic-pattern, --preset and --set";

  /**
   * Tells whether an outbox accepts binary payloads. It repeats the logic of {@code
   * outbox_accepts_binary}, which only the owner may call.
   */
  private static final String ACCEPTS_BINARY =
      """
      SELECT binary_payloads AND NOT (relay <> 'polling' AND ?::text[] && text_only_relays)
        AND NOT (relay IN ('polling', 'switching') AND 'polling relay' = ANY (text_only_relays))
      FROM outbox_registry WHERE outbox_table = ?::regclass
      """;

  /** An outbox that does not exist yet, with the default names. */
  public static Outbox unregistered(String table) {
    return new Outbox(table, table, "unknown", "outbox", "outbox", 1, 0, false, false, false);
  }

  static Outbox read(ResultSet row) throws SQLException {
    return new Outbox(
        row.getString("quoted"),
        row.getString("plain"),
        row.getString("relay"),
        row.getString("slot"),
        row.getString("publication"),
        row.getInt("shards"),
        row.getInt("published"),
        row.getBoolean("had_slot"),
        row.getBoolean("retired"),
        row.getBoolean("messages"));
  }

  /**
   * Returns a copy with another slot, publication and number of shards. It rejects values beyond
   * the limits of PostgreSQL and of {@code outbox_create}.
   */
  public Outbox with(String newSlot, String newPublication, int newShards) {
    String suffix = suffix(newShards, newShards - 1);
    if (newShards < 1 || newShards > 64) {
      throw CommandException.usage("--shards is " + newShards, "use 1 to 64");
    } else if (newSlot.isEmpty() || !(newSlot + suffix).matches("[a-z0-9_]{1,63}")) {
      throw CommandException.usage(
          "[%s] is not a valid slot name".formatted(newSlot + suffix),
          "use up to 63 of the characters a-z, 0-9 and _");
    } else if (newPublication.isBlank() || (newPublication + suffix).getBytes(UTF_8).length > 63) {
      throw CommandException.usage(
          "[%s] is not a valid publication name".formatted(newPublication + suffix),
          "use 1 to 63 bytes");
    }
    return new Outbox(
        table,
        plainName,
        relay,
        newSlot,
        newPublication,
        newShards,
        publishedShards,
        hadSlot,
        retired,
        messages);
  }

  /**
   * Whether a connector can read a publication. Debezium sends the name without quotes, so the
   * server folds it to lower case, splits it at commas and truncates it.
   */
  public static boolean isUsablePublication(String name) {
    return name.matches("[^A-Z\\s,'\"\\\\]+") && name.getBytes(UTF_8).length <= 63;
  }

  /**
   * Refuses a publication name that fails {@link #isUsablePublication}. An existing outbox can have
   * such a name, because earlier versions accepted it.
   */
  public Outbox requireUsablePublication() {
    if (!isUsablePublication(publication)) {
      throw unusablePublication(
          publication, "give --publication a name of lower-case letters, digits and _");
    }
    return this;
  }

  /** Returns the error for a publication name that no connector can use. */
  public static CommandException unusablePublication(String name, String hint) {
    return CommandException.usage(
        "No connector can read publication [%s]: Debezium does not quote the name, so it cannot contain capitals, whitespace, commas, quotes or backslashes"
            .formatted(name),
        hint);
  }

  /** The slot of each shard. */
  public List<String> slots() {
    return perShard(slot);
  }

  /** The publication of each shard. */
  public List<String> publications() {
    return perShard(publication);
  }

  /** The publication of one of its slots. */
  public String publicationOf(String shardSlot) {
    return publication + shardSlot.substring(slot.length());
  }

  /** Returns a name once for each shard, with that shard's suffix. */
  public List<String> perShard(String name) {
    return IntStream.range(0, shards).mapToObj(shard -> name + suffix(shards, shard)).toList();
  }

  private static String suffix(int shards, int shard) {
    return shards == 1 ? "" : "_" + shards + "_" + shard;
  }

  /** Whether its relay is the polling connector. */
  public boolean isPolled() {
    return relay.equals("polling");
  }

  /**
   * Whether the outbox's slots and publications really belong to it. Their names alone do not show
   * that, because every outbox has default names for them.
   */
  public boolean usesSlot() {
    return hadSlot || publishedShards > 0;
  }

  /** Whether its events depend on a slot now. */
  public boolean needsSlot() {
    return relay.equals("cdc") || (publishedShards > 0 && !isPolled());
  }

  /**
   * Whether the outbox has a relay or a slot. The migrations always create the table {@code
   * outbox}, even where only other outboxes are used.
   */
  public boolean isInUse() {
    return usesSlot() || !relay.equals("unknown");
  }

  /** Those of its slots that exist in this database and meet a condition. */
  public List<String> slots(PostgresDatabase database, String condition) throws SQLException {
    return database.query(
        "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND slot_name = ANY (?::name[]) AND "
            + condition,
        row -> row.getString(1),
        (Object) slots().toArray(String[]::new));
  }

  /**
   * Returns the other database of this server that has the outbox's slot, or null if there is none.
   * If this database was made as a copy of another, the database that has the slot is the original.
   */
  public @Nullable String original(PostgresDatabase database) throws SQLException {
    return !usesSlot() || isPolled() || !slots(database, "true").isEmpty()
        ? null
        : database.text(
            "SELECT database FROM pg_replication_slots WHERE slot_name = ANY (?::name[]) AND database <> current_database()",
            (Object) slots().toArray(String[]::new));
  }

  /**
   * Returns the outbox's problem from {@code outbox_status}, or null if it has none. That view
   * exists from schema V7 on.
   */
  public @Nullable OutboxProblem problem(PostgresDatabase database) throws SQLException {
    List<Optional<OutboxProblem>> rows =
        database.query(
            "SELECT * FROM outbox_status WHERE outbox_table = ?",
            row -> Optional.ofNullable(OutboxProblem.read(row)),
            table);
    return rows.stream().flatMap(Optional::stream).findFirst().orElse(null);
  }

  /**
   * Whether an embedded relay, in an application or in {@code outboxctl relay}, is polling some of
   * this outbox's buckets.
   */
  public boolean hasEmbeddedRelay(PostgresDatabase database) throws SQLException {
    String query = "SELECT %s AS instances".formatted(RelayInstance.column("?::regclass::oid"));
    return database.query(query, row -> RelayInstance.read(row, "instances"), table).get(0).stream()
        .anyMatch(RelayInstance::isEmbedded);
  }

  /** Whether it had a slot, and that slot or its publication no longer works. */
  public boolean needsRecovery(PostgresDatabase database) throws SQLException {
    return hadSlot
        && (retired
            || publishedShards < shards
            || slots(database, "wal_status <> 'lost'").size() < shards);
  }

  /** Whether its write functions accept binary payloads and tombstones. */
  public boolean acceptsBinary(PostgresDatabase database) throws SQLException {
    return database.holds(ACCEPTS_BINARY, slots().toArray(String[]::new), table);
  }

  /** The statement that registers it, or changes its registered names. */
  public String registration() {
    return "SELECT outbox_create(name[1], name[2], %s::text, %s::text, %d) FROM parse_ident(%s) AS name;"
        .formatted(Sql.literal(slot), Sql.literal(publication), shards, Sql.literal(table));
  }

  /** The statement that acknowledges the possible gap of an outbox, on any search path. */
  public static String clearGap(PostgresDatabase database, String table) throws SQLException {
    return "SELECT %s.outbox_clear_gap(%s)".formatted(Registry.home(database), Sql.literal(table));
  }

  /**
   * Returns the option {@code --name} with which {@code outboxctl install} recreates this outbox's
   * connector; empty for the default name. The option's value is the slot's name, because that
   * command gives the connector and the slot the same name.
   */
  public String nameOption() {
    return isPolled() || slot().equals("outbox") ? "" : " --name " + TerminalText.shellWord(slot());
  }
}
