package org.outboxconnect.operations.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.contract.internal.connector.Plugin;

/**
 * Checks the settings that apply to a record after the SMTs: error handling, converters and the
 * producer.
 */
final class DeliveryRules {

  private static final String OVERRIDE = "producer.override.";
  private static final String IN_FLIGHT = "max.in.flight.requests.per.connection";
  private static final String USE_STRING =
      "set it to org.apache.kafka.connect.storage.StringConverter";

  private final Setup setup;
  private final boolean polling;

  private DeliveryRules(Setup setup) {
    this.setup = setup;
    this.polling = setup.kind == Kind.POLLING;
  }

  static void check(Setup setup) {
    DeliveryRules rules = new DeliveryRules(setup);
    rules.errors();
    rules.transactions();
    rules.tasks();
    rules.parking();
    rules.valueConverter();
    rules.otherConverters();
    rules.misplacedConverter();
    rules.durability();
    rules.order();
    rules.producerValues();
    TopicRules.check(setup);
  }

  private void errors() {
    if (!polling && setup.isNot("errors.tolerance", "none")) {
      setup.error(
          "errors-tolerated",
          "errors.tolerance",
          "Connect drops every event that an SMT, a converter or Kafka rejects",
          "remove it; the guard's on.violation=%s gets past invalid events"
              .formatted(setup.isOneTable() ? "quarantine" : "park or quarantine"));
    } else if (polling
        && (!setup.has("errors.tolerance") || setup.is("errors.tolerance", "none"))) {
      setup.warn(
          "errors-not-tolerated",
          "errors.tolerance",
          "an event that Kafka rejects fails the task instead of being parked",
          "set it to all, which loses nothing under polling");
    }
    if (setup.is("errors.log.include.messages", "true")) {
      setup.warn(
          "payloads-logged",
          "errors.log.include.messages",
          "failures write payloads to the worker's log",
          "remove it");
    }
  }

  private void parking() {
    if (setup.model.readsSlot()
        && setup.model.parks()
        && !setup.isReference(OVERRIDE + "interceptor.classes")) {
      setup
          .model
          .parkingObstacle()
          .ifPresent(obstacle ->
              setup.error(
                  "cannot-park",
                  setup.model.ruleKey("on.violation"),
                  "this connector cannot park events, because " + obstacle,
                  "remove that cause, or set it to fail or quarantine"));
    }
  }

  private void transactions() {
    if (setup.is("transaction.boundary", "connector")) {
      setup.error(
          "transaction-boundary",
          "transaction.boundary",
          "the connector cannot define transactions, so it does not start",
          "remove it");
    }
    if (polling && setup.is("exactly.once.support", "required")) {
      setup.error(
          "exactly-once-off",
          "exactly.once.support",
          "Connect rejects it for the polling relay",
          "remove it");
    }
  }

  private void tasks() {
    if (setup.kind != Kind.CDC && setup.kind != Kind.ONE_TABLE) {
      return;
    }
    String key = "tasks.max";
    long tasks = setup.number(key).orElse(1L);
    if (setup.model.supportsStandby() && tasks > 2) {
      setup.warn(
          "tasks-unused",
          key,
          "the connector runs only two tasks, a reader and its standby",
          "set it to 2; for more throughput, see docs/operations/sharding.md");
    } else if (!setup.model.supportsStandby() && tasks > 1) {
      setup.warn(
          "tasks-unused",
          key,
          "%s, the connector runs only one task, so no standby takes over from a failed worker"
              .formatted(setup.isOneTable() ? "in the one-table setup" : "under exactly-once"),
          "set it to 1");
    }
  }

  /**
   * Returns the simple class name of a converter without the word {@code Converter}, such as {@code
   * Json}. If the connector does not set this converter, the worker's converter is used.
   */
  private String converter(String key) {
    return (setup.has(key) ? setup.value(key) : setup.ofWorker(key))
        .replaceFirst(".*\\.", "")
        .replace("Converter", "");
  }

  private void valueConverter() {
    String key = "value.converter";
    String converter = converter(key);
    Optional<Plugin> router = setup.model.transform(Plugin.ROUTER);
    if (router.map(smt -> RouterRules.buildsStruct(setup, smt)).orElse(!setup.usesOurSchema())) {
      if (converter.matches("String|Outbox")) {
        setup.error(
            "value-converter",
            key,
            "the value is a structure, and arrives as Struct{…} text",
            "send the payload column unchanged");
      }
    } else if (converter.equals("Json")) {
      setup.error(
          "payload-quoted",
          key,
          "the payload is already JSON, and arrives as a quoted string",
          use(key));
    } else if (setup.usesOurSchema() && !converter.matches("String|Outbox|")) {
      setup.error("value-converter", key, "consumers do not get the payload's JSON text", use(key));
    } else if (converter.equals("Outbox") && setup.kind == Kind.DEBEZIUM) {
      setup.warn(
          "converter-without-effect",
          key,
          "Debezium's own class cannot carry binary payloads or tombstones, even with this converter",
          USE_STRING);
    }
  }

  private String use(String key) {
    return key.equals("value.converter") && setup.kind != Kind.DEBEZIUM
        ? "set it to org.outboxconnect.connect.OutboxConverter"
        : USE_STRING;
  }

  private void otherConverters() {
    for (String key : List.of("key.converter", "value.converter")) {
      if (!setup.has(key) && converter(key).isEmpty()) {
        setup.warn(
            "converter-of-worker",
            key,
            "the worker's converter applies, and the usual JsonConverter adds quotes",
            use(key));
      }
    }
    if (!converter("key.converter").matches("String|Outbox|")) {
      setup.report(
          setup.usesOurSchema(),
          "key-converter",
          "key.converter",
          "the key is not the plain aggregate ID, so it selects another partition than with other producers",
          USE_STRING);
    }
    if (!converter("header.converter").matches("String|Outbox|Simple(Header)?|")) {
      setup.error(
          "headers-quoted",
          "header.converter",
          "the event ID and trace context do not arrive as plain text",
          USE_STRING);
    }
  }

  private void misplacedConverter() {
    String key = "header.converter";
    if (converter(key).equals("Outbox")) {
      setup.error(
          "converter-misplaced", key, "it converts no headers, so the task fails", USE_STRING);
    }
  }

  /**
   * Returns the key under which to report a producer setting. The result is the worker's {@code
   * producer.*} key if only the worker has this setting, and the connector's {@code
   * producer.override.*} key in all other cases.
   */
  private String producerKey(String name) {
    return setup.has(OVERRIDE + name) || setup.ofWorker("producer." + name).isEmpty()
        ? OVERRIDE + name
        : "producer." + name;
  }

  private String producer(String name) {
    return (setup.has(OVERRIDE + name)
            ? setup.value(OVERRIDE + name)
            : setup.ofWorker("producer." + name))
        .toLowerCase(Locale.ROOT);
  }

  private void durability() {
    if (!producer("acks").matches("all|-1|")) {
      setup.error(
          "producer-acks",
          producerKey("acks"),
          "a broker failure loses events that count as delivered",
          "set producer.override.acks=all");
    }
    for (String name : List.of("key.serializer", "value.serializer")) {
      if (!producer(name).matches(".*bytearrayserializer|")) {
        setup.error(
            "producer-value",
            producerKey(name),
            "Connect passes bytes, so every event fails",
            "remove it");
      }
    }
    String size = "max.request.size";
    boolean isDefault = producer(size).isEmpty() && !setup.isReference(OVERRIDE + size);
    TopicRules.tooSmall(
        setup,
        "producer-request-too-small",
        producerKey(size),
        Setup.parse(isDefault ? "1048576" : producer(size)));
  }

  private void order() {
    long inFlight = Setup.parse(producer(IN_FLIGHT)).orElse(1L);
    // Unlike other Kafka producers, Connect's producer is not idempotent by default. It is
    // idempotent only if enable.idempotence is true, or if exactly-once support is on.
    boolean idempotent =
        producer("enable.idempotence").equals("true")
            || setup.is("exactly.once.support", "required")
            || setup.ofWorker("exactly.once.source.support").equalsIgnoreCase("enabled");
    if (inFlight > 1 && !idempotent && !setup.isReference(OVERRIDE + "enable.idempotence")) {
      setup.error(
          "producer-reorders",
          producerKey(IN_FLIGHT),
          "a retried request arrives after later ones",
          "set producer.override.enable.idempotence=true");
    } else if (inFlight > 5 && idempotent) {
      setup.error(
          "producer-too-many-in-flight",
          producerKey(IN_FLIGHT),
          "an idempotent producer does not start with more than 5",
          "lower it to 5");
    }
    if (producer("retries").equals("0")) {
      setup.error(
          "producer-reorders",
          producerKey("retries"),
          "a failed request is not retried, so later events can arrive first",
          "remove it");
    }
    String spread = "the events of an aggregate go to several partitions and lose their order";
    if (producer("partitioner.ignore.keys").equals("true")) {
      setup.error(
          "producer-ignores-keys", producerKey("partitioner.ignore.keys"), spread, "remove it");
    }
    if (!producer("partitioner.class").isEmpty()) {
      setup.report(
          producer("partitioner.class").matches(".*(roundrobin|uniformsticky).*"),
          "producer-ignores-keys",
          producerKey("partitioner.class"),
          "unless it partitions by key, " + spread,
          "remove it");
    }
  }

  private void producerValues() {
    Map<String, ConfigDef.ConfigKey> declared = ProducerConfig.configDef().configKeys();
    for (String key : setup.config.keySet()) {
      ConfigDef.ConfigKey definition =
          key.startsWith(OVERRIDE) ? declared.get(key.substring(OVERRIDE.length())) : null;
      // Validate each producer override against Kafka's own definition of that setting. Skip a
      // setting whose value is a class name, because validating it would load the class, and only
      // the Connect worker can do that.
      if (definition != null
          && definition.type != ConfigDef.Type.CLASS
          && !setup.isReference(key)
          && !setup.hasError(key)) {
        try {
          new ConfigDef().define(definition).parse(Map.of(definition.name, setup.value(key)));
        } catch (ConfigException e) {
          setup.rejected(
              "producer-value",
              key,
              e.getMessage() + " [Hint: see Kafka's producer configuration]");
        }
      }
    }
  }
}
