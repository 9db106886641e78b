package org.outboxconnect.connect.internal.cdc.read;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.delivery.Receipt;

/**
 * Remembers which fallback rows a task has processed, until those rows and their flags can be
 * deleted. A <i>fallback row</i> is an event that stays in the outbox table because the slot cannot
 * deliver it. A <i>flag</i> is the entry in the table {@code outbox_fallback} that marks an outbox
 * row as a fallback row.
 *
 * <p>To process a row, the task either sends the row's event to Kafka, or stores the event in the
 * table {@code outbox_held}, to be sent later. An event in that table is a <i>held event</i>.
 *
 * <p>A {@code Session} is one connection to the slot. Kafka's acknowledgment of an event can arrive
 * after the session has failed, so this object is kept from one session to the next.
 */
public final class SentFlags {

  private record Sent(Flag flag, Receipt receipt) {}

  private final Deque<Sent> sent = new ArrayDeque<>();
  private final List<Flag> held = new ArrayList<>();

  /** Adds the flag of a row whose record Kafka has yet to acknowledge. */
  public void add(Flag flag, Receipt receipt) {
    sent.add(new Sent(flag, receipt));
  }

  /**
   * Adds the flag of a row whose event has been stored as a held event. The row can be deleted from
   * then on, so call this method only when the held event has reached the database's standbys and
   * would survive a failover.
   */
  public void addHeld(Flag flag) {
    held.add(flag);
  }

  /**
   * Forgets the flags of held events. Call it when a session begins, because the new session may
   * reach a database that was restored from a backup and lacks those held events. Their fallback
   * rows must then not be deleted.
   */
  public void forgetHeld() {
    held.clear();
  }

  List<Flag> takeDeletable() {
    List<Flag> flags = new ArrayList<>(held);
    held.clear();
    while (!sent.isEmpty() && sent.getFirst().receipt.isAcknowledged()) {
      flags.add(sent.removeFirst().flag);
    }
    return flags;
  }
}
