package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.schema.internal.SchemaPart;

/** Edits a copy of the sources, as CONTRIBUTING.md describes. */
@Tag("extended")
class MigrationWriterIT {

  @Test
  void should_bring_an_installation_with_roles_to_the_edited_sources(@TempDir Path root)
      throws Exception {
    SchemaSources sources = copyTo(root);
    edit(sources.file("outbox_template_array_form"), "does not accept topic", "rejects topic");
    edit(root.resolve("schema/admin/1_roles.sql"), "outbox_beat,", "outbox_beat, outbox_added,");
    Files.writeString(
        root.resolve("schema/src/cdc/outbox_added.sql"),
        """
        \uFEFFCREATE FUNCTION outbox_added() RETURNS uuid LANGUAGE sql AS $$
        SELECT outbox_home.outbox_uuidv7()$$;
        COMMENT ON FUNCTION outbox_added() IS 'Private.';
        """
            .replace("\n", "\r\n"));
    try (TestDatabase installed = MigrationChain.emptyDatabase();
        TestDatabase wanted = MigrationChain.emptyDatabase()) {
      SchemaScripts.OUTBOX.apply(installed.admin());
      SchemaScripts.ROLES.apply(installed.admin());

      new MigrationWriter(sources, "example").write();

      wanted.run(
          sources.installation(), SchemaSources.read(root.resolve("schema/admin/1_roles.sql")));
      assertThat(Catalog.of(installed).differences(Catalog.of(wanted)))
          .anyMatch(fact -> fact.contains("rejects topic"));
      String migration =
          SchemaSources.read(MigrationChain.files(sources).get(SchemaPart.OUTBOX.latest()));
      assertThatThrownBy(() ->
              installed.run("SET search_path = public, " + MigrationChain.SCHEMA + ";" + migration))
          .hasMessageContaining("public.outbox_installed_version() does not exist");
      installed.run(migration);
      assertThat(Catalog.of(installed).differences(Catalog.of(wanted))).isEmpty();
      assertThatThrownBy(() -> installed.run(migration)).hasMessageContaining("needs version");
    }
  }

  private static SchemaSources copyTo(Path root) throws Exception {
    try (Stream<Path> files = Files.walk(Readme.ROOT.resolve("schema"))) {
      for (Path file : files.toList()) {
        Files.copy(file, root.resolve(Readme.ROOT.relativize(file)));
      }
    }
    SchemaSources sources = new SchemaSources(root, SchemaPart.OUTBOX);
    Files.createDirectories(MigrationChain.historyFile(sources).getParent());
    return sources;
  }

  private static void edit(Path file, String from, String to) throws Exception {
    Files.writeString(file, Files.readString(file).replace(from, to));
  }
}
