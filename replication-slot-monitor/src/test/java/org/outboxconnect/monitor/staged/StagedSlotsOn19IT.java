package org.outboxconnect.monitor.staged;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
@ParameterizedClass(name = "PostgreSQL {0}")
@ValueSource(ints = 19)
class StagedSlotsOn19IT extends StagedSlotsIT {}
