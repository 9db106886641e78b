package org.outboxconnect.diagnosis.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;

/** Answers as a worker of Connect 4.4 gives them. */
class AnswersTest {

  @Test
  void should_read_a_status_and_leave_the_trace_out() {
    Answer status =
        json(
            """
            {"name":"outbox","connector":{"state":"RUNNING","worker_id":"a:8083","version":"1"},
             "tasks":[{"id":0,"state":"FAILED","worker_id":"b:8083","trace":"secret\\n\\tat"},
                      {"id":1,"state":"RUNNING","worker_id":"a:8083"}],"type":"source"}
            """);
    Connector connector = Connector.of("outbox", Answer.EMPTY, status);
    assertThat(connector.ownState()).isEqualTo("RUNNING");
    assertThat(connector.state()).isEqualTo("FAILED");
    assertThat(connector.worker()).isEqualTo("a:8083");
    assertThat(connector.tasks())
        .containsExactly(new Task(0, "FAILED", "b:8083"), new Task(1, "RUNNING", "a:8083"));
    assertThat(status.toString()).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "OutboxCdcSource, RUNNING, UNASSIGNED, RUNNING, RUNNING",
    "OutboxCdcSource, UNASSIGNED, UNASSIGNED, RUNNING, RUNNING",
    "OutboxCdcSource, RUNNING, UNASSIGNED, UNASSIGNED, UNASSIGNED",
    "OutboxCdcSource, RUNNING, FAILED, RUNNING, FAILED",
    "OutboxCdcSource, PAUSED, PAUSED, RUNNING, PAUSED",
    "PollingOutboxSource, RUNNING, UNASSIGNED, RUNNING, UNASSIGNED"
  })
  void should_need_only_one_running_task_under_cdc(
      String type, String own, String first, String second, String state) {
    Answer config = json("{\"connector.class\":\"%s\"}".formatted(type));
    Answer status =
        json(
            """
            {"connector":{"state":"%s"},"tasks":[{"id":0,"state":"%s"},{"id":1,"state":"%s"}]}
            """
                .formatted(own, first, second));

    assertThat(Connector.of("outbox", config, status).state()).isEqualTo(state);
  }

  @Test
  void should_take_the_commit_and_else_the_last_change_of_the_connectors_own_partition() {
    String two =
        """
        {"offsets":[
          {"partition":{"server":"old"},"offset":{"lsn_commit":1,"lsn_proc":2}},
          {"partition":{"server":"outbox"},
           "offset":{"lsn_proc":98765432104,"messageType":"INSERT","lsn_commit":98765432100,
                     "lsn":98765432101,"txId":7,"ts_usec":1}}]}
        """;
    assertThat(committed(two, "outbox")).contains(new Lsn(98_765_432_100L));
    assertThat(committed(two, "third")).isEmpty();
    assertThat(committed(two, null)).isEmpty();
    String one =
        """
        {"offsets":[{"partition":{"server":"outbox"},"offset":{"lsn_commit":null,"lsn_proc":42}}]}
        """;
    assertThat(committed(one, null)).contains(new Lsn(42));
    assertThat(committed("{\"offsets\":[]}", "outbox")).isEmpty();
  }

  @Test
  void should_keep_no_setting_but_those_it_needs() {
    Connector settings =
        settings(
            """
            {"name":"outbox","slot.name":"outbox","topic.prefix":"outbox",
             "database.password":"geheim"}
            """);
    assertThat(settings.config().toString()).doesNotContain("geheim");
    assertThat(settings.knownSlot()).isEqualTo("outbox");
  }

  @Test
  void should_compare_with_offsets_only_when_the_connector_confirms_by_them() {
    assertThat(settings("{}").confirmsByOffsets()).isTrue();
    assertThat(settings("{\"lsn.flush.mode\":\"connector\"}").confirmsByOffsets()).isTrue();
    for (String mode : List.of("connector_and_driver", "manual", "something_new")) {
      assertThat(settings("{\"lsn.flush.mode\":\"%s\"}".formatted(mode)).confirmsByOffsets())
          .isFalse();
    }
    assertThat(settings("{\"flush.lsn.source\":\"false\"}").confirmsByOffsets()).isFalse();
  }

  @Test
  void should_know_the_same_slot_by_its_name_and_server() {
    String text =
        """
        {"connector.class":"P","slot.name":"%s","database.hostname":"%s","database.port":"5432"}
        """;
    Connector ours = settings(text.formatted("outbox", "${env:DB}"));
    assertThat(ours.hasSameSlotAs(settings(text.formatted("outbox", "${env:DB}")))).isTrue();
    assertThat(ours.hasSameSlotAs(settings(text.formatted("outbox", "other")))).isFalse();
    assertThat(ours.hasSameSlotAs(settings(text.formatted("orders", "${env:DB}")))).isFalse();
    assertThat(settings("{}").hasSameSlotAs(settings("{}"))).isFalse();
  }

  @Test
  void should_apply_the_defaults_of_the_cdc_source() {
    Connector ours =
        settings(
            """
            {"connector.class":"org.outboxconnect.connect.OutboxCdcSource","flush.lsn.source":"false"}
            """);
    String debezium = "{\"connector.class\":\"PostgresConnector\",\"slot.name\":\"%s\"}";

    assertThat(ours.confirmsByOffsets()).isTrue();
    assertThat(ours.hasSameSlotAs(settings(debezium.formatted("outbox")))).isTrue();
    assertThat(ours.hasSameSlotAs(settings(debezium.formatted("orders")))).isFalse();
    assertThat(ours.hasSameSlotAs(settings("{}"))).isFalse();
  }

  @Test
  void should_know_no_position_while_only_rows_from_the_table_were_sent() {
    String offsets =
        """
        {"offsets":[{"partition":{"server":"outbox"},"offset":{"lsn_commit":0,"outbox_session":""}}]}
        """;
    assertThat(committed(offsets, "outbox")).isEmpty();
  }

  @Test
  void should_derive_the_slot_and_keep_filters_only_for_debezium() {
    String text = "{\"connector.class\":\"%s\",\"table.include.list\":\"a.b\"}";
    Connector debezium =
        settings(text.formatted("io.debezium.connector.postgresql.PostgresConnector"));

    assertThat(debezium.knownSlot()).isEqualTo("debezium");
    assertThat(Capture.of(debezium.model()))
        .isEqualTo(new Capture(Map.of("table.include.list", "a.b"), false));
    assertThat(Capture.of(settings(text.formatted("OutboxCdcSource")).model())).isNull();
    assertThat(settings(text.formatted("PollingOutboxSource")).knownSlot()).isNull();
    assertThat(settings("{\"slot.name\":\"${env:SLOT}\"}").knownSlot()).isNull();
  }

  @Test
  void should_keep_every_setting_and_the_trace_for_a_command() throws IOException {
    String listing =
        """
        {"b":{},"a":{"info":{"config":{"database.password":"geheim"}},
         "status":{"tasks":[{"id":0,"state":"FAILED","trace":"whole"}]}}}
        """;
    Connector first =
        Connector.listed(Answer.complete(new JsonFactory().createParser(listing))).get(0);

    assertThat(first.config()).isEqualTo(Map.of("database.password", "geheim"));
    assertThat(first.traces()).isEqualTo("whole");
    assertThat(first).hasToString("a");
  }

  @Test
  void should_bound_the_tree() {
    assertThat(parse("{\"a\":[" + "{\"id\":1},".repeat(100_000) + "1]}").value()).isEmpty();
    assertThat(json("{\"a\":[" + "[],".repeat(100_000) + "1]}")).isEqualTo(Answer.EMPTY);
    assertThat(parse("{\"a\":" + "[".repeat(100_000)).value()).isEmpty();
  }

  @Property
  void should_never_throw_on_garbage(@ForAll String garbage) {
    assertThat(parse("{\"tasks\":[" + garbage).value()).isEmpty();
  }

  private static Optional<Lsn> committed(String offsets, String prefix) {
    String text = prefix == null ? "{}" : "{\"topic.prefix\":\"%s\"}".formatted(prefix);
    return Connector.committed(settings(text).storedOffset(json(offsets)));
  }

  private static Connector settings(String text) {
    return Connector.of("outbox", json(text), Answer.EMPTY);
  }

  private static Answer json(String text) {
    return parse(text).value().orElseThrow();
  }

  private static Reading<Answer> parse(String text) {
    return Answer.parse(text.getBytes(StandardCharsets.UTF_8));
  }
}
