package org.outboxconnect.document.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;

class EventReaderTest {

  private static final StoreSession.Query QUERY =
      new StoreSession.Query(
          StoredForm.ALL_BUCKETS, List.of(), 10, List.of(), Map.of(), List.of(), event -> false);

  @Test
  void should_skip_idle_polls_of_a_metered_store_until_the_feed_signals() throws Exception {
    AtomicInteger passes = new AtomicInteger();
    BlockingQueue<Runnable> signals = new LinkedBlockingQueue<>();
    EventCollection outbox =
        (EventCollection)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EventCollection.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("watch")) {
                    signals.add((Runnable) arguments[0]);
                    new CountDownLatch(1).await();
                  }
                  if (method.getName().equals("maxPass")) {
                    return Duration.ofHours(1);
                  }
                  passes.incrementAndGet();
                  return (Cursor) () -> null;
                });
    try (Feed feed = new Feed(outbox);
        EventReader reader =
            new EventReader(
                outbox,
                new StoreSettings(
                    "outbox",
                    Duration.ofSeconds(25),
                    false,
                    false,
                    1_000,
                    Long.MAX_VALUE,
                    List.of()),
                feed,
                true)) {
      feed.start(() -> {});
      Runnable signal = signals.take();

      for (int expected = 1; expected <= 2; expected++) {
        signal.run();
        IntStream.range(0, 100).forEach(poll -> reader.read(QUERY));
        assertThat(passes).hasValue(expected);
      }

      reader.expectEvents(); // as a relay that stops does
      reader.read(QUERY);
      assertThat(passes).hasValue(3);
    }
  }

  @Test
  void should_alternate_with_the_oldest_events_while_no_pass_reaches_its_end() {
    List<String> passes = new ArrayList<>();
    EventCollection outbox =
        (EventCollection)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EventCollection.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("maxPass")) {
                    return Duration.ofNanos(-1);
                  }
                  passes.add(method.getName());
                  return (Cursor)
                      () ->
                          List.of(
                              Item.of(UUID.randomUUID().toString(), Map.of("payload", "{}")::get));
                });
    try (Feed feed = new Feed(outbox);
        EventReader reader =
            new EventReader(
                outbox,
                new StoreSettings(
                    "outbox",
                    Duration.ofSeconds(25),
                    false,
                    false,
                    1_000,
                    Long.MAX_VALUE,
                    List.of()),
                feed,
                false)) {
      IntStream.range(0, 4).forEach(poll -> reader.read(QUERY));
    }

    assertThat(passes).containsExactly("pending", "pendingOfOldest", "pending", "pendingOfOldest");
  }
}
