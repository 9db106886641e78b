package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The commands in the documentation, as readers copy them. */
public final class ReadmeCommands {

  private static final String OUTBOXCTL =
      "outboxctl() { '%s/bin/java' -XX:TieredStopAtLevel=1 -jar operations/target/outboxctl.jar \"$@\"; }\n"
          .formatted(System.getProperty("java.home"));

  private ReadmeCommands() {}

  /**
   * Runs the packaged outboxctl as the superuser, confirms its plan, and requires it to succeed.
   */
  public static void outboxctl(CdcPipeline pipeline, String arguments) throws Exception {
    run(pipeline, "outboxctl %s --yes".formatted(arguments));
  }

  /** Runs a command at the root of the repository, for the database of the shop. */
  public static void run(CdcPipeline pipeline, String command) throws Exception {
    PostgresServer server = pipeline.stack().postgres();
    Path output = Files.createTempFile("psql", ".out");
    try {
      ProcessBuilder builder =
          new ProcessBuilder("bash", "-c", OUTBOXCTL + command)
              .directory(CdcPipeline.root().toFile())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile());
      builder
          .environment()
          .putAll(
              Map.of(
                  "PGHOST", server.host(),
                  "PGPORT", Integer.toString(server.port()),
                  "PGDATABASE", CdcPipeline.DATABASE,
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
