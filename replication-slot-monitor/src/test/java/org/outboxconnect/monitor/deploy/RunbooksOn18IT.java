package org.outboxconnect.monitor.deploy;

import org.junit.jupiter.api.Tag;

@Tag("extended")
class RunbooksOn18IT extends RunbooksIT {

  RunbooksOn18IT() {
    super(18, "outbox_connect");
  }
}
