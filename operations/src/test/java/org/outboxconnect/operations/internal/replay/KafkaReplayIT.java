package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.Installation.DEADLINE;
import static org.outboxconnect.operations.internal.Installation.broker;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.consumer.IdentifyBy;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Outboxctl;
import org.outboxconnect.operations.internal.cli.Terminal;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
class KafkaReplayIT {

  @RegisterExtension final Installation shop = new Installation();

  private final String topic = shop.topic();
  private final Map<String, Object> kafka =
      Map.of("bootstrap.servers", broker().bootstrapServers());
  private final Ctl ctl = Ctl.PLAIN.with("OUTBOXCTL_BOOTSTRAP_SERVER", broker().bootstrapServers());
  @AutoClose private final Admin admin = Admin.create(kafka);
  @AutoClose private final KafkaProducer<byte[], byte[]> producer = producer(Map.of());

  @Test
  void should_apply_each_event_once_more_after_kills(@TempDir Path folder) throws Exception {
    shop.installSchema();
    shop.run("CREATE TABLE effect (n serial, consumer text, value text)");
    broker().createTopic(topic, 3);
    // A resumed command whose start had moved would lose the oldest of these events.
    Instant oldest = Instant.now().minus(Duration.ofDays(1)).plusSeconds(30);
    send(event(0, "too old", oldest.minus(Duration.ofHours(1))));
    for (int n = 0; n < 300; n++) {
      send(event(n % 3, "e" + n, oldest));
    }
    var twice = event(1, "twice", oldest);
    send(twice, twice, new ProducerRecord<>(topic, 2, null, "foreign".getBytes(UTF_8)));
    String[] command = {"replay", "--topic", topic, "--since=1d", "--for-consumer=stock", "-y"};

    kill(shop.ctl().withoutConnect(), folder, with(command, "--rate=10", "--follow-ups=drop"));
    send(event(0, "newer", Instant.now()));
    kill(ctl, folder, "replay", "--topic", topic, "--resume", "--rate=20", "-y");
    assertThat(copies()).hasSizeBetween(2, 300);
    assertThat(ctl.run("replay", "--topic", topic, "--since=25h", "-y").exits(1).err())
        .contains("has not finished", "--resume");
    assertThat(ctl.run(with(command, "--follow-ups=publish")).exits(1).err())
        .contains("has --follow-ups drop");
    assertThat(ctl.run(with(command, "--dry-run")).exits(0).out())
        .contains("Resume replay", "at most 20 per second");
    Wait.require(
        "the start to pass the events",
        DEADLINE,
        () -> oldest.isBefore(Instant.now().minus(Duration.ofDays(1))));
    JsonNode run = ctl.run(with(command, "--rate=0", "-o=json")).exits(0).json().get("replay");

    assertThat(run.get("sent").asInt()).isEqualTo(302);
    assertThat(ctl.run(command).exits(0).out()).contains("replayed 302 records", "--again");
    assertThat(ctl.run("replay", "--topic", topic, "--resume").exits(0).out())
        .contains("no unfinished replay");
    assertThat(copies())
        .hasSize(302)
        .allMatch(each -> header(each, "outboxReplayFollowUps").equals("drop"))
        .allMatch(each -> run.get("id").asText().equals(header(each, "outboxReplayId")));
    List<String> once = new ArrayList<>(List.of("too old", "foreign", "newer"));
    List<String> selected = new ArrayList<>(List.of("twice"));
    IntStream.range(0, 300).forEach(n -> selected.add("e" + n));
    once.addAll(selected);
    IntStream.range(0, 3).forEach(partition -> send(event(partition, "end", Instant.now())));
    assertThat(effects("billing")).containsExactlyInAnyOrderElementsOf(once);
    once.addAll(selected);
    assertThat(effects("stock")).containsExactlyInAnyOrderElementsOf(once);
  }

  @Test
  void should_copy_bytes_in_order_and_skip_aborted_and_replayed_records() throws Exception {
    broker().createTopic(topic, 2);
    Instant old = Instant.now().minus(Duration.ofHours(3));
    var binary = withId(new ProducerRecord<>(topic, 1, new byte[] {0, 7}, new byte[] {0, -1}));
    binary.headers().add("twice", null).add("twice", new byte[] {-2});
    send(event(0, "old", old), binary);
    send(withId(new ProducerRecord<>(topic, 0, "tombstone".getBytes(UTF_8), null)));
    send(withId(new ProducerRecord<>(topic, 1, null, new byte[0])));
    List<String> originals = contents(shop.hexRecords(topic, 4));
    alter("message.timestamp.before.max.ms", "3600000");
    try (var transactional = producer(Map.of("transactional.id", topic))) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(event(0, "aborted", Instant.now())).get();
      send(new ProducerRecord<>(topic, 0, null, "foreign".getBytes(UTF_8)));
      var replay = CompletableFuture.supplyAsync(() -> replay("-y"));
      Wait.require("the replay to read", DEADLINE, KafkaReplayIT::isReading);
      assertThat(replay).isNotDone();
      transactional.abortTransaction();

      assertThat(replay.get().exits(0).text())
          .contains("The source is Kafka", "omits 1 records", "has published 4 records");
    }

    assertThat(contents(copies())).isEqualTo(originals);
    assertThat(replay("--again", "-y").exits(0).out())
        .contains("skips 4 records of earlier replays", "has published 4 records");
    String id = new String(binary.headers().lastHeader("eventId").value(), UTF_8);
    for (String option : List.of("--id=" + id, "--aggregate-id=0x0007", "--until=2h")) {
      assertThat(replay(option, "--dry-run").exits(0).out()).contains("Publish 1 records");
    }
    assertThat(replay("--id=" + id + "," + UUID.randomUUID(), "-y").exits(1).err())
        .contains("1 of the IDs");
    assertThat(replay("--event-type=Other", "-y").exits(1).err()).contains("No record");
    ctl.answering("n").run("replay", "--topic", topic, "--since=4h").exits(1);
    assertThat(copies()).hasSize(8);
  }

  @Test
  void should_choose_rows_only_if_each_event_has_one() throws Exception {
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json"));
    shop.append(1, 3, 3);
    shop.records(topic, 3);
    shop.await("SELECT bool_and(published_at IS NOT NULL) FROM outbox");
    String[] command = {"replay", "--topic", topic, "-y"};

    assertThat(shop.ctl().run(command).exits(0).out())
        .contains("The source is the retained rows", "handed 3 events");
    shop.write(4, 5);
    shop.records(topic, 8);
    assertThat(shop.ctl().run(command).exits(0).out()).contains("replayed 3 events");
    assertThat(
            shop.ctl()
                .withoutKafka()
                .run(with(command, "--again", "--not-compacted", "--dry-run"))
                .exits(0)
                .err())
        .contains("Events without a retained row are omitted");
    assertThat(shop.ctl().run(with(command, "--again")).exits(0).out())
        .contains("The source is Kafka", "3 retained rows and 5 of", "published 5 records");

    shop.stopConnector();
    shop.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, published_at) SELECT gen_random_uuid(), '%s', '1', 'Elsewhere', '1', now()"
            .formatted(shop.name()));
    assertThat(shop.ctl().run(with(command, "--event-type=Elsewhere")).exits(1).text())
        .contains("1 retained rows and 0 of", "--aggregate-type", "No record");
    shop.run("DELETE FROM outbox WHERE event_type = 'Elsewhere'");
    JsonNode audit = shop.ctl().run("audit", "-o=json").exits(0).json();
    assertThat(audit.toString()).contains("replayed").doesNotContain("second record");
    alter("cleanup.policy", "compact,delete");
    assertThat(shop.ctl().run(with(command, "--since=1h", "--dry-run")).exits(0).out())
        .contains("the topic is compacted", "Publish 3 events");
    assertThat(replay("--since=1h", "-y").exits(1).err()).contains("is compacted");
  }

  @Test
  void should_ask_about_follow_ups_and_count_the_events_by_type() throws Exception {
    broker().createTopic(topic, 1);
    var inherited = event(0, "placed", Instant.now());
    inherited.headers().add("eventType", "Placed".getBytes(UTF_8));
    inherited.headers().add("outboxReplayFollowUps", "drop".getBytes(UTF_8));
    send(inherited, event(0, "a", Instant.now()), event(0, "b", Instant.now()));

    assertThat(replay("--for-consumer=stock", "-y").exits(2).err())
        .contains("--follow-ups publish", "--follow-ups drop");
    replay("--follow-ups=drop", "-y").exits(2);
    replay("--for-consumer=stock", "--follow-ups=maybe", "-y").exits(2);
    inTerminal("\ny\n").exits(2);
    assertThat(copies()).isEmpty();
    assertThat(inTerminal("publish\ny\n").exits(0).text())
        .contains("[publish/drop]")
        .containsPattern("Placed +1")
        .containsPattern("KafkaRecord +2");
    assertThat(replay("--for-consumer=stock", "--follow-ups=drop", "-y").exits(1).err())
        .contains("has --follow-ups publish", "--again");
    replay("--for-consumer=stock", "--follow-ups=drop", "--again", "-y").exits(0);
    replay("-y").exits(0);

    assertThat(copies())
        .map(each -> each.headers().lastHeader("outboxReplayFollowUps"))
        .map(each -> each == null ? "none" : new String(each.value(), UTF_8))
        .containsExactly(
            "publish", "publish", "publish", "drop", "drop", "drop", "none", "none", "none");
  }

  private Ctl.Result inTerminal(String input) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    BufferedReader in = new BufferedReader(new StringReader(input));
    Terminal terminal = new Terminal(in, out, out, true, ctl.environment(), Clock.systemUTC());
    int code = Outboxctl.run(terminal, "replay", "--topic", topic, "--for-consumer=stock");
    return new Ctl.Result(code, text.toString(), "");
  }

  @Test
  void should_report_records_that_have_expired(@TempDir Path folder) throws Exception {
    broker().createTopic(topic, 1);
    IntStream.range(0, 200).forEach(n -> send(event(0, "e" + n, Instant.now())));
    deleteBefore(10);
    assertThat(replay("--since=1h", "--dry-run").exits(0).text())
        .contains("deleted the oldest records of partitions [0]", "Publish 190 records");
    kill(ctl, folder, "replay", "--topic", topic, "--rate=2", "-y");
    int sent = copies().size();
    deleteBefore(190);

    assertThat(replay("--rate=0", "-y").exits(1).err())
        .contains("deleted the other %d records".formatted(180 - sent));
    assertThat(copies()).hasSize(sent + 10);
  }

  @Test
  void should_check_the_sizes_of_the_copies_first() throws Exception {
    broker().createTopic(topic, 1, Map.of("max.message.bytes", "20000"));
    byte[] noise = new byte[19_800];
    new Random(1).nextBytes(noise);
    IntStream.range(0, 30).forEach(n -> send(event(0, "before" + n, Instant.now())));
    send(withId(new ProducerRecord<>(topic, 0, null, noise)));
    try (var compressing = producer(Map.of("compression.type", "gzip"))) {
      compressing.send(withId(new ProducerRecord<>(topic, 0, null, new byte[100_000]))).get();
    }
    IntStream.range(0, 30).forEach(n -> send(event(0, "after" + n, Instant.now())));
    List<String> originals = contents(shop.hexRecords(topic, 62));
    assertThat(replay("-y").exits(1).err()).contains("offset 30", "max.message.bytes");
    assertThat(copies()).isEmpty();

    alter("max.message.bytes", "30000");
    replay("--rate=0", "-y").exits(0);
    assertThat(contents(copies())).isEqualTo(originals);
  }

  @Test
  void should_leave_no_gap_when_the_broker_refuses_one_of_many_queued_copies() throws Exception {
    // The check of sizes estimates gzip, which shrinks this record. The broker's lz4 does not.
    broker().createTopic(topic, 1, Map.of("max.message.bytes", "20000", "compression.type", "lz4"));
    byte[] noise = new byte[9_915];
    new Random(1).nextBytes(noise);
    send(event(0, "first", Instant.now()));
    send(event(0, HexFormat.of().formatHex(noise), Instant.now()));
    IntStream.range(0, 300).forEach(n -> send(event(0, "after" + n, Instant.now())));
    List<String> originals = contents(shop.hexRecords(topic, 302));
    alter("max.message.bytes", "19000");

    assertThat(replay("--rate=0", "-y").exits(1).err()).contains("has stopped");
    assertThat(contents(copies())).isEqualTo(originals.subList(0, 1));

    alter("max.message.bytes", "30000");
    assertThat(replay("--again", "-y").exits(0).out()).contains("Resume replay");
    assertThat(contents(copies())).isEqualTo(originals);
  }

  @Test
  void should_refuse_if_the_topic_changes_before_the_confirmation(@TempDir Path folder)
      throws Exception {
    broker().createTopic(topic, 1);
    send(event(0, "only", Instant.now()));

    assertThat(confirmAfter(folder, () -> replay("-y").exits(0))).contains("started meanwhile");
    assertThat(copies()).hasSize(1);
    assertThat(confirmAfter(folder, () -> admin.deleteTopics(List.of(topic)).all().get()))
        .contains("deleted meanwhile");
    assertThat(admin.listTopics().names().get()).doesNotContain(topic);
  }

  @Test
  void should_name_a_missing_acl() throws Exception {
    try (WorkFolder work = WorkFolder.create();
        KafkaBroker guarded =
            KafkaBroker.builder()
                .setting(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .setting("allow.everyone.if.no.acl.found", "true")
                .start(work);
        Admin acls = Admin.create(Map.of("bootstrap.servers", guarded.bootstrapServers()));
        var writer = producer(Map.of("bootstrap.servers", guarded.bootstrapServers()))) {
      guarded.createTopic(topic, 1);
      writer.send(event(0, "only", Instant.now())).get();
      String[] command = {
        "replay", "--topic", topic, "-y", "--bootstrap-server", guarded.bootstrapServers()
      };

      allow(acls, AclOperation.READ);
      assertThat(ctl.run(command).exits(1).err()).contains("DescribeConfigs");
      allow(acls, AclOperation.DESCRIBE_CONFIGS);
      assertThat(ctl.run(command).exits(1).err()).contains("has stopped", "write");
      allow(acls, AclOperation.WRITE);
      assertThat(ctl.run(command).exits(0).out()).contains("published 1 records");
    }
  }

  @Test
  void should_refuse_a_consumer_that_the_inbox_does_not_know() throws Exception {
    broker().createTopic(topic, 1);
    send(event(0, "only", Instant.now()));
    String inbox = "--consumer-url=" + shop.url(shop.postgres().user(), shop.postgres().password());
    assertThat(replay("--for-consumer=stock", inbox, "-y").exits(1).err()).contains("no inbox");
    shop.installSchema();
    shop.run("INSERT INTO inbox (consumer, message_id) VALUES ('stock', gen_random_uuid())");
    Ctl withUrl = shop.ctl().withoutConnect();

    assertThat(replay("--for-consumer=stokc", inbox, "-y").exits(1).err())
        .contains("does not know consumer [stokc]", "[stock]");
    assertThat(withUrl.run("replay", "--topic", topic, "--for-consumer=stokc", "-y").exits(1).err())
        .contains("does not know");
    assertThat(replay("--for-consumer=stokc", "--follow-ups=drop", "--dry-run").exits(0).err())
        .contains("No given inbox knows");
    assertThat(copies()).isEmpty();
    assertThat(replay("--for-consumer=stock", "--follow-ups=drop", inbox, "-y").exits(0).err())
        .doesNotContain("No given inbox");
    replay(inbox).exits(2);
  }

  @Test
  void should_replay_beside_one_table() throws Exception {
    shop.run("CREATE ROLE %s_service".formatted(shop.name()));
    Ctl.PLAIN
        .run(
            "install",
            "--one-table",
            "--writer=%s_service".formatted(shop.name()),
            "--yes",
            "--url",
            shop.url(shop.postgres().user(), shop.postgres().password()))
        .exits(0);
    broker().createTopic(topic, 1);
    send(event(0, "only", Instant.now()));

    assertThat(
            shop.ctl()
                .withoutConnect()
                .run("replay", "--topic", topic, "--for-consumer=stock", "--follow-ups=drop", "-y")
                .exits(0)
                .out())
        .contains("The source is Kafka", "published 1 records");
  }

  @Test
  void should_refuse_bad_input_and_create_no_topic() throws Exception {
    assertThat(replay("-y").exits(1).err()).contains("does not exist");
    assertThat(admin.listTopics().names().get()).doesNotContain(topic);
    assertThat(Ctl.PLAIN.run("replay", "--topic", topic).exits(2).err())
        .contains("--bootstrap-server");
    ctl.run("replay", "--topic", "a b").exits(2);
    replay("--aggregate-type=order").exits(2);
    replay("--resume", "--since=1d").exits(2);
  }

  private Ctl.Result replay(String... options) {
    return ctl.run(with(new String[] {"replay", "--topic", topic}, options));
  }

  private static String[] with(String[] command, String... options) {
    List<String> all = new ArrayList<>(List.of(command));
    all.addAll(List.of(options));
    return all.toArray(String[]::new);
  }

  /** Kills a command as soon as it has sent a copy. */
  private void kill(Ctl with, Path folder, String... command) throws Exception {
    int before = copies().size();
    Process process = with.start(folder.resolve("log"), command);
    try {
      Wait.require("a copy", DEADLINE, () -> copies().size() > before || !process.isAlive());
      assertThat(process.isAlive()).as("still running").isTrue();
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /** Starts a replay, confirms it after an action, and returns the output of its refusal. */
  private String confirmAfter(Path folder, Callable<?> action) throws Exception {
    Path log = folder.resolve("log");
    Process process = ctl.start(log, "replay", "--topic", topic, "--again");
    try {
      Wait.require("the question", DEADLINE, () -> Files.readString(log).contains("[y/N]"));
      action.call();
      process.outputWriter().append("y\n").close();
      assertThat(process.waitFor()).as(Files.readString(log)).isOne();
      return Files.readString(log);
    } finally {
      process.destroyForcibly();
    }
  }

  private void allow(Admin acls, AclOperation operation) throws Exception {
    var acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
            new AccessControlEntry("User:ANONYMOUS", "*", operation, AclPermissionType.ALLOW));
    acls.createAcls(List.of(acl)).all().get();
    Wait.require(
        "the ACL", DEADLINE, () -> !acls.describeAcls(acl.toFilter()).values().get().isEmpty());
  }

  private static boolean isReading() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getMethodName().equals("readTo"));
  }

  /** Runs a consumer until it has applied the event "end" of all three partitions. */
  private List<String> effects(String consumer) throws Exception {
    Map<String, Object> settings = new HashMap<>(kafka);
    settings.put("group.id", topic + consumer);
    String own = " FROM effect WHERE consumer = '%s' AND value ".formatted(consumer);
    try (InboxConsumer running =
        InboxConsumer.builder()
            .name(consumer)
            .kafka(settings)
            .topics(topic)
            .dataSource(shop.dataSource())
            .identifyBy(IdentifyBy.EVENT_ID_OR_POSITION)
            .handler((connection, message) -> {
              try (PreparedStatement insert =
                  connection.prepareStatement(
                      "INSERT INTO effect (consumer, value) VALUES (?, ?)")) {
                insert.setString(1, consumer);
                insert.setString(2, message.value());
                insert.execute();
              }
            })
            .build()) {
      Thread.ofPlatform().start(running::run);
      shop.await("SELECT count(*) = 3" + own + "= 'end'");
    }
    return shop.texts("SELECT value" + own + "<> 'end'");
  }

  private KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(kafka);
    settings.put("linger.ms", 0);
    settings.putAll(more);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private ProducerRecord<byte[], byte[]> event(int partition, String value, Instant time) {
    byte[] key = ("key" + partition).getBytes(UTF_8);
    return withId(
        new ProducerRecord<>(topic, partition, time.toEpochMilli(), key, value.getBytes(UTF_8)));
  }

  private static ProducerRecord<byte[], byte[]> withId(ProducerRecord<byte[], byte[]> record) {
    record.headers().add("eventId", UUID.randomUUID().toString().getBytes(UTF_8));
    return record;
  }

  @SafeVarargs
  private void send(ProducerRecord<byte[], byte[]>... records) {
    for (var record : records) {
      assertThat(producer.send(record)).succeedsWithin(DEADLINE);
    }
  }

  private void alter(String key, String value) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    Wait.require(
        key,
        DEADLINE,
        () ->
            value.equals(
                admin
                    .describeConfigs(List.of(resource))
                    .all()
                    .get()
                    .get(resource)
                    .get(key)
                    .value()));
  }

  private void deleteBefore(long offset) throws Exception {
    admin
        .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(offset)))
        .all()
        .get();
  }

  private List<ConsumerRecord<String, String>> copies() {
    return shop.hexRecords(topic, 0).stream()
        .filter(record -> record.headers().lastHeader("outboxReplaySource") != null)
        .toList();
  }

  private static String header(ConsumerRecord<?, ?> record, String name) {
    return new String(record.headers().lastHeader(name).value(), UTF_8);
  }

  /** By partition and otherwise in order, without the headers that a replay adds. */
  private static List<String> contents(List<ConsumerRecord<String, String>> records) {
    return records.stream()
        .sorted(Comparator.comparingInt(ConsumerRecord::partition))
        .map(record ->
            "%d %s %s %s"
                .formatted(
                    record.partition(),
                    record.key(),
                    record.value(),
                    Arrays.stream(record.headers().toArray())
                        .filter(each -> !each.key().startsWith("outboxReplay"))
                        .map(each ->
                            each.key()
                                + (each.value() == null
                                    ? null
                                    : HexFormat.of().formatHex(each.value())))
                        .toList()))
        .toList();
  }
}
