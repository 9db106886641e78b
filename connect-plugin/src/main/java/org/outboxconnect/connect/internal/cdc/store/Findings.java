package org.outboxconnect.connect.internal.cdc.store;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.config.Problem;

/**
 * The result of the CDC relay's check of the server, the slot and the publication. If a problem
 * prevents all delivery, the check throws instead of returning a result.
 *
 * <p>An <i>installation</i> is a schema in which the outbox migrations ran.
 *
 * @param outboxes the outboxes that are registered with the slot. A second slot has none
 * @param activeInstallations the installations that have a table in the publication
 * @param heartbeatInstallations the installations whose heartbeat table is in the publication
 * @param warnings the problems that do not prevent streaming
 * @param gaps the descriptions of the possible gaps. A possible gap is a warning that some events
 *     may never reach Kafka
 * @param streamFault why the slot must not be streamed, or null
 * @param mayAdvanceSlot whether the slot is ours, and has no change that only it could supply
 * @param needsConversion whether the slot can have events that an earlier release has left there
 *     without a row
 */
public record Findings(
    List<Outbox> outboxes,
    Set<String> activeInstallations,
    List<String> heartbeatInstallations,
    List<String> warnings,
    List<String> gaps,
    @Nullable Problem streamFault,
    boolean mayAdvanceSlot,
    boolean needsConversion) {}
