package org.outboxconnect.operations.internal.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.schema.internal.OutboxProblem;

/**
 * The names and the state of an outbox. An instance describes either an existing outbox that {@link
 * Registry} has read, or an outbox that a command is about to create.
 *
 * @param table the table's name with its schema, quoted for SQL
 * @param relay the kind of relay that has registered, normally {@code cdc} or {@code polling}. The
 *     value is {@code switching} if relays of both kinds have registered, and {@code unknown} if
 *     none has
 * @param slot the slot's name without the shard suffix. The suffix is, for example, {@code _2_0}
 *     for shard 0 of 2. The name in {@code publication} also omits that suffix.
 * @param publishedShards how many of the shards' publications contain the table
 * @param hadSlot whether a CDC relay has registered, or something else shows an earlier slot
 */
public record Outbox(
    String table,
    String relay,
    String slot,
    String publication,
    int shards,
    int publishedShards,
    boolean hadSlot) {

  /**
   * Tells whether an outbox accepts binary payloads. The query repeats the logic of the SQL
   * function {@code outbox_accepts_binary} instead of calling it, because only the outbox's owner
   * role may call that function.
   */
  private static final String ACCEPTS_BINARY =
      """
      SELECT binary_payloads AND NOT (relay <> 'polling' AND ?::text[] && text_only_relays)
        AND NOT (relay IN ('polling', 'switching') AND 'polling relay' = ANY (text_only_relays))
      FROM outbox_registry WHERE outbox_table = ?::regclass
      """;

  /** PostgreSQL 14 has no column lists, so the query reads {@code attnames} through JSON. */
  private static final String COMPLETE_PUBLICATIONS =
      """
      SELECT count(*) FROM pg_publication_tables AS published
      WHERE pubname = ANY (?::name[]) AND format('%I.%I', schemaname, tablename) = ?
        AND coalesce(to_jsonb(published) -> 'attnames' @>
          '["id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers", "position", "transient"]', true)
        AND (? > 1 OR to_jsonb(published) ->> 'rowfilter' IS NULL)
        AND EXISTS (
          SELECT FROM pg_publication_tables AS beat JOIN pg_namespace ON nspname = beat.schemaname JOIN pg_class ON relnamespace = pg_namespace.oid
          WHERE beat.pubname = published.pubname AND beat.tablename = relname AND pg_class.oid = to_regclass('outbox_heartbeat'))
      """;

  /**
   * Describes an outbox that does not exist yet. Its slot and its publication have the default name
   * {@code outbox}.
   */
  public static Outbox unregistered(String table) {
    return new Outbox(table, "unknown", "outbox", "outbox", 1, 0, false);
  }

  static Outbox read(ResultSet row) throws SQLException {
    return new Outbox(
        row.getString("quoted"),
        row.getString("relay"),
        row.getString("slot"),
        row.getString("publication"),
        row.getInt("shards"),
        row.getInt("published"),
        row.getBoolean("had_slot"));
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
    return new Outbox(table, relay, newSlot, newPublication, newShards, publishedShards, hadSlot);
  }

  /**
   * Whether a connector can read a publication with this name. Debezium sends the name without
   * quotes, so the server folds it to lower case, splits it at commas and truncates it to 63 bytes.
   * A name is usable only if none of these steps changes it.
   */
  public static boolean isUsablePublication(String name) {
    return name.matches("[^A-Z\\s,'\"\\\\]+") && name.getBytes(UTF_8).length <= 63;
  }

  /**
   * Refuses a publication name that fails {@link #isUsablePublication}. An existing outbox can have
   * such a publication, because earlier releases of Outbox Connect accepted these names.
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

  /** Returns the name of the publication that belongs to the same shard as the given slot. */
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

  /** Whether the registry records a polling relay for this outbox. */
  public boolean isPolled() {
    return relay.equals("polling");
  }

  /**
   * Whether the outbox uses or has used a slot. That is the case if {@link #hadSlot} is true, or if
   * one of the outbox's publications contains its table. The components {@code slot} and {@code
   * publication} do not answer the question, because they hold default names even if the outbox
   * never uses a slot.
   */
  public boolean usesSlot() {
    return hadSlot || publishedShards > 0;
  }

  /**
   * Whether the outbox's events are currently delivered through a slot. Unlike {@link #usesSlot},
   * this ignores a slot that the outbox used only in the past.
   */
  public boolean needsSlot() {
    return relay.equals("cdc") || (publishedShards > 0 && !isPolled());
  }

  /**
   * Whether the outbox has a relay or a slot. An outbox can have neither, because the schema
   * migrations always create the default table {@code outbox}, even if the services write only to
   * other outboxes.
   */
  public boolean isInUse() {
    return usesSlot() || !relay.equals("unknown");
  }

  /**
   * Returns the names of the outbox's slots that exist in this database and meet an SQL condition
   * on {@code pg_replication_slots}.
   */
  public List<String> slots(PostgresDatabase database, String condition) throws SQLException {
    return database.texts(
        "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND slot_name = ANY (?::name[]) AND "
            + condition,
        slots());
  }

  /**
   * Returns the name of another database on this server to which the outbox's slot belongs, or null
   * if there is no such database. This detects a database that was created as a copy of another.
   * The copy's registry still names the slot, but the slot belongs to the original database.
   */
  public @Nullable String original(PostgresDatabase database) throws SQLException {
    return !usesSlot() || isPolled() || !slots(database, "true").isEmpty()
        ? null
        : database.text(
            "SELECT database FROM pg_replication_slots WHERE slot_name = ANY (?::name[]) AND database <> current_database()",
            slots());
  }

  /** Returns the outbox's problem from {@code outbox_status}, or null if it has none. */
  public @Nullable OutboxProblem problem(PostgresDatabase database) throws SQLException {
    List<Optional<OutboxProblem>> rows =
        database.query(
            "SELECT * FROM outbox_status WHERE outbox_table = ?",
            row -> Optional.ofNullable(OutboxProblem.read(row)),
            table);
    return rows.stream().flatMap(Optional::stream).findFirst().orElse(null);
  }

  /** Whether {@link #problem} has one of these codes. */
  public boolean hasProblem(PostgresDatabase database, String... codes) throws SQLException {
    OutboxProblem problem = problem(database);
    return problem != null && List.of(codes).contains(problem.code());
  }

  /** Returns the slots that are being read, and have not yet confirmed the given LSN. */
  public List<String> slotsBehind(PostgresDatabase database, String lsn) throws SQLException {
    return slots(database, "active AND confirmed_flush_lsn < " + Sql.literal(lsn));
  }

  /** Drops the outbox's slots, which must be idle. */
  public void dropSlots(PostgresDatabase database) throws SQLException {
    for (String name : slots(database, "true")) {
      database.execute("SELECT pg_drop_replication_slot(?)", name);
    }
  }

  /** Whether a slot of the outbox is missing or invalidated. */
  public boolean lacksSlot(PostgresDatabase database) throws SQLException {
    return slots(database, "wal_status <> 'lost'").size() < shards;
  }

  /**
   * Whether a publication of the outbox is missing, or lacks the outbox, one of its columns or the
   * heartbeat table. The script {@code admin/2_publication.sql} adds all of these. A row filter
   * without shards counts too, so that the script refuses it with an explanation.
   */
  public boolean hasIncompletePublication(PostgresDatabase database) throws SQLException {
    List<String> names = publications();
    return database.number(COMPLETE_PUBLICATIONS, names, table, shards) < shards;
  }

  /** Whether the outbox's write functions accept binary payloads and tombstones. */
  public boolean acceptsBinary(PostgresDatabase database) throws SQLException {
    return database.holds(ACCEPTS_BINARY, slots(), table);
  }

  /**
   * Returns the SQL statement that enters this outbox in the registry. If the outbox is already
   * registered, the statement changes its registered slot and publication names.
   */
  public String registration() {
    return "SELECT outbox_create(name[1], name[2], %s::text, %s::text, %d) FROM parse_ident(%s) AS name;"
        .formatted(Sql.literal(slot), Sql.literal(publication), shards, Sql.literal(table));
  }

  /** Returns the name of one of the outbox's write functions, such as that with {@code _write}. */
  public String function(PostgresDatabase database, String suffix) throws SQLException {
    return String.valueOf(
        database.text(
            "SELECT format('%I.%I', name[1], name[2] || ?) FROM parse_ident(?) AS name",
            suffix, table));
  }
}
