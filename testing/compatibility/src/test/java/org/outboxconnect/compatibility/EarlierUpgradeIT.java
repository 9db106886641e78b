package org.outboxconnect.compatibility;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The upgrade from each release before the latest. */
@Tag("extended")
@ParameterizedClass(name = "from {0}")
@MethodSource("org.outboxconnect.compatibility.Release#earlier")
class EarlierUpgradeIT extends UpgradeIT {}
