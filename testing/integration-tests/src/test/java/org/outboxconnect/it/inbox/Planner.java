package org.outboxconnect.it.inbox;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.it.inbox.Plan.Guest;
import org.outboxconnect.it.inbox.Plan.Sent;
import org.outboxconnect.it.inbox.Plan.Setup;

/** Makes one plan. */
final class Planner {

  private static final int EVENTS = 24;
  private static final int KEYS = 4;
  private static final int KEYLESS_PERCENT = 15;
  private static final int REPEATED_PERCENT = 25;
  private static final int[] BATCHES = {1, 3, 6, 10};

  private final long seed;
  private final SplittableRandom random;
  private final Setup setup;
  private final List<Event> events = new ArrayList<>();
  private final List<List<Sent>> partitions = new ArrayList<>();

  Planner(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    setup =
        new Setup(
            random.nextInt(2, 4),
            any(KeyPolicy.values()),
            random.nextInt(3) == 0 ? TransactionPer.RECORD : TransactionPer.BATCH,
            random.nextInt(3) == 0 ? "consumer" : "classic",
            BATCHES[random.nextInt(BATCHES.length)],
            random.nextBoolean());
    for (int partition = 0; partition < setup.partitions(); partition++) {
      partitions.add(new ArrayList<>());
    }
  }

  Plan make() {
    makeEvents();
    for (Event event : events) {
      partitions.get(event.partition()).add(new Sent(event.partition(), event));
    }
    repeatSome();
    repeatInARow();
    addUnreadable();
    addGates();
    int joins = random.nextInt(0, 10);
    Guest guest = new Guest(joins, joins + random.nextInt(2, 20));
    return new Plan(seed, setup, events, merged(), guest, random.nextInt(4) == 0);
  }

  private void makeEvents() {
    int[] partitionOfKey = random.ints(KEYS, 0, setup.partitions()).toArray();
    partitionOfKey[0] = (partitionOfKey[1] + 1) % setup.partitions(); // not all in the same one
    for (int i = 0; i < EVENTS; i++) {
      int key = random.nextInt(KEYS);
      boolean keyless = random.nextInt(100) < KEYLESS_PERCENT;
      int partition = keyless ? random.nextInt(setup.partitions()) : partitionOfKey[key];
      events.add(Event.fine(newId(), keyless ? null : "key-" + key, partition));
    }
    fail(random.nextInt(1, 3), Event.FOR_GOOD);
    fail(2, 1);
    fail(2, 2);
  }

  /** Lets some of those fail that don't fail yet. */
  private void fail(int number, int times) {
    for (int done = 0; done < number; ) {
      int i = random.nextInt(EVENTS);
      if (events.get(i).failures() == 0) {
        events.set(i, events.get(i).failing(times, failure(times)));
        done++;
      }
    }
  }

  private Failure failure(int times) {
    // A conflict for good would be repeated for long: it isn't the record's fault.
    int kinds = Failure.values().length - (times == Event.FOR_GOOD ? 1 : 0);
    return List.of(Failure.values()).get(random.nextInt(times == Event.FOR_GOOD ? 0 : 1, kinds));
  }

  /** Later in the same partition; what has no key, in any partition, even before the first. */
  private void repeatSome() {
    for (Event event : events) {
      if (random.nextInt(100) < REPEATED_PERCENT) {
        int partition = event.partition();
        if (event.key() == null) {
          partition = random.nextInt(setup.partitions());
        }
        List<Sent> records = partitions.get(partition);
        int from = records.indexOf(new Sent(partition, event)) + 1;
        records.add(random.nextInt(from, records.size() + 1), new Sent(partition, event));
      }
    }
  }

  /** What a relay does that starts again from an older position. */
  private void repeatInARow() {
    List<Sent> records = partitions.get(longest());
    int first = random.nextInt(records.size() / 2);
    int last = Math.min(records.size(), first + random.nextInt(3, 9));
    records.addAll(last, List.copyOf(records.subList(first, last)));
  }

  private void addUnreadable() {
    if (random.nextBoolean()) {
      int partition = random.nextInt(setup.partitions());
      List<Sent> records = partitions.get(partition);
      records.add(random.nextInt(records.size() + 1), new Sent(partition, null));
    }
  }

  /** Two, of which the second one can't be in the same batch as the first. */
  private void addGates() {
    int partition = longest();
    List<Sent> records = partitions.get(partition);
    addGate(partition, random.nextInt(1, Math.max(2, records.size() / 3)), 1);
    int first = records.indexOf(new Sent(partition, events.getLast()));
    int earliest = Math.min(records.size(), first + setup.batch() + 1);
    addGate(partition, random.nextInt(earliest, records.size() + 1), 2);
  }

  private <E> E any(E[] values) {
    return List.of(values).get(random.nextInt(values.length));
  }

  private void addGate(int partition, int position, int number) {
    Gate gate = any(Gate.values());
    int failures =
        switch (gate) {
          case SET_ASIDE -> Event.FOR_GOOD;
          case ATTEMPT_FAILED -> 1;
          case HANDLER_ENTERED, EFFECT_WRITTEN, COMMITTED -> 0;
        };
    Failure failure = failures == 0 ? null : Failure.THROWN_AFTER_THE_EFFECT;
    Event event = new Event(newId(), "gate-" + number, partition, failures, failure, gate);
    events.add(event);
    partitions.get(partition).add(position, new Sent(partition, event));
  }

  private int longest() {
    int longest = 0;
    for (int i = 1; i < partitions.size(); i++) {
      if (partitions.get(i).size() > partitions.get(longest).size()) {
        longest = i;
      }
    }
    return longest;
  }

  /** The partitions in an order of chance, which is not that of the events. */
  private List<Sent> merged() {
    List<List<Sent>> left = new ArrayList<>(partitions);
    List<Sent> merged = new ArrayList<>();
    while (!left.isEmpty()) {
      List<Sent> from = left.get(random.nextInt(left.size()));
      if (from.isEmpty()) {
        left.remove(from);
      } else {
        merged.add(from.remove(0));
      }
    }
    return merged;
  }

  private UUID newId() {
    return new UUID(random.nextLong(), random.nextLong());
  }
}
