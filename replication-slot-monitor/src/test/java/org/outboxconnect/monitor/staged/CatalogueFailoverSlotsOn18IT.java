package org.outboxconnect.monitor.staged;

import org.junit.jupiter.api.Tag;

@Tag("extended")
class CatalogueFailoverSlotsOn18IT extends CatalogueFailoverSlotsIT {
  CatalogueFailoverSlotsOn18IT() {
    super(18);
  }
}
