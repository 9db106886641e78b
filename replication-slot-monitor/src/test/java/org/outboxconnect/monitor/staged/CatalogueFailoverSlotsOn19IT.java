package org.outboxconnect.monitor.staged;

import org.junit.jupiter.api.Tag;

@Tag("extended")
class CatalogueFailoverSlotsOn19IT extends CatalogueFailoverSlotsIT {
  CatalogueFailoverSlotsOn19IT() {
    super(19);
  }
}
