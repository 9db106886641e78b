package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.assertj.core.api.SoftAssertions;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * Runs commands with the released outboxctl before the upgrade, and with the current one after it.
 * The current one must exit with the same code, and print every released JSON field with the same
 * type. The released columns of a text table must keep their positions.
 */
final class OutboxctlOutput {

  /** They describe one run, and so may differ between two. */
  private static final Set<String> OPTIONAL = Set.of("messages", "warnings");

  private static final int UNREACHABLE = 3;

  private final Outboxctl released;
  private final Map<String, Outboxctl.Result> documents = new LinkedHashMap<>();
  private final Map<String, List<String>> tables = new LinkedHashMap<>();

  /** Records what the release prints. */
  OutboxctlOutput(
      Release release, String connector, Event parked, Event quarantined, Event deadLetter)
      throws Exception {
    released = new Outboxctl(release.outboxctlJar(), Worker.released(release).environment());
    recordProducerCommands(connector, parked, quarantined);
    recordConsumerCommands(deadLetter);
    recordFileCommands(release, Servers.FOLDER.folder("outboxctl-output"));
  }

  private void recordProducerCommands(String connector, Event parked, Event quarantined)
      throws Exception {
    recordWithTable("outboxes[].relay", "status");
    record("findings[].", "doctor");
    record("outbox", "install --yes --outbox outbox");
    record("test_event.id", "install --yes --outbox outbox --test-event");
    record("findings", "recover --dry-run --outbox outbox --connector " + connector);
    record("results[].rows", "cleanup --yes");
    recordWithTable("totals[].", "audit --outbox mail_events");
    record(
        "replay.id",
        "replay --yes --again --outbox billing.invoice_events --aggregate-type invoice --aggregate-id RETAINED-0");
    recordWithTable("parked[].", "parked list --outbox mail_events");
    record("event.", "parked show --payload --outbox mail_events " + parked.id());
    recordWithTable("quarantined[].", "quarantine list --outbox billing.invoice_events");
    record(
        "content.",
        "quarantine show --payload --outbox billing.invoice_events " + quarantined.id());
  }

  private void recordConsumerCommands(Event deadLetter) throws Exception {
    PostgresServer server = Servers.postgres();
    String url = " --url postgres://%s:%d/consumer".formatted(server.host(), server.port());
    recordWithTable("consumers[].", "status" + url);
    recordWithTable("dead_letters[].", "dead-letters list" + url);
    record("content.", "dead-letters show --payload " + deadLetter.id() + url);
  }

  private void recordFileCommands(Release release, Path folder) throws Exception {
    Files.writeString(
        folder.resolve("connector.json"),
        ConnectorFile.read(release.path("connector-configs/outbox-cdc.json"))
            .without("transforms")
            .json());
    Files.writeString(
        folder.resolve("Orders.java"),
        """
        class Orders {
          @Transactional void place(Order order) { repository.save(order); kafkaTemplate.send("orders", order); }
        }
        """);
    record("config.", "config render");
    record("findings[].", "config check " + folder.resolve("connector.json"));
    record("dual_writes[].", "scan " + folder);
    record("error", "status --no-such-option");
  }

  private void recordWithTable(String field, String command) throws Exception {
    record(field, command);
    tables.put(command, columns(whenReachable(released, command)));
  }

  /** The released output must have {@code field}, which proves that the command found data. */
  private void record(String field, String command) throws Exception {
    String arguments = command + " --output json";
    Outboxctl.Result result = whenReachable(released, arguments);
    assertThat(fields(result))
        .as("released fields of [%s] %s", command, result)
        .anyMatch(each -> each.startsWith(field));
    documents.put(arguments, result);
  }

  void assertKeptByCurrent() throws Exception {
    Outboxctl current = new Outboxctl(Current.outboxctlJar(), Worker.current().environment());
    SoftAssertions softly = new SoftAssertions();
    for (Map.Entry<String, Outboxctl.Result> before : documents.entrySet()) {
      String command = before.getKey();
      Outboxctl.Result after = whenReachable(current, command);
      Set<String> lost = fields(before.getValue());
      lost.removeAll(fields(after));
      softly
          .assertThat(lost)
          .as("fields that [%s] has lost [Hint: add fields, and keep the released ones]", command)
          .isEmpty();
      softly
          .assertThat(after.exitCode())
          .as("exit code of [%s] %s", command, after)
          .isEqualTo(before.getValue().exitCode());
    }
    for (Map.Entry<String, List<String>> before : tables.entrySet()) {
      softly
          .assertThat(columns(whenReachable(current, before.getKey())))
          .as("columns of [%s] [Hint: add columns last]", before.getKey())
          .startsWith(before.getValue().toArray(String[]::new));
    }
    softly.assertAll();
  }

  /** Of the first table. */
  private static List<String> columns(Outboxctl.Result result) {
    return result
        .out()
        .lines()
        .filter(line -> line.matches("[A-Z_]+(  +[A-Z_]+)+"))
        .map(line -> List.of(line.split(" +", -1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError("No table in " + result));
  }

  /** On a busy machine, a command can exceed outboxctl's timeout for Kafka Connect. */
  private static Outboxctl.Result whenReachable(Outboxctl outboxctl, String arguments)
      throws Exception {
    Outboxctl.Result result = outboxctl.run(arguments);
    for (int retries = 3; retries > 0 && result.exitCode() == UNREACHABLE; retries--) {
      result = outboxctl.run(arguments);
    }
    return result;
  }

  private static Set<String> fields(Outboxctl.Result result) throws Exception {
    JsonNode document = new ObjectMapper().readTree(result.out());
    assertThat(document.isObject()).as("JSON object in %s", result).isTrue();
    Set<String> fields = new TreeSet<>();
    for (Map.Entry<String, JsonNode> field : document.properties()) {
      if (!OPTIONAL.contains(field.getKey())) {
        collect(field.getKey(), field.getValue(), fields);
      }
    }
    return fields;
  }

  /** Adds each path, such as {@code outboxes[].relay}, and its type unless the value is null. */
  private static void collect(String path, JsonNode value, Set<String> fields) {
    fields.add(path);
    if (!value.isNull()) {
      fields.add(path + ": " + value.getNodeType());
    }
    if (value.isArray()) {
      value.forEach(element -> collect(path + "[]", element, fields));
    }
    value
        .properties()
        .forEach(field -> collect(path + "." + field.getKey(), field.getValue(), fields));
  }
}
