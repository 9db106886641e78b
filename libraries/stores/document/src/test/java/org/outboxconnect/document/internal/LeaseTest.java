package org.outboxconnect.document.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final AtomicReference<EventCollection.Versioned> stored =
      new AtomicReference<>(new EventCollection.Versioned(0, ""));
  private final Map<Object, Object> entries = new HashMap<>();
  private Runnable beforeSwap = () -> {};
  private long nanos;

  private final EventCollection outbox =
      (EventCollection)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {EventCollection.class},
              (proxy, method, arguments) ->
                  method.getName().equals("state")
                      ? Optional.of(stored.get())
                      : swap((EventCollection.Versioned) arguments[0], (Map<?, ?>) arguments[1]));

  private boolean swap(EventCollection.Versioned next, Map<?, ?> changes) {
    Runnable rival = beforeSwap;
    beforeSwap = () -> {};
    rival.run();
    if (stored.get().version() != next.version() - 1) {
      return false;
    }
    stored.set(next);
    entries.putAll(changes);
    return true;
  }

  private Lease join(String id, long clockOffsetSeconds) {
    Lease lease =
        new Lease(id, outbox, TIMEOUT, () -> nanos + TimeUnit.SECONDS.toNanos(clockOffsetSeconds));
    lease.begin(id, Set.of());
    return lease;
  }

  @Test
  void should_take_the_buckets_of_a_stored_fence() {
    SharedState.Member fence = new SharedState.Member("held-events", TimeUnit.DAYS.toMillis(3_650));
    fence.buckets.add(7);
    SharedState.update(outbox, state -> state.members.put("held-events", fence));

    assertThat(join("relay", 0).acquire(StoredForm.ALL_BUCKETS)).hasSize(64);
    assertThat(SharedState.read(outbox).members).containsOnlyKeys("relay");
  }

  @ParameterizedTest
  @ValueSource(longs = {-60, 0, 60})
  void should_replace_a_paused_owner_after_its_timeout_whatever_the_clocks_say(long offset) {
    Lease paused = join("paused", offset);
    Lease other = join("other", 0);
    assertThat(paused.acquire(StoredForm.ALL_BUCKETS)).hasSize(64);
    paused.update((state, own) -> own.renewedAt = own.renewedAt.plusSeconds(offset));
    assertThat(other.acquire(Set.of(63))).isEmpty();

    nanos += TIMEOUT.toNanos() - 1;
    assertThat(other.acquire(Set.of(63))).isEmpty();
    paused.confirm("");
    nanos++;
    assertThat(other.acquire(Set.of(63))).containsExactly(63);

    assertThatThrownBy(() -> paused.confirm("")).hasMessageContaining("expired");
    assertThatThrownBy(() -> paused.update((state, own) -> state.removeEntry("key")))
        .hasMessageContaining("expired");
    assertThat(entries).isEmpty();
  }

  @Test
  void should_keep_an_owner_that_renews_just_before_its_removal() {
    Lease slow = join("slow", 0);
    Lease other = join("other", 0);
    slow.acquire(Set.of(1));
    other.acquire(Set.of(1));
    nanos += TIMEOUT.toNanos() / 2;
    other.renew("");
    nanos += TIMEOUT.toNanos() / 2;
    beforeSwap = () -> slow.renew("");

    assertThat(other.acquire(Set.of(1))).isEmpty();
    assertThat(slow.acquire(Set.of(1))).containsExactly(1);
  }

  @Test
  void should_show_the_destinations_of_the_other_live_members() {
    Lease first = join("first", 0);
    Lease second = join("second", 0);
    first.update((state, own) -> own.destination = -7);

    assertThat(first.destinations()).isEmpty();
    assertThat(second.destinations()).isEqualTo(Map.of(-7, "first"));

    first.update((state, own) -> own.renewedAt = own.renewedAt.minus(TIMEOUT.multipliedBy(2)));
    assertThat(second.destinations()).isEmpty();
  }
}
