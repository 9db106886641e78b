package org.outboxconnect.connect;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Some services write events in transactions that overlap at random, while a relay reads. Every
 * step is a moment of one clock, so that it is known what was committed when something else was
 * inserted.
 */
final class Interleaving {

  private static final int SERVICES = 4;
  private static final int AGGREGATES = 3;
  private static final int STEPS = 24;
  private static final int MOST_POLLS = 2_000;

  /** What is known of an event; moments are 0 until they come. */
  private static final class Told {
    String aggregate;
    int inserted;
    int committed;
    int relayed;
  }

  private final List<Connection> services;
  private final Subject subject;
  private final Random random;
  private final Map<String, Told> events = new LinkedHashMap<>();
  private final List<List<Told>> open = new ArrayList<>();
  private int moment;

  Interleaving(List<Connection> services, Subject subject, long seed) {
    this.services = services;
    this.subject = subject;
    this.random = new Random(seed);
    services.forEach(service -> open.add(new ArrayList<>()));
  }

  static int services() {
    return SERVICES;
  }

  /** Runs all steps, then reads until everything has come, or never will. */
  void run() throws Exception {
    for (int step = 0; step < STEPS; step++) {
      int service = random.nextInt(SERVICES);
      switch (random.nextInt(8)) {
        case 0, 1, 2 -> insert(service);
        case 3, 4 -> end(service, true);
        case 5 -> end(service, random.nextInt(3) > 0);
        case 6 -> read();
        default -> subject.acknowledge();
      }
    }
    for (int service = 0; service < SERVICES; service++) {
      end(service, random.nextBoolean());
    }
    for (int polls = 0; polls < MOST_POLLS && !missing().isEmpty(); polls++) {
      read();
    }
    subject.acknowledge();
  }

  private void insert(int service) throws Exception {
    Told event = new Told();
    event.aggregate = "a" + random.nextInt(AGGREGATES);
    event.inserted = ++moment;
    String payload = Integer.toString(events.size());
    PollingDatabase.write(services.get(service), event.aggregate, payload);
    events.put(payload, event);
    open.get(service).add(event);
  }

  private void end(int service, boolean commit) throws Exception {
    if (commit) {
      services.get(service).commit();
      moment++;
      open.get(service).forEach(event -> event.committed = moment);
    } else {
      services.get(service).rollback();
    }
    open.get(service).clear();
  }

  private void read() throws Exception {
    for (String payload : subject.poll()) {
      Told event = events.get(payload);
      event.relayed = event.relayed == 0 ? ++moment : event.relayed;
    }
  }

  /** Committed events that have not come. */
  List<String> missing() {
    return events.entrySet().stream()
        .filter(event -> event.getValue().committed > 0 && event.getValue().relayed == 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Events that have come and were never committed. */
  List<String> unmade() {
    return events.entrySet().stream()
        .filter(event -> event.getValue().committed == 0 && event.getValue().relayed > 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Pairs of an aggregate in which the later one came first, though the earlier was committed. */
  List<String> swapped() {
    List<String> swapped = new ArrayList<>();
    events.forEach((earlier, one) ->
        events.forEach((later, other) -> {
          boolean ordered =
              one.committed > 0
                  && one.aggregate.equals(other.aggregate)
                  && one.committed < other.inserted;
          if (ordered && other.relayed > 0 && one.relayed > other.relayed) {
            swapped.add(earlier + " after " + later);
          }
        }));
    return swapped;
  }

  /** How often an event was committed after one that was inserted later: what makes it hard. */
  int lateCommits() {
    List<Told> all = events.values().stream().filter(event -> event.committed > 0).toList();
    return (int)
        all.stream()
            .filter(late ->
                all.stream()
                    .anyMatch(other ->
                        other.inserted > late.inserted && other.committed < late.committed))
            .count();
  }
}
