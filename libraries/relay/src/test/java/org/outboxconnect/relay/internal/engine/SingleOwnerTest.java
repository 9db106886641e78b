package org.outboxconnect.relay.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.embedded.EmbeddedSettings;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;

/**
 * With explicit topics, one relay owns all buckets. The test acts as the embedded relay's loop,
 * which ends the session of a relay that has lost Kafka if {@link Buckets#hasPeers}.
 */
class SingleOwnerTest implements Ticker {
  private static final RelaySettings SETTINGS =
      EmbeddedSettings.parse(Map.of("explicit.topics", "orders", "batch.size", "4"));

  private final MemoryStore store = new MemoryStore();
  private final List<Event> committed = new ArrayList<>();
  private final List<Event> delivered = new ArrayList<>();
  private final Relay owner = new Relay();
  private final Relay standby = new Relay();
  private long nanos;

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long blockFor(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    return 0;
  }

  @BeforeEach
  void deliverWithTheOwner() throws Exception {
    commitAndRun();
    assertThat(delivered).isEqualTo(committed);
    assertThat(owner.buckets.count()).isEqualTo(StoreSession.BUCKETS);
    assertThat(standby.buckets.count()).isZero();
  }

  @AfterEach
  void close() {
    owner.engine.close();
    standby.engine.close();
  }

  @Test
  void should_leave_all_buckets_to_a_standby_that_reaches_kafka() throws Exception {
    owner.reachesKafka = false;
    commitAndRun();
    assertThat(owner.sender.hasQueued()).isTrue();
    assertThat(delivered).hasSizeLessThan(committed.size());

    assertThat(owner.buckets.hasPeers()).isTrue();
    owner.leave();
    commitAndRun();

    assertThat(standby.buckets.count()).isEqualTo(StoreSession.BUCKETS);
    assertThat(delivered).isEqualTo(committed);

    owner.reconnect();
    commitAndRun();

    assertThat(owner.buckets.count()).isZero();
    assertThat(delivered).isEqualTo(committed);
    assertThat(store.unpublished).isEmpty();
  }

  @Test
  void should_keep_the_buckets_with_one_relay_if_none_reaches_kafka() throws Exception {
    owner.reachesKafka = false;
    standby.reachesKafka = false;
    commitAndRun();
    assertThat(owner.buckets.hasPeers()).isTrue();
    owner.leave();
    commitAndRun();

    assertThat(standby.buckets.count()).isEqualTo(StoreSession.BUCKETS);
    assertThat(standby.buckets.hasPeers()).isFalse();
    assertThat(delivered).hasSizeLessThan(committed.size());

    standby.reachesKafka = true;
    commitAndRun();

    assertThat(delivered).isEqualTo(committed);
  }

  /** Each event has its own key. */
  private void commitAndRun() throws StoreException, InterruptedException {
    for (int count = 0; count < 10; count++) {
      int position = committed.size() + 1;
      Event event = new Event(position, new UUID(0, position).toString(), "type", "id" + position);
      committed.add(event);
      store.unpublished.add(event);
    }
    for (int step = 0; step < 100; step++) {
      blockFor(100);
      owner.work();
      standby.work();
    }
  }

  private final class Relay {
    boolean reachesKafka = true;
    boolean isConnected = true;
    Buckets buckets;
    MemorySender sender;
    Engine engine;

    Relay() {
      open();
    }

    private void open() {
      buckets = Buckets.balanced();
      sender =
          new MemorySender() {
            @Override
            public @Nullable String cluster() {
              return isConnected ? "cluster" : null;
            }
          };
      engine =
          new Engine(
              SETTINGS,
              store.new Session(),
              buckets,
              sender,
              new RelayListener() {},
              SingleOwnerTest.this);
    }

    void work() throws StoreException, InterruptedException {
      if (isConnected) {
        engine.poll();
      }
      if (reachesKafka) {
        sender.transmit(event -> {
          delivered.add(event);
          return null;
        });
        sender.reportOutcome();
      }
    }

    /** Its next session has no cluster, and does not poll until it is connected. */
    void leave() throws StoreException, InterruptedException {
      isConnected = false;
      engine.finish(false);
      engine.close();
      open();
      engine.destination().declare(sender.cluster(), StoreException.Kind.PERMANENT);
    }

    void reconnect() {
      reachesKafka = true;
      isConnected = true;
    }
  }
}
