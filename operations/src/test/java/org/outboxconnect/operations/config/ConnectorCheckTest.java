package org.outboxconnect.operations.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.debezium.connector.postgresql.PostgresConnector;
import io.debezium.transforms.outbox.EventRouter;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

class ConnectorCheckTest {

  private static final Path ROOT = Path.of(System.getProperty("outbox.root"));
  private static final String PLAIN =
      """
      connector.class=io.debezium.connector.postgresql.PostgresConnector & plugin.name=pgoutput & \
      database.hostname=db & database.user=relay & database.dbname=shop & topic.prefix=shop & \
      table.include.list=public.events & publication.autocreate.mode=disabled & snapshot.mode=no_data & \
      heartbeat.interval.ms=10000 & heartbeat.action.query=SELECT 1 & max.queue.size.in.bytes=1000000 & \
      event.converting.failure.handling.mode=fail & key.converter=StringConverter & value.converter=StringConverter & \
      transforms=outbox & R.type=io.debezium.transforms.outbox.EventRouter & \
      R.table.fields.additional.placement=type:header:eventType\
      """;

  @ParameterizedTest
  @CsvFileSource(resources = "rules.txt", delimiter = ';', quoteCharacter = '`')
  void should_report_exactly_the_expected_findings(String base, String edits, String expected)
      throws IOException {
    Map<String, String> config = edited(base, edits);
    Map<String, String> worker = new HashMap<>();
    if (edits.contains("worker:")) {
      Properties shipped = new Properties();
      shipped.load(
          new StringReader(Files.readString(ROOT.resolve("connector-configs/worker.properties"))));
      shipped.stringPropertyNames().forEach(key -> worker.put(key, shipped.getProperty(key)));
      List.copyOf(config.keySet()).stream()
          .filter(key -> key.startsWith("worker:"))
          .forEach(key -> worker.put(key.substring("worker:".length()), config.remove(key)));
    }

    List<Finding> findings =
        worker.isEmpty()
            ? ConnectorCheck.check(json(config))
            : ConnectorCheck.check(json(config), worker);

    assertThat(names(findings))
        .as("%s: %s", edits, findings)
        .containsExactlyInAnyOrderElementsOf(
            ConnectorModel.split(Objects.requireNonNullElse(expected, "")));
    assertThat(findings.toString()).doesNotContain("hunter2");
    Map<String, String> levels = documentedLevels();
    for (Finding finding : findings) {
      assertThat(levels.get(finding.rule()))
          .as("level of %s on the reference page", finding.rule())
          .isIn("either", finding.severity() == Severity.REFUSED ? "error" : "warning");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          true ; cdc ; key.converter=org.apache.kafka.connect.json.JsonConverter
          true ; polling ; -key.converter
          true ; plain ; key.converter=io.confluent.connect.avro.AvroConverter
          true ; plain ; -key.converter & key.convertor=StringConverter
          true ; plain ; R.table.field.event.key=id
          true ; plain ; R.table.field.event.kye=order_id
          true ; plain ; -transforms & -R.type & -R.table.fields.additional.placement
          true ; cdc ; R.table.field.event.key=event_type
          true ; cdc ; R.table.fields.additional.placement=event_type:partition
          true ; cdc ; P.partitioner.class=com.example.ByTenant
          true ; cdc ; P.partitioner.ignore.keys=true
          true ; polling ; transforms=k & transforms.k.type=T.ValueToKey
          true ; polling ; transforms=k & transforms.k.type=T.HoistField$Key
          true ; polling ; transforms.k.type=T.HoistField$Key
          false ; cdc ; P.acks=1
          false ; cdc ; -value.converter
          """)
  void should_say_when_its_advice_moves_keys(boolean movesKeys, String base, String edits)
      throws IOException {
    assertThat(ConnectorCheck.check(json(edited(base, edits))))
        .first()
        .satisfies(finding ->
            assertThat(finding.hint().contains("other partitions"))
                .as(finding.toString())
                .isEqualTo(movesKeys));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-heartbeat.interval.ms",
        "-heartbeat.action.query & -table.include.list",
        "publication.name=Outbox",
        "-publication.autocreate.mode & -table.include.list",
        "table.include.list=public.orders",
        "transforms=guard,headers",
        "errors.tolerance=all",
        "value.converter=org.outboxconnect.connect.OutboxConverter"
      })
  void should_advise_nothing_that_the_one_table_setup_lacks(String edits) throws IOException {
    List<Finding> ofDebezium = ConnectorCheck.check(json(edited("one-table-debezium", edits)));
    // The preset of our own class has none of the keys that the edits remove.
    List<Finding> ofOurs =
        edits.startsWith("-") ? List.of() : ConnectorCheck.check(json(edited("one-table", edits)));

    assertThat(ofDebezium).isNotEmpty();
    assertThat(ofDebezium.toString()).doesNotContain("outbox-one-table.json");
    assertThat(ofOurs.toString()).doesNotContain("outbox-one-table-debezium.json");
    assertThat(Stream.concat(ofDebezium.stream(), ofOurs.stream()))
        .extracting(Finding::hint)
        .allSatisfy(hint ->
            assertThat(hint)
                .doesNotContainPattern(
                    "outboxctl|outbox_|OutboxCdcSource|park|as in outbox-debezium|outbox-cdc"));
  }

  @Test
  void should_find_a_one_table_connector_on_the_slot_of_another() throws IOException {
    Map<String, String> files =
        Map.of("a", json(edited("one-table", "name=a")), "b", json(edited("cdc", "name=b")));

    assertThat(names(ConnectorCheck.checkTogether(files, Optional.empty())))
        .contains("E shared-slot");
  }

  @Test
  void should_give_a_meaning_to_exactly_the_rules_of_the_code() throws IOException {
    // In this package, only the names of rules are strings of hyphenated words.
    Pattern name = Pattern.compile("\"([a-z]+(?:-[a-z]+)+)\"");
    Set<String> rules = new TreeSet<>();
    try (Stream<Path> sources =
        Files.list(ROOT.resolve("operations/src/main/java/org/outboxconnect/operations/config"))) {
      for (Path source : sources.toList()) {
        name.matcher(Files.readString(source)).results().forEach(rule -> rules.add(rule.group(1)));
      }
    }

    assertThat(
            Files.readAllLines(
                ROOT.resolve(
                    "operations/src/main/resources/org/outboxconnect/operations/internal/doctor/connector-rules.txt")))
        .as("rules in doctor/connector-rules.txt")
        .containsExactlyElementsOf(rules);
    assertThat(documentedLevels().keySet())
        .as("rules in docs/reference/connector-check.md")
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(rules);
  }

  /** The level of each rule that has a row with a meaning on the reference page. */
  private static Map<String, String> documentedLevels() throws IOException {
    return Pattern.compile("(?m)^\\| `([a-z-]+)` \\| (error|warning|either) \\| \\S.* \\|$")
        .matcher(Files.readString(ROOT.resolve("docs/reference/connector-check.md")))
        .results()
        .collect(Collectors.toMap(row -> row.group(1), row -> row.group(2)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          cdc ; name=outbox ; E shared-name, E shared-slot, W shared-publication, W shared-topic-prefix
          one-table-debezium ; name=b & slot.name=b & topic.prefix=b & publication.autocreate.mode=filtered ; E shared-publication-altered
          cdc ; name=b & topic.prefix=b & database.dbname=b ; E shared-slot
          cdc ; name=b & topic.prefix=b & database.hostname=b ;
          polling ; name=b ;
          """)
  void should_compare_a_second_connector_with_the_first(String base, String edits, String expected)
      throws IOException {
    Map<String, String> files =
        Map.of("a", json(edited("cdc", "name=outbox")), "b", json(edited(base, edits)));

    assertThat(names(ConnectorCheck.checkTogether(files, Optional.empty())))
        .containsExactlyElementsOf(ConnectorModel.split(Objects.requireNonNullElse(expected, "")));
  }

  @Test
  void should_count_only_cdc_connectors_against_the_limits_of_the_server() throws IOException {
    Map<String, String> files =
        Map.of("a", json(edited("cdc", "name=a")), "b", json(edited("polling", "name=b")));

    assertThat(ConnectorCheck.checkTogether(files, Optional.of(new ServerLimits(2, 2, 1, 1))))
        .isEmpty();
    assertThat(
            names(ConnectorCheck.checkTogether(files, Optional.of(new ServerLimits(2, 2, 2, 2)))))
        .containsExactly("E too-few-slots", "E too-few-senders");
  }

  @Test
  void should_know_the_keys_and_defaults_of_debezium() {
    ConfigDef connector = new PostgresConnector().config();
    ConfigDef router = new EventRouter<>().config();

    assertThat(KeyRules.DEBEZIUM_KEYS).as("debezium-connector.keys").isEqualTo(connector.names());
    assertThat(
            Stream.concat(RouterRules.DEFAULTS.keySet().stream(), RouterRules.OTHER_KEYS.stream()))
        .containsExactlyInAnyOrderElementsOf(router.names());
    Setup.DEBEZIUM_DEFAULTS.forEach((key, value) ->
        assertThat(String.valueOf(connector.defaultValues().get(key)))
            .isIn(value, "[" + value + "]"));
    RouterRules.DEFAULTS.forEach(
        (key, value) -> assertThat(router.defaultValues().get(key)).hasToString(value));
  }

  private static Map<String, String> edited(String base, String edits) throws IOException {
    boolean plain = base.equals("plain");
    Map<String, String> config = new LinkedHashMap<>();
    if (!plain) {
      config.putAll(
          ConnectorFile.parse(
                  Files.readString(ROOT.resolve("connector-configs/outbox-" + base + ".json")))
              .config());
    }
    String expanded =
        (plain ? PLAIN + " & " + edits : edits)
            .replace("R.", "transforms.outbox.")
            .replace("G.", "transforms.guard.")
            .replace("P.", "producer.override.")
            .replace("T.", "org.apache.kafka.connect.transforms.");
    for (String edit : expanded.split(" & ", -1)) {
      if (edit.startsWith("-")) {
        assertThat(config.remove(edit.substring(1))).as(edit).isNotNull();
      } else {
        config.put(edit.substring(0, edit.indexOf('=')), edit.substring(edit.indexOf('=') + 1));
      }
    }
    return config;
  }

  private static String json(Map<String, String> config) {
    return new ObjectMapper().valueToTree(config).toString();
  }

  private static List<String> names(List<Finding> findings) {
    return findings.stream()
        .map(finding -> (finding.severity() == Severity.REFUSED ? "E " : "W ") + finding.rule())
        .toList();
  }
}
