package org.outboxconnect.connect.internal.delivery.restart;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.History.Note;
import org.outboxconnect.connect.internal.delivery.policy.History.Origin;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;

class HistoryTextTest {

  private static final long NOW = 1_800_000_000_000L;

  private static History read(String text) {
    return HistoryText.read(RestartRequest.parse(text), NOW);
  }

  @Test
  void should_pass_on_everything() {
    Map<String, Note> notes = new HashMap<>();
    for (Fault fault : Fault.values()) {
      notes.put("suspect-1-2.of_" + fault, new Note(fault, NOW - fault.name().length(), 2));
    }
    History history =
        new History(
            Origin.METRICS,
            Map.of("t", 4_096L),
            notes,
            new Suspects(Map.of("1f", "all")),
            List.of("2e", "3d"),
            3);

    assertThat(read(HistoryText.write(history, NOW).text())).isEqualTo(history);
  }

  @Test
  void should_keep_the_newest_notes_that_fit_a_notification() {
    Map<String, Note> notes = new HashMap<>();
    Map<String, Long> windows = new HashMap<>();
    for (int n = 0; n < 200; n++) {
      notes.put("t".repeat(240) + n, new Note(Fault.UNWRITABLE, NOW + n, 0));
      windows.put("t".repeat(240) + n, 1_024L);
    }

    String text =
        HistoryText.write(
                new History(Origin.FAULT, windows, notes, Suspects.NONE, List.of(), 0), NOW)
            .text();

    assertThat(text).hasSizeLessThan(8_000);
    assertThat(read(text).topics()).containsKey("t".repeat(240) + 199);
  }

  @Test
  void should_start_without_a_history_if_a_worker_still_holds_an_older_form() {
    assertThat(read("STALLED " + NOW + " orders t=4096,;")).isSameAs(History.NONE);
  }

  @Test
  void should_ignore_a_request_that_a_config_provider_would_resolve() {
    assertThat(read("NEW_PRODUCER 1 ${env:NAME} ;")).isSameAs(History.NONE);
  }
}
