package org.outboxconnect.connect.internal.cdc.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.config.ConfigDef;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/**
 * The settings that the CDC connector controls itself, because delivery depends on them. This class
 * supplies their values to Debezium, and rejects harmful values that a user has configured.
 */
public final class OwnedSettings {

  /**
   * A setting whose value the connector chooses itself.
   *
   * @param accepted a regular expression for the harmless values that a user may configure. The
   *     user's value is only checked. Debezium always gets {@code value}.
   */
  private record Owned(String key, String value, String accepted, String reason) {
    Owned(String key, String value, String reason) {
      this(key, value, value, reason);
    }
  }

  private static final List<Owned> OWNED =
      List.of(
          new Owned("plugin.name", "pgoutput", "the slot uses this plugin"),
          new Owned(
              "publication.autocreate.mode",
              "disabled",
              "Debezium would change which tables are published"),
          new Owned("slot.drop.on.stop", "false", "the slot has to outlast the task"),
          new Owned("slot.stream.params", "", "they can filter the stream"),
          new Owned(
              "snapshot.mode",
              "no_data",
              "no_data|never",
              "a snapshot hides a lost slot and sends retained rows again"),
          new Owned("skipped.operations", "u,d,t", "none|[udt, ]*", "every insert is an event"),
          new Owned("lsn.flush.mode", "connector", "only acknowledged events may be confirmed"),
          new Owned("event.processing.failure.handling.mode", "fail", "other modes skip an event"),
          new Owned("event.converting.failure.handling.mode", "fail", "other modes drop a column"),
          new Owned(
              "binary.handling.mode", "bytes", "logical decoding messages are read as bytes"));

  private static final Pattern IGNORED =
      Pattern.compile(
          "(table|schema)\\.(in|ex)clude\\.list|guardrail\\..*|heartbeat\\.action\\.query"
              + "|message\\.prefix\\.(in|ex)clude\\.list|offset\\.mismatch\\.strategy|flush\\.lsn\\.source"
              + "|errors\\.max\\.retries"
              // With this key, Debezium confirms the slot beyond the rows that are settled.
              + "|database\\.shutdown\\.drain\\.timeout\\.ms");
  private static final Pattern ALTERS_COLUMNS =
      Pattern.compile("column\\.((in|ex)clude\\.list|mask\\..*|truncate\\..*)");

  private OwnedSettings() {}

  static void addTo(CdcConfig.Group group) {
    for (Owned owned : OWNED) {
      String expected = owned.value.isEmpty() ? "no value" : owned.value;
      group.add(
          owned.key,
          ConfigDef.Type.STRING,
          owned.value,
          CdcConfig.matching("(?i)" + owned.accepted, expected + ", because " + owned.reason),
          "The connector sets this key. Omit it.");
    }
  }

  static void apply(Map<String, String> settings) {
    settings.keySet().removeIf(IGNORED.asMatchPredicate());
    OWNED.forEach(owned -> settings.put(owned.key, owned.value));
    settings.remove("slot.stream.params");
    settings.put(
        "connector.class",
        CdcConfig.DEBEZIUM_CONNECTOR); // Debezium selects its service providers by this class name.
    // Without (?s), a prefix that contains a line break would get through.
    settings.put("message.prefix.exclude.list", "(?s).*");
    // Turn Debezium's own heartbeats off. Connect would store their offsets, and those offsets name
    // no transaction. The task could not verify such an offset before resuming at it, because the
    // task verifies an offset by looking for the offset's transaction in the slot (see the class
    // Slot).
    settings.put(CdcConfig.HEARTBEAT_INTERVAL, "0");
    // Turn Debezium's retries off. The task reconnects instead, because each reconnect has to
    // repeat the task's checks of the database.
    settings.put("slot.max.retries", "0");
    settings.put(CdcConfig.MAX_BACKOFF, "200");
  }

  /**
   * Finds the harmful settings that the validators of {@link #addTo} do not cover: keys that belong
   * to Connect, and families of keys such as {@code column.mask.*}.
   */
  public static List<Problem> problems(Map<String, String> settings) {
    List<Problem> problems = new ArrayList<>();
    settings.forEach((key, value) -> {
      if (key.equals("errors.tolerance") && !value.strip().equalsIgnoreCase("none")) {
        problems.add(
            new Problem(
                key,
                "Connect would drop every event that an SMT, a converter or Kafka rejects",
                "remove it; the guard's on.violation=park or quarantine gets past invalid events"));
      } else if (key.equals("producer.override.acks") && !value.strip().matches("(?i)all|-1")) {
        problems.add(new Problem(key, "a broker failure would lose confirmed events", "remove it"));
      } else if (key.equals(CdcConfig.HOST) && (value.contains(",") || value.startsWith("["))) {
        problems.add(
            new Problem(
                key,
                "Debezium accepts neither a list of hosts nor an IPv6 address",
                "use a DNS name of the primary server"));
      } else if (ALTERS_COLUMNS.matcher(key).matches() && !value.isBlank()) {
        problems.add(
            new Problem(
                key,
                "it removes or alters columns of events",
                "remove it; the publication's column list selects columns"));
      }
    });
    ConnectorModel connector = new ConnectorModel(settings);
    if (connector.isOneTable()
        && connector.setting("exactly.once.support", "").equalsIgnoreCase("required")) {
      problems.add(
          new Problem(
              "exactly.once.support",
              "after a restart, this connector sends again what the slot has not confirmed",
              "remove it, or move to the full installation"));
    }
    return problems;
  }

  /**
   * Finds the table and schema filters, such as {@code table.include.list}, that leave out an
   * existing outbox. Each such filter is reported as a problem.
   *
   * <p>The connector ignores all table and schema filters, and never passes them to Debezium,
   * because a filter might leave out an outbox that is added later. A user whose filter leaves out
   * an existing outbox would expect that outbox not to be relayed, but the connector would relay it
   * anyway. The configuration is therefore rejected.
   *
   * @param outboxes names of the form schema.table
   */
  public static List<Problem> filterProblems(Map<String, String> settings, List<String> outboxes) {
    List<Problem> problems = new ArrayList<>();
    for (String level : List.of("table", "schema")) {
      for (String kind : List.of("include", "exclude")) {
        String key = level + "." + kind + ".list";
        String patterns = settings.getOrDefault(key, "");
        String remedy = "remove it; the publication decides which outboxes are relayed";
        try {
          outboxes.stream()
              .filter(outbox -> !patterns.isBlank())
              .filter(outbox -> matches(patterns, level, outbox) != kind.equals("include"))
              .limit(1)
              .map(outbox -> new Problem(key, "it leaves out the outbox [" + outbox + "]", remedy))
              .forEach(problems::add);
        } catch (PatternSyntaxException e) {
          problems.add(new Problem(key, "it is not a list of regular expressions", remedy));
        }
      }
    }
    return problems;
  }

  private static boolean matches(String patterns, String level, String outbox) {
    String name = level.equals("table") ? outbox : outbox.substring(0, outbox.indexOf('.'));
    return ConnectorModel.lists(patterns, name);
  }
}
