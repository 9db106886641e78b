package org.outboxconnect.monitor.internal.alert;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.time.Instant;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.monitor.internal.alert.AlertMessage.Reason;
import org.outboxconnect.monitor.internal.config.WebhookConfig.Format;

class SlackTextPropertyTest {

  /** In Slack {@code <!channel>} calls everybody. */
  @Property
  void should_carry_any_text_to_slack_and_call_nobody(@ForAll String cause) throws IOException {
    Finding finding =
        Polls.finding(Polls.subject("outbox"), "lagging", Severity.WARNING, cause + "<!channel>");
    AlertMessage message = new AlertMessage(Reason.NEW, finding, Instant.EPOCH, Instant.EPOCH);
    String text = textOf(AlertBody.of(message, Format.SLACK, Instant.EPOCH, null));

    assertThat(text).doesNotContain("<", ">").contains("&lt;!channel&gt;");
    assertThat(text.substring(text.indexOf('\n') + 1))
        .startsWith(SlackText.escape(cause) + "&lt;!channel&gt;");
  }

  @Example
  void should_not_start_a_line_where_a_name_or_an_error_has_a_line_break() {
    assertThat(SlackText.escape("a\r\n[RESOLVED] b\u2028c\rd")).isEqualTo("a [RESOLVED] b c d");
  }

  private static String textOf(String body) throws IOException {
    try (JsonParser parser = new JsonFactory().createParser(body)) {
      assertThat(parser.nextToken()).isEqualTo(JsonToken.START_OBJECT);
      assertThat(parser.nextFieldName()).isEqualTo("text");
      String text = parser.nextTextValue();
      assertThat(parser.nextToken()).isEqualTo(JsonToken.END_OBJECT);
      assertThat(parser.nextToken()).isNull();
      return text;
    }
  }
}
