package org.outboxconnect.smt;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Width;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.records.internal.guard.RowRules;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.records.internal.header.HeaderSelection;
import org.outboxconnect.smt.internal.guard.Quarantine;

/** Settings of {@link OutboxGuard}. */
final class OutboxGuardConfig extends AbstractConfig {

  static final String POLICY_CONFIG = "on.violation";
  private static final String POLICY_DOC =
      "What to do with an invalid event. park stores it in PostgreSQL with the later events of its"
          + " aggregate, and continues with all others; it needs OutboxCdcSource. fail stops the task: nothing is lost or"
          + " reordered, but all events wait. quarantine sends the event to quarantine.topic"
          + " and continues, so later events of its aggregate arrive without it.";

  static final String QUARANTINE_CONFIG = "quarantine.topic";
  private static final String QUARANTINE_DOC =
      "The topic for invalid events. No aggregate type may be routed to it.";

  private static final String FAIL = "fail";
  private static final String QUARANTINE = "quarantine";

  private static final String PARK = "park";
  private static final String VIOLATIONS = "Violations";

  private static final String TOPIC_RULE =
      "topic name: 1 to %d characters of a-z A-Z 0-9 . _ -, and not an internal topic"
          .formatted(Limits.TOPIC_LENGTH);

  static final ConfigDef CONFIG_DEF =
      HeaderSelection.addTo(policyIn(RuleSettings.addTo(new ConfigDef())));

  private static ConfigDef policyIn(ConfigDef settings) {
    return settings
        .define(
            POLICY_CONFIG,
            ConfigDef.Type.STRING,
            FAIL,
            ValidString.in(FAIL, QUARANTINE, PARK),
            Importance.HIGH,
            POLICY_DOC,
            VIOLATIONS,
            1,
            Width.SHORT,
            "On violation")
        .define(
            QUARANTINE_CONFIG,
            ConfigDef.Type.STRING,
            "outbox.quarantine",
            LambdaValidator.with(OutboxGuardConfig::requireTopic, () -> TOPIC_RULE),
            Importance.MEDIUM,
            QUARANTINE_DOC,
            VIOLATIONS,
            2,
            Width.MEDIUM,
            "Quarantine topic");
  }

  private static void requireTopic(String key, Object value) {
    if (!Topics.isLegal(value.toString()) || Topics.isKafkasOwn(value.toString())) {
      throw new ConfigException(
          key,
          value,
          "Expected a %s. [Hint: correct the name, or remove the key to use the default]"
              .formatted(TOPIC_RULE));
    }
  }

  OutboxGuardConfig(Map<String, ?> settings) {
    super(CONFIG_DEF, settings, false); // doLog=false: do not log all settings for every task
  }

  /**
   * Creates the rules that each row is checked against. The rules cache topic names while they
   * check rows. Each call returns a new instance, whose cache is empty.
   *
   * @throws ConfigException if a type in {@code aggregate.types} does not give a valid topic name
   */
  RowRules rules() {
    return RuleSettings.of(this, getString(QUARANTINE_CONFIG));
  }

  boolean parks() {
    return getString(POLICY_CONFIG).equals(PARK);
  }

  /** The builder of quarantine records; empty unless {@code on.violation} is {@code quarantine}. */
  Optional<Quarantine> quarantine() {
    return getString(POLICY_CONFIG).equals(QUARANTINE)
        ? Optional.of(new Quarantine(getString(QUARANTINE_CONFIG), RuleSettings.maxBytes(this)))
        : Optional.empty();
  }
}
