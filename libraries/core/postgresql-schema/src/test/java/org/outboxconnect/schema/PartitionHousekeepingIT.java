package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The CDC relay and housekeeping on a partitioned outbox. */
@Tag("extended")
@PostgresVersions
class PartitionHousekeepingIT extends DatabasePerTest {

  private static final String KEPT = "Kept partition daily_p20250101: ";

  private DailyOutbox outbox;

  @BeforeEach
  void createOutbox() throws SQLException {
    outbox = DailyOutbox.create(database);
    outbox.makeDay("2025-01-01");
    database.run("SET outbox.table_name = 'daily'");
    SchemaScripts.ADMIN.apply(database.admin());
  }

  @ParameterizedTest(name = "the slot is lost: {0}")
  @ValueSource(booleans = {false, true})
  void should_drop_a_partition_once_the_relay_has_marked_its_rows(boolean isLost) throws Exception {
    CdcRelay.register(database.admin());
    outbox.insert("2025-01-01", false);
    Event.call(database.admin(), "daily_append", anEvent());
    List<Map<String, String>> rows = DecodedInserts.next(database.admin());
    assertThat(outbox.drop("{outbox}"))
        .singleElement()
        .asString()
        .startsWith(KEPT + "it holds rows that are not known to be published");

    if (isLost) {
      database.dropSlot();
      CdcRelay.deliverFromTable(database.admin(), "outbox", "daily");
    } else {
      CdcRelay.settle(database.admin(), "outbox", "public.daily", rows);
    }

    assertThat(outbox.drop("{outbox}")).containsExactly("Dropped partition daily_p20250101.");
    assertThat(database.texts("SELECT published_at IS NOT NULL FROM daily")).containsExactly("t");
  }
}
