package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.assertj.core.api.SoftAssertions;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * Runs commands with the released and the current outboxctl, on the same servers. The current one
 * must exit with the same code, and print every released JSON field with the same type. The
 * released columns of a text table must keep their positions.
 */
final class OutboxctlOutput {

  /** They describe one run, and so may differ between two. */
  private static final Set<String> OPTIONAL = Set.of("messages", "warnings");

  private static final int UNREACHABLE = 3;

  private final Release release;
  private final Path folder;
  private final PostgresServer server;
  private final Outboxctl released;
  private final Outboxctl current;
  private final SoftAssertions softly = new SoftAssertions();

  OutboxctlOutput(Release release, Path folder) throws Exception {
    this.release = release;
    this.folder = folder;
    server = Servers.postgres();
    released = new Outboxctl(release.outboxctlJar(), environment());
    current = new Outboxctl(Current.outboxctlJar(), environment());
  }

  /** Points outboxctl at the producer's database and the current worker. */
  static Map<String, String> environment() throws IOException {
    PostgresServer server = Servers.postgres();
    return Map.of(
        "PGHOST", server.host(),
        "PGPORT", String.valueOf(server.port()),
        "PGDATABASE", Worker.DATABASE,
        "PGUSER", server.user(),
        "PGPASSWORD", server.password(),
        "OUTBOXCTL_CONNECT", Worker.current().restUrl(),
        "OUTBOXCTL_BOOTSTRAP_SERVER", Servers.kafka());
  }

  void compareProducerCommands(Event parked, Event quarantined) throws Exception {
    compareWithTable("outboxes[].relay", "status");
    compare("findings[].", "doctor");
    compare("outbox", "install --yes --outbox outbox");
    compare("test_event.id", "install --yes --outbox outbox --test-event");
    compare("findings", "recover --dry-run --outbox outbox");
    compare("results[].rows", "cleanup --yes");
    compareWithTable("totals[].", "audit --outbox mail_events --wait 1s");
    compare(
        "replay.id",
        "replay --yes --again --outbox billing.invoice_events --aggregate-type invoice --aggregate-id RETAINED-0");
    compareWithTable("parked[].", "parked list --outbox mail_events");
    compare("event.", "parked show --payload --outbox mail_events " + parked.id());
    compareWithTable("quarantined[].", "quarantine list --outbox billing.invoice_events");
    compare(
        "content.",
        "quarantine show --payload --outbox billing.invoice_events " + quarantined.id());
  }

  void compareConsumerCommands(Event deadLetter) throws Exception {
    String url = " --url postgres://%s:%d/consumer".formatted(server.host(), server.port());
    compareWithTable("consumers[].", "status" + url);
    compareWithTable("dead_letters[].", "dead-letters list" + url);
    compare("content.", "dead-letters show --payload " + deadLetter.id() + url);
  }

  void compareFileCommands() throws Exception {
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
    compare("config.", "config render");
    compare("findings[].", "config check " + folder.resolve("connector.json"));
    compare("dual_writes[].", "scan " + folder);
    compare("error", "status --no-such-option");
  }

  void assertAll() {
    softly.assertAll();
  }

  private void compareWithTable(String field, String command) throws Exception {
    compare(field, command);
    List<String> before = columns(whenReachable(released, command));
    List<String> after = columns(whenReachable(current, command));

    softly
        .assertThat(after)
        .as("columns of [%s] [Hint: add columns last]", command)
        .startsWith(before.toArray(String[]::new));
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

  /** The released output must have {@code field}, which proves that the command found data. */
  private void compare(String field, String command) throws Exception {
    String arguments = command + " --output json";
    Outboxctl.Result before = whenReachable(released, arguments);
    Outboxctl.Result after = whenReachable(current, arguments);
    Set<String> expected = fields(before);
    Set<String> found = fields(after);

    softly
        .assertThat(expected)
        .as("released fields of [%s] %s", command, before)
        .anyMatch(each -> each.startsWith(field));
    if (!found.containsAll(expected)) {
      // The relays keep running, so rows such as safety copies can disappear between two commands.
      // A field is lost only if the release still prints it afterwards.
      expected.retainAll(fields(whenReachable(released, arguments)));
    }
    softly
        .assertThat(expected)
        .as("fields that [%s] has lost [Hint: add fields, and keep the released ones]", command)
        .filteredOn(each -> !found.contains(each))
        .isEmpty();
    softly
        .assertThat(after.exitCode())
        .as("exit code of [%s] %s", command, after)
        .isEqualTo(before.exitCode());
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
