package org.outboxconnect.connect.internal.cdc.store;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.Problem;

/**
 * The result of the CDC relay's check of the server, the slot and the publication. If a problem
 * prevents all delivery, the check throws instead of returning a result.
 *
 * <p>An <i>installation</i> is a schema in which the outbox migrations ran.
 *
 * @param installationOfOutbox the installation of each outbox in the publication. The key is the
 *     outbox's name, as {@code schema.table}
 * @param activeInstallations the installations that have a table in the publication
 * @param heartbeatInstallations the installations whose heartbeat table is in the publication
 * @param warnings the problems that do not prevent streaming
 * @param gaps the descriptions of the possible gaps. A possible gap is a warning that some events
 *     may never reach Kafka
 * @param streamFault why the slot cannot be streamed, or null. With such a fault, the outboxes and
 *     installations are those that are registered with the slot
 */
public record Findings(
    Map<String, String> installationOfOutbox,
    Set<String> activeInstallations,
    List<String> heartbeatInstallations,
    List<String> warnings,
    List<String> gaps,
    @Nullable Problem streamFault) {}
