package org.outboxconnect.operations.internal.doctor;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.ConnectClient;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.smt.OutboxGuard;

/** Checks the settings of the event topics, and compares them with those of the relays. */
final class TopicChecks {

  private static final String AGGREGATE_TYPES =
      "SELECT DISTINCT aggregate_type FROM (SELECT aggregate_type FROM %s LIMIT 10000) AS sample";
  private static final String LIMIT = "payload.max.bytes";
  private static final String COMPRESSION = "producer.override.compression.type";
  private static final String TOO_LARGE =
      "A larger event is parked with its aggregate; under CDC without on.violation=park, it is quarantined or stops the relay";
  private static final long DEFAULT_LIMIT =
      Long.parseLong(String.valueOf(new OutboxGuard<>().config().defaultValues().get(LIMIT)));

  /**
   * An allowance for the bytes that Kafka's record batch adds to an event. The relay does not count
   * these bytes when it checks an event's size. A topic's {@code max.message.bytes} must therefore
   * exceed the relay's {@code payload.max.bytes} by at least this much.
   */
  private static final long OVERHEAD = 4_096;

  /** A topic with its effective settings. */
  private record Topic(TopicDescription description, Map<String, String> settings) {
    String subject() {
      return "topic " + description.name();
    }

    String setting(String name) {
      return settings.getOrDefault(name, "");
    }

    long number(String name) {
      return Long.parseLong(settings.getOrDefault(name, "0"));
    }
  }

  private final Context context;
  private final Report report;
  private final Admin admin;
  private final int minimumReplicas;

  TopicChecks(Context context, Report report) throws ExecutionException, InterruptedException {
    this.context = context;
    this.report = report;
    this.admin = context.kafka().admin();
    this.minimumReplicas = Replicas.minimum(admin);
  }

  void run(List<Relay> relays, List<String> named) throws Exception {
    Set<String> existing = admin.listTopics().names().get();
    named.stream()
        .filter(name -> !existing.contains(name))
        .forEach(name -> missing(name, "check --topic, or create it"));
    for (Relay relay : relays) {
      Set<String> names = topicsOf(relay, existing);
      ExplicitTopics listed = listedTopics(relay);
      existing.stream().filter(listed::matches).forEach(names::add);
      names.addAll(named);
      names.retainAll(existing);
      for (Topic topic : describe(names)) {
        String key = relay.connector().model().ruleKey(LIMIT);
        long largest = relay.number(key, DEFAULT_LIMIT);
        boolean isListed = listed.matches(topic.description().name());
        if (isListed) {
          checkListed(relay, topic, largest);
        } else {
          checkDerived(topic, largest, key);
        }
        checkAvailability(topic);
        against(relay, topic, isListed);
      }
      String heartbeats = relay.connector().model().heartbeatTopic();
      if (report.isProduction && existing.contains(heartbeats)) {
        describe(List.of(heartbeats)).forEach(this::checkAvailability);
      } else if (existing.contains(heartbeats)) {
        admin
            .describeTopics(List.of(heartbeats))
            .allTopicNames()
            .get()
            .values()
            .forEach(this::checkReplicas);
      } else if (report.isProduction && relay.connector().model().readsSlot()) {
        missing(heartbeats, ProductionChecks.step(2));
      }
      if (report.isProduction && names.isEmpty()) {
        report.unchecked("Event topics", "none is known yet. Add --topic.");
      }
    }
    if (relays.isEmpty()) {
      report.unchecked(
          "Topics",
          "no connector is known, so only those of --topic were checked, or else all that end in .events.");
      describe(
              existing.stream()
                  .filter(name -> named.isEmpty() ? name.endsWith(".events") : named.contains(name))
                  .toList())
          .forEach(topic -> {
            checkDerived(topic, DEFAULT_LIMIT, "the relay's " + LIMIT);
            checkAvailability(topic);
          });
    }
  }

  private ExplicitTopics listedTopics(Relay relay) {
    try {
      return new ExplicitTopics(ConnectorModel.split(relay.connector().model().explicitTopics()));
    } catch (InvalidInputException unresolved) {
      report.unchecked(
          "Explicit topics", "the connector's settings do not show their names. Add --topic.");
      return new ExplicitTopics(List.of());
    }
  }

  /**
   * Returns the relay's event topics. They include the topics that the relay has written to,
   * according to Kafka Connect. They also include the topic of each aggregate type that appears in
   * the relay's settings or in a sample of its outboxes' rows. If a topic that the relay has
   * written to is missing from Kafka, this method reports an error.
   */
  private Set<String> topicsOf(Relay relay, Set<String> existing) throws Exception {
    Connector connector = relay.connector();
    ConnectorModel model = connector.model();
    String path = ConnectorModel.path(connector.name()) + "/topics";
    Set<String> topics = new TreeSet<>();
    context
        .connect()
        .send("GET", path, null, ConnectClient.QUICK_TIMEOUT)
        .body()
        .findPath("topics")
        .forEach(topic -> topics.add(topic.asText()));
    topics.removeIf(TopicChecks::isTestTopic);
    topics.remove(connector.model().heartbeatTopic());
    // Also ignore the heartbeat topics that the connector used under an earlier topic.prefix.
    topics.removeIf(topic -> topic.startsWith("__debezium-heartbeat."));
    topics.stream()
        .filter(topic -> !existing.contains(topic))
        .forEach(topic ->
            missing(
                topic,
                "create it, and resend its events with outboxctl replay; if it is retired, run "
                    + context.connect().curl("PUT", connector.name(), "/topics/reset")));
    List<String> types =
        new ArrayList<>(ConnectorModel.split(model.setting(model.ruleKey("aggregate.types"), "")));
    for (Outbox state : relay.outboxes()) {
      report.ifPermitted(
          "Topics that have no event yet",
          () -> types.addAll(context.database().texts(AGGREGATE_TYPES.formatted(state.table()))));
    }
    try {
      types.stream()
          .filter(type -> !type.isEmpty() && !isTestTopic(type))
          .map(connector.model()::topicOf)
          .forEach(topics::add);
    } catch (IllegalArgumentException unresolved) {
      report.unchecked(
          "Topics that have no event yet",
          "the routers' settings do not show their names. Add --topic.");
    }
    return topics;
  }

  /**
   * Whether a name is the topic or the aggregate type of the test event, which {@code outboxctl
   * install} writes to verify delivery. That event goes to a small topic of its own, which the user
   * may delete at any time.
   */
  private static boolean isTestTopic(String name) {
    return name.contains(TopicNaming.TEST_TYPE);
  }

  private void missing(String topic, String fix) {
    report.error(
        "topic-missing",
        "topic " + topic,
        "The topic does not exist, or you may not describe it",
        "Any records that it had are gone, and its events wait if nothing creates it; so do all others under CDC without on.violation=park",
        fix);
  }

  private List<Topic> describe(Collection<String> names)
      throws ExecutionException, InterruptedException {
    Map<String, TopicDescription> descriptions = admin.describeTopics(names).allTopicNames().get();
    List<Topic> topics = new ArrayList<>();
    for (var answer :
        admin
            .describeConfigs(
                names.stream()
                    .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                    .toList())
            .values()
            .entrySet()) {
      String name = answer.getKey().name();
      try {
        topics.add(
            new Topic(
                Objects.requireNonNull(descriptions.get(name)),
                answer.getValue().get().entries().stream()
                    .filter(entry -> entry.value() != null)
                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value))));
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof TopicAuthorizationException)) {
          throw e;
        }
        checkReplicas(Objects.requireNonNull(descriptions.get(name)));
        report.unchecked("Topic " + name, "grant the principal DescribeConfigs on it.");
      }
    }
    topics.sort(Comparator.comparing(Topic::subject));
    return topics;
  }

  private String alter(Topic topic, String setting) {
    return "`kafka-configs.sh %s --alter --topic %s --add-config %s`"
        .formatted(context.kafka().toolOptions(), topic.description().name(), setting);
  }

  /**
   * Checks the size limit of a topic that is listed in the connector setting {@code
   * explicit.topics}. That setting lists the topics that an application may name itself when it
   * writes an event. Unlike {@link #checkDerived}, this check only warns, and accepts any cleanup
   * policy. The reason is that the application has chosen the topic's settings. Before the
   * application used the outbox, it sent the same records with its own producer, so those records
   * already comply with the settings.
   */
  private void checkListed(Relay relay, Topic topic, long largest) {
    if (topic.number("max.message.bytes") < largest + OVERHEAD) {
      boolean compresses = !relay.connector().model().setting(COMPRESSION, "none").equals("none");
      report.warn(
          "topic-limit",
          topic.subject(),
          "It is listed in explicit.topics and its max.message.bytes is %s, but the outbox accepts records of up to %d bytes"
              .formatted(topic.setting("max.message.bytes"), largest),
          TOO_LARGE,
          (compresses
                  ? "if records can be larger after compression, run "
                  : "if the application's producer compressed its records, set %s to the same type; if records can still be larger, run "
                      .formatted(COMPRESSION))
              + alter(topic, "max.message.bytes=" + (largest + OVERHEAD)));
    }
  }

  /**
   * Checks the size limit and the cleanup policy of a topic whose name is derived from an aggregate
   * type.
   */
  private void checkDerived(Topic topic, long largest, String limitKey) {
    if (topic.number("max.message.bytes") < largest + OVERHEAD) {
      report.error(
          "topic-limit",
          topic.subject(),
          "max.message.bytes is %s, but the relay sends events of up to %d bytes"
              .formatted(topic.setting("max.message.bytes"), largest),
          TOO_LARGE,
          alter(topic, "max.message.bytes=" + (largest + OVERHEAD)) + ", or lower " + limitKey);
    }
    if (topic.setting("cleanup.policy").contains("compact")) {
      report.warn(
          "topic-compacted",
          topic.subject(),
          "cleanup.policy is " + topic.setting("cleanup.policy"),
          "Kafka deletes all but the last event of each aggregate",
          alter(topic, "cleanup.policy=delete") + ", unless consumers need only the latest state");
    }
  }

  /** Reports a topic that has fewer replicas than we would create, and returns whether it has. */
  private boolean checkReplicas(TopicDescription topic) {
    int replicas =
        topic.partitions().stream().mapToInt(each -> each.replicas().size()).min().orElse(0);
    boolean hasTooFew = replicas < minimumReplicas;
    if (hasTooFew) {
      report.error(
          "topic-replicas",
          "topic " + topic.name(),
          "Its replication factor is %d, although the cluster can hold %d replicas"
              .formatted(replicas, minimumReplicas),
          "The loss of a broker can lose events, or stop their delivery",
          "give it %1$d replicas with kafka-reassign-partitions.sh. For later topics, check that no topic.creation.*.replication.factor of the connector is lower, and set it to %1$d if the connector has no OutboxInterceptor"
              .formatted(minimumReplicas));
    }
    return hasTooFew;
  }

  private void checkAvailability(Topic topic) {
    boolean hasTooFew = checkReplicas(topic.description());
    boolean acceptsOneCopy =
        topic.number(Replicas.MIN_IN_SYNC) < Replicas.ENOUGH_IN_SYNC
            && topic.description().partitions().stream()
                .allMatch(partition -> partition.replicas().size() >= Replicas.ENOUGH);
    if (acceptsOneCopy || (report.isProduction && !hasTooFew)) {
      ProductionChecks.replicas(
              topic.description().partitions(),
              topic.number("min.insync.replicas"),
              alter(topic, "min.insync.replicas=2"))
          .ifPresent(lack ->
              report.warn(
                  "topic-replicas",
                  topic.subject(),
                  lack.problem(),
                  "One broker's failure can lose events, or stop their delivery",
                  lack.hint()));
    }
    if (topic.setting("unclean.leader.election.enable").equals("true")) {
      report.error(
          "topic-unclean-election",
          topic.subject(),
          "unclean.leader.election.enable is true",
          "A broker failure can lose acknowledged events",
          alter(topic, "unclean.leader.election.enable=false"));
    }
    if (topic.description().partitions().stream()
        .anyMatch(partition ->
            partition.leader() == null
                || partition.isr().size()
                    < Math.min(partition.replicas().size(), topic.number("min.insync.replicas")))) {
      report.error(
          "topic-unavailable",
          topic.subject(),
          "A partition has no leader, or too few in-sync replicas",
          "The events for this topic wait, although the task is RUNNING",
          "bring back the brokers that kafka-topics.sh --describe shows as missing");
    }
  }

  private void against(Relay relay, Topic topic, boolean isListed) {
    long batch = relay.number("producer.override.batch.size", 16_384);
    if (batch > topic.number("max.message.bytes")) {
      report.warn(
          "topic-below-batch",
          topic.subject(),
          "max.message.bytes is below the producer's batch.size of " + batch,
          "On Connect 4.1 and older, the task restarts and then runs more slowly",
          "lower producer.override.batch.size, or " + alter(topic, "max.message.bytes=" + batch));
    }
    long wanted = relay.number("topic.creation.default.partitions", 1);
    boolean hasOwnGroup =
        !relay.connector().model().setting("topic.creation.groups", "").matches("heartbeat|");
    if (topic.description().partitions().size() == 1 && wanted > 1 && !hasOwnGroup && !isListed) {
      report.warn(
          "topic-partitions",
          topic.subject(),
          "It has 1 partition instead of %d, so a client may have created it by accident"
              .formatted(wanted),
          "Only one consumer of a group can read it",
          "stop the connector, let the consumers catch up, then add partitions. That moves keys to other partitions, which breaks the order per aggregate for events that are still unread");
    }
  }
}
