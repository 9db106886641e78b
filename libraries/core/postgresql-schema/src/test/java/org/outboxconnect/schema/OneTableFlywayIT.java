package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The table of the one-table setup, as one of a user's own migrations. */
@Tag("extended")
class OneTableFlywayIT {

  @Test
  void should_publish_the_new_table_after_clean_and_migrate(@TempDir Path migrations)
      throws Exception {
    Path files = Readme.ROOT.resolve("schema/one-table");
    Files.writeString(
        migrations.resolve("V1__outbox.sql"),
        "SET outbox.service_role = pg_database_owner;\n"
            + Files.readString(files.resolve("outbox.sql")));
    try (TestDatabase database = TestDatabase.empty(19)) {
      Flyway flyway =
          Flyway.configure()
              .dataSource(database.dataSource())
              .locations("filesystem:" + migrations)
              .cleanDisabled(false)
              .load();
      flyway.migrate();
      database.run(Files.readString(files.resolve("repair.sql")));

      flyway.clean();
      assertThat(database.texts("SELECT pubname FROM pg_publication")).containsExactly("outbox");
      flyway.migrate();

      assertThat(database.texts("SELECT tablename FROM pg_publication_tables"))
          .containsExactly("outbox");
    }
  }
}
