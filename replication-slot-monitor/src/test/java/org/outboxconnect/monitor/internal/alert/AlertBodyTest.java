package org.outboxconnect.monitor.internal.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.monitor.internal.alert.AlertMessage.Reason;
import org.outboxconnect.monitor.internal.config.WebhookConfig.Format;

class AlertBodyTest {

  private static final Instant SINCE = Instant.parse("2026-11-30T00:00:00.123Z");
  private static final Instant SENT = Instant.parse("2026-11-30T00:10:00Z");

  @Test
  void should_hold_all_that_is_known_when_the_format_is_json() {
    assertThat(
            AlertBody.of(
                message(Reason.NEW, finding()),
                Format.JSON,
                SENT,
                URI.create("https://ops.example.com/monitor")))
        .startsWith(
            "{\"status\":\"firing\",\"reason\":\"new\",\"alert\":\"slot_lost\",\"finding\":\"slot_lost\",\"severity\":\"critical\","
                + "\"server\":\"main\",\"subject\":\"slot outbox of server main\","
                + "\"runbook\":\"https://ops.example.com/monitor/docs/runbooks/OutboxSlotLost.md\",\"cause\":\"Because of <tests> & more\","
                + "\"actions\":[\"First\",\"Second\",\"Third\"],\"since\":\"2026-11-30T00:00:00.123Z\","
                + "\"at\":\"2026-11-30T00:05:00Z\",\"sent_at\":\"2026-11-30T00:10:00Z\",\"slot\":{")
        .contains("\"slot\":\"outbox\"", "\"verdict\":\"slot_lost\"")
        .endsWith("}}");
  }

  @Test
  void should_have_no_slot_when_the_server_is_meant() {
    Finding unreachable =
        Polls.finding(Subject.of("main"), "server_unreachable", Severity.CRITICAL, "");

    assertThat(
            AlertBody.of(
                message(Reason.RESOLVED, unreachable),
                Format.JSON,
                SENT,
                URI.create("https://ops.example.com/monitor")))
        .contains("\"status\":\"resolved\"", "\"alert\":\"server_unreachable\"")
        .doesNotContain("\"slot\"");
  }

  @Test
  void should_say_in_text_what_is_wrong_and_what_to_do() {
    assertThat(SlackText.of(message(Reason.NEW, finding()), "http://monitor/runbook"))
        .isEqualTo(
            """
            [CRITICAL] slot outbox of server main: slot_lost
            Because of &lt;tests&gt; &amp; more
            • First
            • Second
            • Third
            Runbook: http://monitor/runbook\
            """);
  }

  private static AlertMessage message(Reason reason, Finding finding) {
    return new AlertMessage(reason, finding, SINCE, Instant.parse("2026-11-30T00:05:00Z"));
  }

  private static Finding finding() {
    return new Polls("main", 1)
        .succeed(Polls.slot(Verdict.SLOT_LOST, Severity.CRITICAL))
        .status()
        .findings()
        .get(0);
  }
}
