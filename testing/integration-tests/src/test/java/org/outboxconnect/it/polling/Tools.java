package org.outboxconnect.it.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlProduct;

/** Runs the packaged jars of outboxctl and the monitor. */
public final class Tools {

  public static final String OUTBOXCTL = "operations/target/outboxctl.jar";
  public static final String MONITOR =
      "replication-slot-monitor/target/replication-slot-monitor.jar";

  private static WorkFolder copies;

  private Tools() {}

  public static List<String> command(String jar, String arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-jar",
            CdcPipeline.root().resolve(jar).toString()));
    command.addAll(List.of(arguments.split(" ", -1)));
    return command;
  }

  /** Returns the output, after checking the exit code. */
  public static String run(int exitCode, String jar, String arguments)
      throws IOException, InterruptedException {
    return run(exitCode, jar, arguments, Map.of());
  }

  /** The same with further environment variables. */
  public static String run(
      int exitCode, String jar, String arguments, Map<String, String> variables)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command(jar, arguments)).redirectErrorStream(true);
    builder.environment().putAll(variables);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  /** The same with the product's driver in the folder lib beside a copy of the jar. */
  public static String run(int exitCode, String jar, String arguments, SqlProduct driver)
      throws IOException, InterruptedException {
    return run(exitCode, withDriver(jar, driver), arguments);
  }

  /** The path of such a copy. */
  public static synchronized String withDriver(String jar, SqlProduct driver) throws IOException {
    copies = copies == null ? WorkFolder.create() : copies;
    Path source = CdcPipeline.root().resolve(jar);
    Path copy = copies.folder(driver.name()).resolve(source.getFileName());
    if (!Files.exists(copy)) {
      Files.copy(source, copy);
      Files.copy(
          driver.driverJar(),
          Files.createDirectories(copy.resolveSibling("lib")).resolve("driver.jar"),
          StandardCopyOption.REPLACE_EXISTING);
    }
    return copy.toString();
  }
}
