package org.outboxconnect.compatibility;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The upgrade from the latest release. */
@Tag("ci")
@ParameterizedClass(name = "from {0}")
@MethodSource("org.outboxconnect.compatibility.Release#latest")
class LatestUpgradeIT extends UpgradeIT {}
