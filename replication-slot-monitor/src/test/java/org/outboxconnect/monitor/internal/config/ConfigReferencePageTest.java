package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the committed configuration reference with the code, or regenerates it. */
class ConfigReferencePageTest {

  private static final Path PAGE =
      Path.of(
          System.getProperty("outbox.root", ".."), "docs/reference/replication-slot-monitor.md");
  private static final String COMMAND =
      "mvn test -pl replication-slot-monitor -am -Dtest=ConfigReferencePageTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false -Doutbox.regenerate=true";
  private static final String INTRODUCTION =
      """
      # Replication slot monitor configuration

      <!-- Generated from the code by ConfigReferencePageTest: change it there. -->

      One database needs no configuration file. These options work with
      [`run`, `check` and `watch`](replication-slot-monitor-api.md):

      ```sh
      replication-slot-monitor check --url postgres://monitor@db.example.com/orders \\
        --connect http://connect.example.com:8083 --connector outbox
      ```

      `--connect` is optional. Without `--connector`, the monitor uses the connectors whose host, port and database
      equal the URL's. The presets use `${env:...}` placeholders for these, so name their connectors.
      [The one-table setup](../operations/monitoring.md#in-the-one-table-setup) is an exception.

      ## Database URLs

      `--url` and `servers[].url` accept `postgres://`, `postgresql://` and `jdbc:postgresql:` URLs, including several
      hosts and bracketed IPv6 addresses. Percent-encode `@ / ? & %` in names and passwords.

      | To set | URL parameter | Variable, if the URL omits it |
      |---|---|---|
      | Address | `host`, `hostaddr`, `port`, `dbname` | `PGHOST`, `PGHOSTADDR`, `PGPORT`, `PGDATABASE` |
      | Login | `user`, `password`, `passfile` | `PGUSER`, `PGPASSWORD`, `PGPASSFILE` |
      | TLS | `sslmode`, `sslrootcert`, `sslcert`, `sslkey`, `sslnegotiation` | `PGSSLMODE`, `PGSSLROOTCERT`, `PGSSLCERT`, `PGSSLKEY`, `PGSSLNEGOTIATION` |
      | Authentication | `channel_binding`, `require_auth`, `gssencmode`, `krbsrvname` | `PGCHANNELBINDING`, `PGREQUIREAUTH`, `PGGSSENCMODE`, `PGKRBSRVNAME` |
      | Host selection | `target_session_attrs`, `load_balance_hosts` | `PGTARGETSESSIONATTRS`, `PGLOADBALANCEHOSTS` |

      - If no server is configured, the `PG*` variables alone select the database. The default host is `localhost`.
      - Without a password, the monitor reads `~/.pgpass` at each connection, and otherwise logs in without one. Other
        users of the machine can see a password on the command line.
      - A JDBC URL uses pgjdbc's parameter names, and takes no address from the environment. If `user` and a password key
        are also set, it ignores all `PG*` variables.
      - The monitor sets its own application name, timeouts and `options`. It ignores them in a `postgres://` URL and
        rejects them in a JDBC URL.
      - Unix sockets, service files, encrypted client keys and certificate revocation lists are not supported.

      ## File and environment

      Settings come from a YAML file (`--config FILE`) and from environment variables, which override the file.
      [The example](../../replication-slot-monitor/example.yaml) shows every key. `N` in a variable name is a list index,
      starting at 0. Unknown keys and unknown `OUTBOX_MONITOR_` variables are errors. `--url` cannot be combined with
      `servers` in the file, nor `--connect` with `connect-clusters`.

      The file may have 1 MiB, 20 levels and 10,000 keys and values, but no anchors or tags. Its encoding is UTF-8, or UTF-16 with a byte order mark.
      `--check-config` reports all problems, including unreadable secret files and an unwritable history directory.

      A duration is a number with `ms`, `s`, `m`, `h` or `d`, several of them as in `1h30m`, or ISO 8601. A size is in bytes, or a number with `kB`, `MB`,
      `GB` or `TB` (powers of ten), or `KiB`, `MiB`, `GiB` or `TiB` (powers of two).
      """;

  @Test
  void should_equal_the_committed_page() throws java.io.IOException {
    StringBuilder page = new StringBuilder(INTRODUCTION + "\n## Top-level keys\n" + table(""));
    for (Input.Key group : ConfigLoader.catalog()) {
      if (group.variable().isEmpty()) {
        String path = group.path() + (group.expected().contains("list") ? "[0]" : "");
        page.append(
            "\n## `%s`\n\n%s\n%s"
                .formatted(path.replace("[0]", "[]"), group.description(), table(path + ".")));
      }
    }
    if (Boolean.getBoolean("outbox.regenerate")) {
      Files.writeString(PAGE, page);
    }

    assertThat(PAGE).as("regenerate with: %s", COMMAND).content().isEqualTo(page.toString());
  }

  private static String table(String prefix) {
    return "\n| Key | Variable | Value | Default | Description |\n|---|---|---|---|---|\n"
        + ConfigLoader.catalog().stream()
            .filter(key -> key.path().matches(Pattern.quote(prefix) + "[\\w-]+"))
            .map(key -> row(key.path().substring(prefix.length()), key))
            .collect(Collectors.joining());
  }

  private static String row(String name, Input.Key key) {
    if (key.variable().isEmpty()) {
      return "| `%s` | | %s | | See below. |\n".formatted(name, key.expected());
    }
    String variable = key.variable().replace("_0", "_N");
    return "| `%s` | `%s` | %s | %s | %s |\n"
        .formatted(name, variable, key.expected(), key.fallback(), key.description());
  }
}
