package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JdbcUrlTest {

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "//monitor:S3cr3t@db.example.com/orders",
        "//S3cr3t@db.example.com/orders",
        "//monitor:S3cr3t%40db.example.com/orders",
        "//monitor:S3c?r3t@db.example.com/orders",
        "//monitor:S3cr3t/x@db.example.com/orders",
        "//db:99999/x?sslpassword=S3cr3t",
        "//db/x?sslpassword=S3cr3t",
        "//db/x?SSLPassword=S3cr3t",
        "//db/x?password=S3cr3t",
        "//db/x?sslmode=require&password=S3cr3t",
        "//db/x?user=S3cr3t",
        "//db/x?socketFactoryArg=S3cr3t",
        "//db/x?sslfactoryarg=S3cr3t",
        "//db/x?pasword=S3cr3t",
        "//db/x?sslmode=require&S3cr3t",
        "//db/x?service=S3cr3t",
        "//db/x?options",
        "//db/x?socketFactory=a.B&clientSecret=S3cr3t",
        "//db/x?socketFactory=a.B&sslMode=S3cr3t",
        "//db:99999/S3cr3t",
        "//db:port/S3cr3t",
        "//db/x?sslmode=%S3cr3t"
      })
  void should_refuse_a_url_and_never_repeat_what_may_be_secret(String rest) {
    List<String> logged = new ArrayList<>();
    Handler log = collector(logged);
    Logger driver = Logger.getLogger("org.postgresql");
    driver.addHandler(log);
    try {
      assertThat(Yaml.problems(folder, server(rest)))
          .isNotEmpty()
          .allSatisfy(problem -> assertThat(problem.path()).isEqualTo("servers[0].url"))
          .allSatisfy(
              problem -> assertThat(problem.toString()).doesNotContain("S3c", "r3t", "db/x"));
    } finally {
      driver.removeHandler(log);
    }
    assertThat(logged).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"ssslmode, sslmode", "sslMode, sslmode", "sslrootcrt, sslrootcert"})
  void should_refuse_a_parameter_that_the_driver_would_pass_over(String name, String meant) {
    assertThat(Yaml.problems(folder, server("//db/x?%s=verify-full".formatted(name))))
        .singleElement()
        .returns("the unknown parameter [%s]".formatted(name), ConfigProblem::found)
        .returns("did you mean %s?".formatted(meant), ConfigProblem::hint);
  }

  @Test
  void should_take_what_the_driver_can_read() {
    for (String rest :
        List.of(
            "//db/x?sslmode=verify-full&sslrootcert=/etc/ca%20x.pem",
            "//[::1]:5433/x",
            "//one:5432,other:5433/x?targetServerType=primary",
            "//db/a%40b",
            "//db/x?authenticationPluginClassName=a.B&tokenFile=/t",
            "///x?socketFactory=a.B&socketFactoryArg=c&instance=d:e",
            "orders",
            "//db/x")) {
      assertThat(Yaml.load(folder, server(rest)).servers().get(0).access().url()).endsWith(rest);
    }
  }

  private static String server(String rest) {
    return Yaml.SERVER.replace(
        "jdbc:postgresql://db/orders", "\"jdbc:postgresql:%s\"".formatted(rest));
  }

  private static Handler collector(List<String> logged) {
    return new Handler() {
      @Override
      public void publish(LogRecord event) {
        logged.add(event.getMessage());
      }

      @Override
      public void flush() {
        // nothing is held back
      }

      @Override
      public void close() {
        // nothing is open
      }
    };
  }
}
