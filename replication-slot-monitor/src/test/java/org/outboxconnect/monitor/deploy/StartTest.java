package org.outboxconnect.monitor.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** How the systemd unit starts the monitor. */
class StartTest {

  private static final Pattern START =
      Pattern.compile("(?m)^ExecStart(?:Pre)?=\\S*/bin/replication-slot-monitor( .*)");

  private final String unit =
      Yaml.text(Yaml.ROOT.resolve("deploy/systemd/replication-slot-monitor.service"));

  @Test
  void should_check_the_settings_that_it_starts_with() {
    String settings = starts(unit).get(1).group(1);

    assertThat(starts(unit).get(0).group(1)).isEqualTo(settings + " --check-config");
  }

  @Test
  void should_own_the_history_folder_of_the_example() {
    String example = Yaml.text(Yaml.ROOT.resolve("replication-slot-monitor/example.yaml"));

    assertThat(unit).contains("\nStateDirectory=outbox-monitor\n");
    assertThat(example).contains("\nhistory-directory: /var/lib/outbox-monitor\n");
  }

  private static List<MatchResult> starts(String text) {
    return START.matcher(text).results().toList();
  }
}
