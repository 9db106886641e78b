package org.outboxconnect.relay.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.StoreException;

/**
 * Two engines, writers, an operator and a broker, which take turns in the order that a seed gives.
 */
final class Simulation implements Ticker {
  /** Each has the effect of one mistake in the engine. */
  enum Defect {
    KEEPS_EVENTS_QUEUED_AFTER_A_REFUSAL,
    NEVER_RESCANS,
    HOLDS_WITHOUT_ITS_LEASE,
    MARKS_WHAT_IT_HAS_ONLY_QUEUED
  }

  /** What an operator can do with a parked event. */
  enum Action {
    RETRY,
    RETRY_WITHOUT_A_FIX,
    DISCARD
  }

  private static final RelaySettings SETTINGS =
      new RelaySettings(
          RelaySettings.addTo(new ConfigDef()), Map.of("batch.size", "4", "park.attempts", "2"));

  /** They take less than an hour, after which an engine rescans in any case. */
  private static final int MAX_TURNS = 10_000;

  /** How often each fault has happened. */
  final Map<String, Integer> faults = new TreeMap<>();

  private final Random random;
  private final Defect defect;
  private final MemoryStore store = new MemoryStore();
  private final List<Event> committed = new ArrayList<>();
  private final Set<Event> delivered = new HashSet<>();
  private final Set<Event> discarded = new HashSet<>();
  private final Set<Event> oversized = new HashSet<>();
  private final Set<String> unavailable = new HashSet<>();
  private final List<Relay> relays;
  private long nanos;
  private Relay frozen;
  private boolean isCalm;

  /** Gets a turn at every step: between the turns of the others, and at an engine's store calls. */
  private Runnable operator = () -> {};

  private int operatorTurns;

  Simulation(long seed, Defect defect) {
    this.random = new Random(seed);
    this.defect = defect;
    this.relays = List.of(new Relay(), new Relay());
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long blockFor(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    return 0;
  }

  void run(int steps) {
    operator =
        () -> {
          if (!isCalm && random.nextInt(100) == 0) {
            act(Action.values()[random.nextInt(Action.values().length)]);
          }
        };
    advance(steps);
    drain();
  }

  /**
   * Kafka refuses the first event, and the operator acts once, this many steps after it is parked.
   * There are no crashes or outages, whose rescans would hide a missing one.
   *
   * @param outdatesQueries whether each engine's next query after the action is outdated
   */
  void runWithAction(Action action, int step, boolean outdatesQueries) {
    isCalm = true;
    oversized.add(commit("type0", "id0"));
    commit("type0", "id0");
    commit("type0", "id1");
    operator =
        () -> {
          if (!parked().isEmpty() && operatorTurns++ == step) {
            act(action);
            relays.forEach(relay -> relay.isOutdated = outdatesQueries);
          }
        };
    for (int turn = 0; turn < MAX_TURNS && operatorTurns <= step; turn++) {
      work();
    }
    assertThat(operatorTurns).as("steps with a parked event").isGreaterThan(step);
    for (int turn = 0; turn < 60; turn++) {
      if (turn % 20 == 0) {
        commit("type0", "id0");
      }
      work();
    }
    drain();
  }

  private void drain() {
    isCalm = true;
    oversized.clear();
    unavailable.clear();
    for (int step = 0; step < MAX_TURNS && !store.unpublished.isEmpty(); step++) {
      parked().forEach(this::release);
      work();
    }
    relays.forEach(relay -> relay.engine.close());
    assertThat(store.unpublished).as("stuck").isEmpty();
    assertThat(committed.stream().filter(this::isMissing)).as("lost").isEmpty();
  }

  private void advance(int steps) {
    for (int step = 0; step < steps; step++) {
      if (random.nextInt(8) == 0) {
        commit();
      } else if (random.nextInt(25) == 0) {
        disturb();
      }
      work();
    }
  }

  private Relay anyRelay() {
    Relay relay = relays.get(random.nextInt(relays.size()));
    return relay == frozen ? anyRelay() : relay;
  }

  /** How often the outbox is scanned during an outage of this many steps, after its beginning. */
  int rescansDuringOutage(int steps) {
    isCalm = true;
    unavailable.addAll(List.of("type0", "type1-0", "type1-1"));
    for (int step = 0; step < 2 * steps; step++) {
      store.rescans = step == steps ? 0 : store.rescans;
      if (step % 20 == 0) {
        commit();
      }
      work();
    }
    relays.forEach(relay -> relay.engine.close());
    return store.rescans;
  }

  /** Ends the outage of one type, and returns its events that still wait after this many steps. */
  List<Event> waitingAfterRecovery(String type, int steps) {
    isCalm = true;
    unavailable.addAll(List.of("type0", "type1"));
    for (int step = 0; step < 2 * steps; step++) {
      if (step < 6) {
        commit("type" + step % 2, "id" + step % 3);
      } else if (step == steps) {
        unavailable.remove(type);
      }
      work();
    }
    relays.forEach(relay -> relay.engine.close());
    return store.unpublished.stream().filter(event -> type.equals(event.aggregateType())).toList();
  }

  private boolean isMissing(Event event) {
    return !delivered.contains(event) && !discarded.contains(event);
  }

  private void commit() {
    Event event = commit("type" + random.nextInt(2), "id" + random.nextInt(3));
    if (random.nextInt(12) == 0) {
      oversized.add(event);
    }
  }

  private Event commit(String type, String id) {
    int position = committed.size() + 1;
    Event event = new Event(position, new UUID(0, position).toString(), type, id);
    committed.add(event);
    store.unpublished.add(event);
    return event;
  }

  private void work() {
    operator.run();
    Relay relay = anyRelay();
    blockFor(random.nextInt(40));
    if (!store.pendingHolds.isEmpty() && random.nextInt(4) == 0) {
      count("hold");
      store.held.add(store.pendingHolds.remove());
    }
    switch (random.nextInt(3)) {
      case 0 -> relay.poll();
      case 1 -> relay.sender.transmit(this::receive);
      default -> relay.sender.reportOutcome();
    }
  }

  private void disturb() {
    Relay relay = anyRelay();
    String type =
        "type" + random.nextInt(2) + (random.nextBoolean() ? "" : "-" + random.nextInt(2));
    switch (random.nextInt(8)) {
      case 0 -> relay.restart("crash");
      case 1 -> relay.session.close(); // the engine does not know yet
      case 2 -> unavailable.add(type);
      case 3, 4 -> unavailable.removeIf(name -> name.startsWith(type));
      case 5 -> act(Action.DISCARD);
      default -> parked().forEach(this::release);
    }
  }

  private void act(Action action) {
    for (Event event : parked().stream().limit(1).toList()) {
      switch (action) {
        case RETRY -> release(event);
        case RETRY_WITHOUT_A_FIX ->
            store.parked.put(event, new Parked(event, 0, Parked.State.RELEASED));
        case DISCARD -> discard(event);
      }
    }
  }

  private List<Event> parked() {
    return store.parked.values().stream()
        .filter(each -> each.state() == Parked.State.PARKED)
        .map(Parked::event)
        .toList();
  }

  private void release(Event event) {
    count("release");
    oversized.remove(event);
    store.parked.put(event, new Parked(event, 0, Parked.State.RELEASED));
  }

  private void discard(Event event) {
    count("discard");
    discarded.add(event);
    store.parked.remove(event);
    store.unpublished.remove(event);
  }

  private Refusal receive(Event event) {
    Partition partition = Partition.of(event.aggregateId(), 2);
    if (unavailable.contains(event.aggregateType())) {
      count("outage");
      return Refusal.of(new TopicAuthorizationException("denied"));
    } else if (unavailable.contains(event.aggregateType() + "-" + partition.index())) {
      count("partition outage");
      return Refusal.of(new TimeoutException("expired"), partition);
    } else if (random.nextInt(60) == 0) {
      count("cancellation");
      return Refusal.CANCELLED;
    } else if (oversized.contains(event)) {
      count("refusal");
      return random.nextInt(3) == 0
          ? Refusal.inChain(
              "DataException", List.of(Refusal.Consequence.values()).get(random.nextInt(4)))
          : Refusal.of(new RecordTooLargeException());
    }
    assertThat(
            committed.subList(0, (int) event.position() - 1).stream()
                .filter(
                    earlier -> earlier.aggregate().equals(event.aggregate()) && isMissing(earlier)))
        .as("overtaken by %s", event)
        .isEmpty();
    if (!delivered.add(event)) {
      count("duplicate");
    }
    return null;
  }

  private void count(String fault) {
    faults.merge(fault, 1, Integer::sum);
  }

  private final class Relay {
    MemoryStore.Session session;
    MemorySender sender;
    Engine engine;
    boolean isOutdated;

    Relay() {
      start();
    }

    private void start() {
      session =
          store.new Session() {
            @Override
            public Optional<Batch> read(Query query) {
              if (frozen == null && !isCalm && random.nextInt(40) == 0) {
                freeze();
              }
              operator.run();
              if (isOutdated || random.nextInt(10) == 0) {
                isOutdated = false;
                count("outdated query"); // as after the inspection of a document store
                return Optional.empty();
              }
              Optional<Batch> batch = super.read(query);
              if (defect == Defect.HOLDS_WITHOUT_ITS_LEASE) {
                store.held.addAll(batch.orElseThrow().heldBack());
              }
              return batch;
            }

            @Override
            public List<Parked> parked(Set<Integer> buckets) {
              operator.run();
              return super.parked(buckets);
            }

            @Override
            public void park(Parked entry, String reason) throws StoreException {
              operator.run();
              super.park(entry, reason);
            }

            @Override
            public void mark(List<Event> events, boolean confirm) throws StoreException {
              operator.run();
              super.mark(events, confirm);
            }

            @Override
            public void rescan() {
              if (defect != Defect.NEVER_RESCANS) {
                super.rescan();
              }
            }
          };
      sender =
          new MemorySender() {
            @Override
            public void add(List<Message> messages) {
              super.add(messages);
              if (defect == Defect.MARKS_WHAT_IT_HAS_ONLY_QUEUED) {
                messages.forEach(message -> store.unpublished.remove(message.receipt().event()));
              }
            }

            @Override
            public List<Event> withdraw(Predicate<Event> unwanted) {
              return defect == Defect.KEEPS_EVENTS_QUEUED_AFTER_A_REFUSAL
                  ? List.of()
                  : super.withdraw(unwanted);
            }
          };
      engine =
          new Engine(
              SETTINGS,
              session,
              Buckets.balanced(),
              sender,
              new RelayListener() {},
              Simulation.this);
    }

    void poll() {
      try {
        engine.poll();
      } catch (StoreException e) {
        restart("lost lease");
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    /** It loses its lease just before a read, and the others go on. */
    void freeze() {
      count("freeze");
      session.close();
      frozen = this;
      advance(200);
      commit();
      commit();
      frozen = null;
    }

    /** Closing marks nothing, so it leaves what a crash leaves. */
    void restart(String fault) {
      count(fault);
      engine.close();
      start();
    }
  }
}
