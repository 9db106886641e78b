package org.outboxconnect.monitor.deploy;

import org.junit.jupiter.api.Tag;

@Tag("extended")
class RunbooksOn19IT extends RunbooksIT {

  RunbooksOn19IT() {
    super(19, "outbox_connect");
  }
}
