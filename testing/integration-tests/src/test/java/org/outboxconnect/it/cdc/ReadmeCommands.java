package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The commands in the documentation, as readers copy them. */
public final class ReadmeCommands {

  private static final Pattern COMMAND =
      Pattern.compile("^((?:PGOPTIONS|psql|until psql|lsn=).*)$", Pattern.MULTILINE);

  private static final Pattern SHELL_BLOCK = Pattern.compile("(?ms)^```shell\n(.*?)^```$");
  private static final String DOCUMENTED_WORKER = "http://localhost:8083";

  private ReadmeCommands() {}

  /** Those of a chapter, in their order. */
  public static List<String> of(String heading) throws IOException {
    String text = Files.readString(CdcRoad.root().resolve("schema/README.md"));
    String chapter = text.substring(text.indexOf("\n" + heading + "\n") + 1);
    int end = chapter.indexOf("\n##");
    return COMMAND.matcher(chapter.substring(0, end)).results().map(line -> line.group(1)).toList();
  }

  /** Runs the procedure of docs/operations/slot-recovery.md against the stack's worker. */
  public static void recoverSlot(CdcRoad road, boolean keepRows) throws Exception {
    String page = Files.readString(CdcRoad.root().resolve("docs/operations/slot-recovery.md"));
    String procedure = SHELL_BLOCK.matcher(page).results().findFirst().orElseThrow().group(1);
    assertThat(procedure).contains(DOCUMENTED_WORKER);
    run(
        road,
        "export PGOPTIONS='-c outbox.keep_rows=%s'\n".formatted(keepRows)
            + procedure.replace(DOCUMENTED_WORKER, road.stack().connect().worker(0).restUrl()));
  }

  /** Runs a command at the root of the repository, for the database of the shop. */
  public static void run(CdcRoad road, String command) throws Exception {
    PostgresServer server = road.stack().postgres();
    Path output = Files.createTempFile("psql", ".out");
    try {
      ProcessBuilder builder =
          new ProcessBuilder("bash", "-c", command)
              .directory(CdcRoad.root().toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile());
      builder
          .environment()
          .putAll(
              Map.of(
                  "PGHOST", server.host(),
                  "PGPORT", Integer.toString(server.port()),
                  "PGDATABASE", CdcRoad.DATABASE,
                  "PGUSER", server.user(),
                  "PGPASSWORD", server.password(),
                  "PSQLRC", "none"));
      Process process = builder.start();
      boolean ended = process.waitFor(90, TimeUnit.SECONDS);
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      String printed = Files.readString(output, StandardCharsets.UTF_8);
      assertThat(ended).as(command + "\n" + printed).isTrue();
      assertThat(process.exitValue()).as(command + "\n" + printed).isZero();
    } finally {
      Files.delete(output);
    }
  }
}
