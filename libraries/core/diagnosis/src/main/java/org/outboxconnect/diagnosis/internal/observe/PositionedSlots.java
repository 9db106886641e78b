package org.outboxconnect.diagnosis.internal.observe;

import java.util.List;
import org.outboxconnect.diagnosis.internal.sample.ServerPosition;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * A server's slots and its WAL position, both read at the same moment.
 *
 * @param position the server's WAL position
 * @param slots its slots
 */
record PositionedSlots(ServerPosition position, List<SlotSample> slots) {}
