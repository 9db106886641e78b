package org.outboxconnect.it.failure;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;

/** Half of {@link MixedSoak}. */
@Tag("soak")
class MixedSoakOn19IT {

  @RegisterExtension
  static final CdcPipeline PIPELINE = new CdcPipeline(stack -> Operator.stack(stack).postgres(19));

  @Test
  void should_lose_no_event_silently() throws Exception {
    MixedSoak.run(PIPELINE, 0);
  }
}
