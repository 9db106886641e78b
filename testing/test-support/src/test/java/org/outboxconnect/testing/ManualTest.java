package org.outboxconnect.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.Manual.Block;

class ManualTest {

  private static final String PAGE =
      """
      <!-- command: install -->
      ```bash
      first
      ```

      ```bash
      unmarked
      ```

      ## Another heading

      <!-- command: check, install -->
      ```sql
      second
      ```

      <!-- command: install-keys -->
      | Key |
      |---|

      Text
      """;

  @Test
  void should_select_only_the_marked_blocks_when_a_page_has_others() {
    assertThat(Manual.blocks(PAGE, "install"))
        .containsExactly(new Block("bash", "first\n"), new Block("sql", "second\n"));
  }

  @Test
  void should_select_the_rows_when_a_table_is_marked() {
    assertThat(Manual.blocks(PAGE, "install-keys"))
        .containsExactly(new Block("table", "| Key |\n|---|\n"));
  }

  @Test
  void should_fail_when_no_block_has_the_marker() {
    assertThatThrownBy(() -> Manual.blocks(PAGE, "gone")).hasMessageContaining("[gone]");
  }
}
