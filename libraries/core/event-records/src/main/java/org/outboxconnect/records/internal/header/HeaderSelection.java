package org.outboxconnect.records.internal.header;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * The settings that select which headers a record gets. Every plugin that has these settings gets
 * their definitions from this class.
 *
 * <p>The outbox column {@code headers} holds a JSON object, whose members become record headers. A
 * member's <i>outgoing name</i> is the name of the resulting header. It equals the member's name,
 * except that W3C names such as {@code traceparent} are converted to lowercase.
 *
 * @param included the outgoing names of the members that are sent as record headers; an empty set
 *     means all members
 * @param excluded the outgoing names of the members that are dropped, even if {@code included}
 *     lists them
 * @param createdAt whether the header createdAt is written
 * @param cloudEventsSource the value of the CloudEvents attribute {@code source}; if it is empty,
 *     no CloudEvents headers are written
 */
public record HeaderSelection(
    Set<String> included, Set<String> excluded, boolean createdAt, String cloudEventsSource) {

  static final String INCLUDE_CONFIG = "headers.include";
  private static final String INCLUDE_DOC =
      "Members of the headers column that become record headers; empty means all. Other members"
          + " are dropped, except for the headers of a replay and the content-type of a binary payload.";

  static final String EXCLUDE_CONFIG = "headers.exclude";
  private static final String EXCLUDE_DOC =
      "Members of the headers column to drop, even if headers.include lists them. Use"
          + " it to drop a member with a reserved name, which is otherwise rejected. Dropping"
          + " traceparent also drops tracestate.";

  static final String CREATED_AT_CONFIG = "created.at.header";
  private static final String CREATED_AT_DOC =
      "Whether to write the header createdAt: the column created_at in UTC, for example"
          + " 2026-11-30T09:15:00.123456Z. The record's own timestamp is the time when the"
          + " relay processed the event. Under CDC, the publication must include the column,"
          + " and decoding it noticeably lowers the throughput.";

  public static final String CLOUD_EVENTS_CONFIG = "cloudevents.source";
  private static final String CLOUD_EVENTS_DOC =
      "If not empty, each record also gets the headers of a CloudEvent in binary mode, with this"
          + " value as ce_source. With OutboxCdcSource, set it on OutboxHeaders only: the connector"
          + " passes it to OutboxGuard. ce_time needs created.at.header.";

  private static final String GROUP = "Headers";

  /** Copies the sets. */
  public HeaderSelection {
    included = Set.copyOf(included);
    excluded = Set.copyOf(excluded);
  }

  /** Adds the definitions of these settings to the given {@code ConfigDef}. */
  public static ConfigDef addTo(ConfigDef settings) {
    return settings
        .define(
            INCLUDE_CONFIG,
            ConfigDef.Type.LIST,
            List.of(),
            names(false, "list of header names, none of " + HeaderNames.reserved()),
            Importance.MEDIUM,
            INCLUDE_DOC,
            GROUP,
            1,
            ConfigDef.Width.LONG,
            "Headers to include")
        .define(
            EXCLUDE_CONFIG,
            ConfigDef.Type.LIST,
            List.of(),
            names(true, "list of header names"),
            Importance.MEDIUM,
            EXCLUDE_DOC,
            GROUP,
            2,
            ConfigDef.Width.LONG,
            "Headers to exclude")
        .define(
            CREATED_AT_CONFIG,
            ConfigDef.Type.BOOLEAN,
            false,
            // Type.BOOLEAN already checks the value. This validator only supplies the text that
            // lists the valid values.
            LambdaValidator.with((key, value) -> {}, () -> "true, false"),
            Importance.LOW,
            CREATED_AT_DOC,
            GROUP,
            3,
            ConfigDef.Width.SHORT,
            "Write createdAt")
        .define(
            CLOUD_EVENTS_CONFIG,
            ConfigDef.Type.STRING,
            "",
            LambdaValidator.with(
                CloudEvents::requireSource,
                () ->
                    "URI reference of at most %d characters"
                        .formatted(CloudEvents.MAX_SOURCE_LENGTH)),
            Importance.LOW,
            CLOUD_EVENTS_DOC,
            GROUP,
            4,
            ConfigDef.Width.LONG,
            "CloudEvents source");
  }

  /**
   * Returns a validator for a list of header names, so that Connect's validation reports an invalid
   * name.
   */
  private static ConfigDef.Validator names(boolean allowsReserved, String description) {
    return LambdaValidator.with(
        (key, value) -> requireNames(key, value, allowsReserved), () -> description);
  }

  private static void requireNames(String key, Object value, boolean allowsReserved) {
    for (Object name : (List<?>) value) {
      if (name.toString().isBlank()) {
        throw new ConfigException(
            key,
            value,
            "Expected names, found an empty one between commas. [Hint: remove a comma]");
      }
      if (!allowsReserved && HeaderNames.isReserved(name.toString())) {
        throw new ConfigException(
            key,
            name,
            "This header cannot come from a row. The reserved names are %s. [Hint: remove it]"
                .formatted(HeaderNames.reserved()));
      }
    }
  }

  /** Reads the selection from the plugin's settings. */
  public static HeaderSelection of(AbstractConfig settings) {
    return new HeaderSelection(
        outgoingNames(settings.getList(INCLUDE_CONFIG)),
        outgoingNames(settings.getList(EXCLUDE_CONFIG)),
        settings.getBoolean(CREATED_AT_CONFIG),
        settings.getString(CLOUD_EVENTS_CONFIG));
  }

  /**
   * Returns this selection with the CloudEvents source from the record's header {@code ce_source}.
   * Without that header, the selection is unchanged.
   *
   * <p>The SMT {@code OutboxGuard} needs the source when it checks a record's size, because it has
   * to count the CloudEvents headers that the SMT {@code OutboxHeaders} adds later. {@code
   * OutboxGuard} cannot see the settings of {@code OutboxHeaders}, so the CDC connector's task
   * passes the source in this header.
   */
  public HeaderSelection withSourceIn(PriorHeaders given) {
    return given.last(CloudEvents.SOURCE) instanceof String source
        ? new HeaderSelection(included, excluded, createdAt, source)
        : this;
  }

  private static Set<String> outgoingNames(List<String> members) {
    return members.stream().map(HeaderNames::outgoing).collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Whether the member of the column {@code headers} with this outgoing name is sent as a record
   * header.
   */
  boolean wants(String outgoing) {
    return !excluded.contains(outgoing)
        && (included.isEmpty()
            || included.contains(outgoing)
            || HeaderNames.REPLAY.contains(outgoing));
  }
}
