package org.outboxconnect.schema.internal;

import static java.util.Objects.requireNonNullElse;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * A problem that {@code outbox_status} reports.
 *
 * @param code a fixed identifier of the kind of problem, such as {@code slot_missing}. A newer
 *     schema can report codes that this release does not know.
 * @param text a description of the cause, and of how to repair it by hand
 */
public record OutboxProblem(String code, String text) {

  /**
   * Reads the problem from the current row of a query that selects all columns of the view {@code
   * outbox_status}.
   *
   * @return null if the outbox has no problem
   */
  public static @Nullable OutboxProblem read(ResultSet row) throws SQLException {
    String text = row.getString("problem");
    return text == null
        ? null
        : new OutboxProblem(requireNonNullElse(row.getString("problem_code"), "unknown"), text);
  }

  /**
   * Whether the slot or publication is missing or broken, in a way that {@code outboxctl recover}
   * repairs.
   */
  public boolean needsRecovery() {
    return switch (code) {
      case "slot_dropped",
          "slot_missing",
          "slot_invalidated",
          "slot_undecodable",
          "publication_missing",
          "publication_incomplete" ->
          true;
      default -> false;
    };
  }

  /**
   * Whether the problem concerns only a topic. The relay then keeps working, but cannot write to
   * that topic, so the topic's events have to wait.
   */
  public boolean isAboutTopic() {
    return RelayStatus.isAboutTopic(code);
  }

  /** Whether the problem concerns only the order of the table. */
  public boolean isAboutOrder() {
    return RelayStatus.isAboutOrder(code);
  }

  /** Formats an outboxctl command, in backticks, for use in advice to an operator. */
  public interface Command {

    /** Formats the commands without the address of the database or of Kafka Connect. */
    Command PLAIN = "`outboxctl %s`"::formatted;

    /** Formats the outboxctl command that has these arguments. */
    String of(String arguments);

    /** Formats a command that needs the address of Kafka Connect. */
    default String withConnect(String command, String options) {
      return of((command + " --connect URL " + options).strip());
    }
  }

  /**
   * Returns advice on how to fix the problem, for an operator who has outboxctl. The advice is an
   * imperative sentence without a full stop, and has its commands in backticks.
   */
  public String remedy() {
    return remedy(Command.PLAIN);
  }

  /**
   * Like {@link #remedy()}, but the caller formats the commands, and so can include the addresses
   * of the database and of Kafka Connect.
   */
  public String remedy(Command outboxctl) {
    return switch (code) {
      case "not_owned", "heartbeat_unpublished" -> "run " + outboxctl.of("install");
      case "slot_missing", "slot_invalidated", "slot_undecodable" ->
          "start or resume the connector, which creates a new slot by itself once Kafka accepts its records; if this lasts, run "
              + outboxctl.of("install");
      case "slot_stalled" ->
          "remove the obstacle that the problem names, and keep the connector running, which then returns to the slot by itself";
      case "slot_dropped" ->
          "when the upgrade or move for which the slot was dropped is complete, run "
              + outboxctl.of("recover");
      case "relay_unknown" ->
          "run OutboxCdcSource or the polling relay on this outbox; "
              + outboxctl.withConnect("install", "")
              + " moves a connector from Debezium's own class to OutboxCdcSource";
      case "adoption_unfinished",
          "adoption_trigger_missing",
          "adoption_table_replaced",
          "adoption_table_changed",
          "adoption_updates_held",
          "adoption_nothing_waiting" ->
          "call outbox_adopt as the problem says";
      case "relay_switching", "polled_with_slot" -> "follow docs/operations/switching-relays.md";
      case "slot_temporary", "slot_plugin" ->
          "another program has taken the slot's name: remove its slot, then run "
              + outboxctl.of("recover");
      case "slot_incomplete" ->
          "wait, or end the open transactions that the slot's creation waits for";
      case "publication_filter" ->
          "restore the row filter that the problem names with ALTER PUBLICATION, then run "
              + outboxctl.of("recover");
      case "publication_unread" ->
          "set the connector's publication.name to the publication that the problem names";
      case "publication_name" ->
          "choose a new name in lower case, as in "
              + outboxctl.withConnect("recover", "--publication outbox_events");
      case "rows_unsettled" ->
          "correct the trigger or rule on the outbox, or end the transaction that locks its rows";
      case "sequence_cached" -> "run the ALTER SEQUENCE statement that the problem names";
      case "sequence_restarted" ->
          "let the relay deliver the pending rows, or run the setval that the problem names";
      case "order_trigger_off" ->
          "restore the trigger outbox_order with the statements that the problem names";
      case "order_move_failed" ->
          "correct the trigger, rule or publication that refuses an UPDATE of the outbox";
      case "held_stranded" ->
          "run OutboxCdcSource on the slot that the problem names, as with "
              + outboxctl.withConnect("install", "--set transforms.guard.on.violation=park")
              + "; if the outbox is polled, first switch it back to CDC (docs/operations/switching-relays.md)";
      case "topic_held" ->
          "find the cause with "
              + outboxctl.of("parked list --group")
              + ", then retry or discard its events (docs/operations/undeliverable-events.md#repair-by-cause); if the service of an SMT or a converter is down, only restore that, because the relay retries by itself";
      case "topic_denied" ->
          "grant the connector's producer Write on the topic that the problem names; the connector needs no restart";
      case "topic_unavailable" ->
          "bring back the brokers of the topic that the problem names, or lower its min.insync.replicas; the connector needs no restart";
      case "topic_missing" ->
          "create the topic that the problem names; the connector needs no restart";
      default -> needsRecovery() ? "run " + outboxctl.of("recover") : "do what the problem says";
    };
  }
}
