package org.outboxconnect.relay.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.embedded.EmbeddedSettings;
import org.outboxconnect.relay.internal.store.PendingErrors;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.Parked;

/** The first of an aggregate's two events fails in the host's SMTs. */
class AutomaticRetryTest implements Ticker {
  private static final Event FIRST = new Event(1, new UUID(0, 1).toString(), "type", "id");
  private static final Event SECOND = new Event(2, new UUID(0, 2).toString(), "type", "id");

  private final MemoryStore store = new MemoryStore();
  private final List<Event> delivered = new ArrayList<>();
  private final PendingErrors errors = new PendingErrors();
  private Refusal.Consequence consequence = Refusal.Consequence.PARK;
  private String reason = "DataException";
  private boolean fails = true;
  private boolean isProbeBlind;
  private int failures;
  private long nanos;
  private MemorySender sender;
  private Engine engine;

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long blockFor(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    return 0;
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16, 60, 3_600})
  void should_only_probe_during_an_outage_and_then_resume_in_order(int seconds) throws Exception {
    park();
    run(seconds);
    assertThat(failures).isOne();
    assertThat(store.parked.get(FIRST).state()).isEqualTo(Parked.State.PARKED);

    fails = false;
    run(seconds <= 60 ? 35 : 305);

    assertThat(delivered).containsExactly(FIRST, SECOND);
    assertThat(store.parked).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DataException", "chain-failure"})
  void should_wait_for_an_operator_after_three_real_retries_in_any_sessions(String cause)
      throws Exception {
    reason = cause;
    isProbeBlind = true;
    park();
    for (int session = 0; session < 6; session++) {
      run(310);
      assertThat(store.parked.get(FIRST).state()).isEqualTo(Parked.State.PARKED);
      engine.close();
      open();
    }
    fails = false;
    run(600);
    assertThat(failures).isEqualTo(4);
    assertThat(delivered).isEmpty();

    store.parked.put(FIRST, new Parked(FIRST, 0, Parked.State.RELEASED, reason));
    run(5);
    assertThat(delivered).containsExactly(FIRST, SECOND);
  }

  @ParameterizedTest
  @ValueSource(strings = {"refused", "record-size", "RecordTooLargeException"})
  void should_leave_an_event_parked_that_has_another_reason(String other) throws Exception {
    reason = other;
    park();
    fails = false;
    run(600);

    assertThat(delivered).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"RETRY, DataException", "PARK, record-size"})
  void should_show_a_lasting_failure_although_another_event_is_parked(
      Refusal.Consequence ofFailure, String shown) throws Exception {
    consequence = ofFailure;
    store.unpublished.add(FIRST);
    open();
    run(5);
    errors.error("Parked event [3] for topic [orders]: rule [record-size]");

    List<String> causes = new ArrayList<>();
    errors.write(byTable -> byTable.values().forEach(counts -> causes.add(counts.cause())));
    assertThat(failures).isPositive();
    assertThat(causes).singleElement().asString().contains(shown);
  }

  private void park() throws Exception {
    store.unpublished.addAll(List.of(FIRST, SECOND));
    open();
    while (!store.parked.containsKey(FIRST)) {
      run(1);
    }
  }

  private void open() {
    sender =
        new MemorySender() {
          @Override
          public CompletableFuture<Boolean> probe(Message message) {
            return CompletableFuture.completedFuture(isProbeBlind || !fails);
          }

          @Override
          public void reportError(String cause) {
            errors.error(cause);
          }
        };
    engine =
        new Engine(
            EmbeddedSettings.parse(Map.of()),
            store.new Session(),
            Buckets.ofTask(0, 1),
            sender,
            new RelayListener() {},
            this);
  }

  private void run(int seconds) throws Exception {
    long end = nanos + TimeUnit.SECONDS.toNanos(seconds);
    while (nanos < end) {
      blockFor(100);
      engine.poll();
      sender.transmit(this::send);
      sender.reportOutcome();
    }
  }

  private Refusal send(Event event) {
    if (fails && event.equals(FIRST)) {
      failures++;
      return Refusal.inChain(reason, consequence);
    }
    delivered.add(event);
    return null;
  }
}
