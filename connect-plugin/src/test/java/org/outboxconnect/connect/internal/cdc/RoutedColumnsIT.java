package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** EventRouter must not send a column whose value depends on where the relay has read the row. */
@Tag("extended")
class RoutedColumnsIT {

  private static final String PLACEMENT = "transforms.outbox.table.fields.additional.placement";

  @AutoClose private final CdcDatabase database;

  RoutedColumnsIT() throws Exception {
    database = new CdcDatabase();
    database.run(
        "CREATE DOMAIN code AS text",
        "ALTER TABLE outbox ADD day date DEFAULT '2026-01-02', ADD amount numeric(8, 2) DEFAULT 12.5, ADD tenant code DEFAULT 'a'",
        "ALTER PUBLICATION outbox SET TABLE outbox, outbox_heartbeat");
  }

  @ParameterizedTest
  @ValueSource(strings = {"day", "amount"})
  void should_refuse_the_column_at_validation(String column) {
    assertThat(errorsOf("tenant:header," + column + ":header:own"))
        .singleElement()
        .asString()
        .contains("[" + column + "]", "[public.outbox]", "[Hint: ");
    assertThat(errorsOf("tenant:header")).isEmpty();
  }

  @Test
  void should_send_no_row_from_the_table_until_the_column_is_text() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 1);
    database.install();
    Map<String, String> settings = database.settings(PLACEMENT, "day:header");

    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      assertThatThrownBy(() -> task.await(1)).hasMessageContainingAll("[day]", PLACEMENT);
      assertThat(task.events).isEmpty();
    }

    database.run("ALTER TABLE outbox ALTER day DROP DEFAULT, ALTER day TYPE text");
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      assertThat(task.await(1)).containsExactly(1);
    }
  }

  private List<String> errorsOf(String placement) {
    return CdcValidation.validate(database.settings(PLACEMENT, placement)).configValues().stream()
        .filter(value -> value.name().equals(PLACEMENT))
        .flatMap(value -> value.errorMessages().stream())
        .toList();
  }
}
