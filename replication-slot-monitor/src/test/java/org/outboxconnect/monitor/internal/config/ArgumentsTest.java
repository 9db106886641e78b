package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;

/** Configuration from options and {@code PG*} variables, and what a file may omit. */
class ArgumentsTest {

  private static final String URL = "postgres://me:hunter2@db/orders";
  private static final String CLUSTER =
      "connect-clusters: [{urls: [http://c:1], connectors: [{name: a}]}]\n";

  @TempDir private Path folder;

  @Test
  void should_need_only_a_url() {
    Arguments options = new Arguments(URL, List.of("http://c:8083"), List.of());
    Map<String, String> environment = Map.of("OUTBOX_MONITOR_SERVERS_0_URL", "postgres://other");

    MonitorConfig config = ConfigLoader.load(null, environment, options, true);

    ServerConfig server = config.servers().get(0);
    assertThat(server.name()).isEqualTo("db/orders");
    assertThat(server.access().url()).isEqualTo("jdbc:postgresql://db:5432/orders");
    assertThat(server.access().password().get()).isEqualTo("hunter2");
    assertThat(config.connectClusters().get(0).name()).isEqualTo("c:8083");
    assertThat(config.connectClusters().get(0).discoverFor()).containsExactly(server);
    assertThat(config + " " + options).doesNotContain("hunter2");
  }

  @Test
  void should_need_only_pg_variables() {
    MonitorConfig config = ConfigLoader.load(null, Map.of("PGHOST", "db", "PGUSER", "me"));

    assertThat(config.servers()).extracting(ServerConfig::name).containsExactly("db/me");
  }

  @Test
  void should_ignore_pg_variables_when_a_jdbc_login_is_complete() {
    Map<String, String> environment = Map.of("PGSSLMODE", "disable", "PGUSER", "x", "PGPORT", "1");

    ServerAccess access =
        ConfigLoader.load(Yaml.file(folder, Yaml.SERVER), environment).servers().get(0).access();

    assertThat(access.url()).isEqualTo("jdbc:postgresql://db/orders");
    assertThat(access.user()).isEqualTo("monitor");
  }

  @Test
  void should_assign_a_connector_to_the_only_server_and_otherwise_ask() {
    String one = "servers:\n- url: %s\n".formatted(URL);

    ConnectClusterConfig cluster = Yaml.load(folder, CLUSTER + one).connectClusters().get(0);

    assertThat(cluster.connectors()).containsExactly(new Watched("a", "db/orders", null));
    assertThat(cluster.discoverFor()).isEmpty();
    assertThat(Yaml.problems(folder, CLUSTER + one + "- url: postgres://db/billing\n"))
        .extracting(ConfigProblem::path)
        .containsExactly("connect-clusters[0].connectors[0].server");
  }

  @Test
  void should_reject_options_that_conflict_with_the_file() {
    Path file = Yaml.file(folder, Yaml.SERVER + CLUSTER);
    Arguments options = new Arguments(URL, List.of("http://c:8083"), List.of());

    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(file, Map.of(), options, false));

    assertThat(refused.problems())
        .extracting(ConfigProblem::path)
        .containsExactly("servers", "connect-clusters");
  }
}
