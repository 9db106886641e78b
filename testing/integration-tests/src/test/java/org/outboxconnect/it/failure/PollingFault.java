package org.outboxconnect.it.failure;

import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** What can happen to the polling relay only. */
enum PollingFault implements Fault {
  TASKS_CHANGED("Number of polling tasks changed") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      ConnectRest rest = scenario.pipeline().rest();
      ConnectorFile before =
          ConnectorFile.of(CdcPipeline.CONNECTOR, rest.config(CdcPipeline.CONNECTOR));
      for (int tasks : List.of(1, 3, 5, 1)) {
        rest.put(before.with("tasks.max", Integer.toString(tasks)));
        Wait.require(
            "%d tasks".formatted(tasks),
            CdcPipeline.GENEROUS,
            () -> scenario.pipeline().texts(SESSIONS).size() == tasks);
        scenario.awaitCommits(MEANWHILE);
      }
      rest.put(before);
      scenario.awaitArrival();
      return "1, 3, 5 and 1 sessions were open in turn";
    }
  },

  SESSIONS_ENDED("Sessions of the polling relay ended 20 times") {
    @Override
    public String strike(Scenario scenario) throws Exception {
      int ended = 0;
      for (int i = 0; i < 20; i++) {
        Wait.require(
            "a session",
            CdcPipeline.GENEROUS,
            () -> !scenario.pipeline().texts(SESSIONS).isEmpty());
        ended += scenario.pipeline().texts(END).size();
        scenario.awaitCommits(MEANWHILE / 10);
      }
      scenario.awaitArrival();
      return "%d sessions, and the locks with them, were taken away".formatted(ended);
    }
  };

  private static final String SESSIONS =
      "SELECT pid FROM pg_stat_activity WHERE application_name = 'outbox-polling'";
  private static final String END =
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'outbox-polling'";
  private static final int MEANWHILE = 500;

  private final String title;

  PollingFault(String title) {
    this.title = title;
  }

  @Override
  public String title() {
    return title;
  }
}
