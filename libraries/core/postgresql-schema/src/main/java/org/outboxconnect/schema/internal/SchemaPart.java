package org.outboxconnect.schema.internal;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.schema.SchemaScripts;

/**
 * The two parts of Outbox Connect that can be installed in a database: the outbox and the inbox.
 * Each part has its own migrations.
 */
public enum SchemaPart {
  OUTBOX,
  INBOX;

  /**
   * Returns the part that these scripts install. Throws for {@code ADMIN} and {@code ROLES}, whose
   * scripts are not migrations.
   */
  public static SchemaPart of(SchemaScripts scripts) {
    return switch (scripts) {
      case OUTBOX -> OUTBOX;
      case INBOX -> INBOX;
      case ADMIN, ROLES ->
          throw new IllegalArgumentException(
              "%s are not migrations. [Hint: call apply(connection) on them]".formatted(scripts));
    };
  }

  /** This part's migrations, and what they create. */
  public SchemaHistory history() {
    return this == OUTBOX ? SchemaHistory.OUTBOX : SchemaHistory.INBOX;
  }

  /** The version of this part's last migration. */
  public int latest() {
    return history().migrations().size();
  }

  /**
   * The oldest version on which the programs of this release work. Only the migrations and {@code
   * outboxctl install} also work on older versions.
   */
  public int oldestSupported() {
    return this == OUTBOX ? Installations.OLDEST_OUTBOX : 12;
  }

  /**
   * Whether this part's installation in a schema is older than {@link #oldestSupported}. The check
   * needs no privileges.
   *
   * @param schema a schema in which this part is installed, quoted for SQL
   */
  public boolean isTooOld(Connection connection, String schema) throws SQLException {
    return Installations.isOlderThan(connection, schema, toString(), oldestSupported());
  }

  /** Describes an installation that {@link #isTooOld}. */
  public String tooOld(String schema) {
    return "The %s in schema %s is older than V%d, which this release needs"
        .formatted(this, schema, oldestSupported());
  }

  /** The advice for an installation that {@link #isTooOld}. */
  public String upgradeHint() {
    return "run " + outboxctl(this == INBOX ? "install --inbox-only" : "install");
  }

  /**
   * The SQL that installs the latest version in a schema in which this part is not installed yet.
   */
  public String installation() {
    return SchemaFiles.read("install/" + this + ".sql");
  }

  /**
   * Returns this part's main tables. As long as one of these tables exists, the schema may still
   * contain this part's data. {@code outbox_marks} is a table up to V36, and an index afterwards.
   */
  public List<String> mainTables() {
    return this == OUTBOX
        ? List.of("outbox", "outbox_marks", "outbox_registry")
        : List.of("inbox", "inbox_progress", "inbox_attempt", "inbox_parked");
  }

  /**
   * Returns the markers by which the early schema versions are recognized in a database, starting
   * with version 1. A version's marker is the name of an object that this version is the first to
   * create. The marker of the inbox's version 1 is the name of a constraint.
   *
   * <p>Later versions need no marker, because they install an SQL function that states the version
   * number. These lists therefore never grow. A later version may drop any marker but the last.
   */
  public List<String> markers() {
    return this == OUTBOX
        ? List.of(
            "outbox_create_table",
            "outbox_marks",
            "outbox_partition_ends",
            "outbox_parked_table",
            "outbox_registry",
            "outbox_clear_gap",
            "outbox_heartbeat",
            "outbox_recovery_slots",
            "outbox_adoption_queue",
            "outbox_replay_queue",
            "outbox_allow_binary",
            "outbox_find_problem",
            "outbox_adoption_held",
            "outbox_allow_untyped",
            "outbox_align_owners",
            "outbox_adoption_warn_order",
            "outbox_discarded",
            "outbox_relay_topics",
            "outbox_held",
            "outbox_template_refusal",
            "outbox_copies",
            "outbox_pending_events",
            "outbox_check_event")
        : List.of(
            "inbox_consumer_not_blank",
            "inbox_prune",
            "inbox_progress",
            "inbox_first_id",
            "inbox_record",
            "inbox_record_local",
            "inbox_first_time");
  }

  /**
   * Returns {@code outbox} or {@code inbox}. That word is both the name of this part's main table
   * and the prefix of the names of its other objects.
   */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
