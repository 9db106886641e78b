package org.outboxconnect.connect.internal.delivery.trial;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.Transformation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.gate.FakeEvents;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

public class ChainCopiesTest {

  /** Has a network error in the method that its setting names. */
  public static final class Smt implements Transformation<SourceRecord> {
    public static final AtomicInteger CALLS = new AtomicInteger();

    static final List<String> LIFE = new CopyOnWriteArrayList<>();

    private Object failsIn;

    @Override
    public void configure(Map<String, ?> settings) {
      failsIn = settings.get("fails.in");
      LIFE.add("configure on " + Thread.currentThread().threadId());
      failIn("configure");
    }

    @Override
    public SourceRecord apply(SourceRecord record) {
      CALLS.incrementAndGet();
      LIFE.add("apply on " + Thread.currentThread().threadId());
      if (record.value() instanceof Struct row) {
        row.put("payload", "[" + row.get("payload") + "]");
        record.headers().addString("wrapped", "yes");
      }
      failIn("apply");
      return record;
    }

    private void failIn(String method) {
      if (method.equals(failsIn)) {
        throw new UncheckedIOException(new SocketException());
      }
    }

    @Override
    public ConfigDef config() {
      return new ConfigDef();
    }

    @Override
    public void close() {
      LIFE.add("close on " + Thread.currentThread().threadId());
    }
  }

  /** The first call of each instance takes longer than the first two probes may. */
  public static final class SlowStart implements Transformation<SourceRecord> {
    static final Duration FIRST_CALL = Duration.ofMillis(300);

    private boolean hasStarted;

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public SourceRecord apply(SourceRecord record) {
      long end = System.nanoTime() + FIRST_CALL.toNanos();
      while (!hasStarted && System.nanoTime() - end < 0) {
        LockSupport.parkNanos(end - System.nanoTime());
      }
      hasStarted = true;
      return record;
    }

    @Override
    public ConfigDef config() {
      return new ConfigDef();
    }

    @Override
    public void close() {}
  }

  @Test
  void should_pass_an_smt_whose_first_call_is_slow_after_some_probes() {
    Map<String, String> settings =
        Map.of("transforms", "own", "transforms.own.type", SlowStart.class.getName());
    ChainCopies copies =
        new ChainCopies(
            new ConnectorModel(settings), Runnable::run, SlowStart.FIRST_CALL.dividedBy(3));

    List<Boolean> results =
        Stream.generate(() -> copies.mayPass(FakeEvents.event("t", 1)).join()).limit(6).toList();
    copies.close();

    assertThat(results).contains(false).endsWith(true);
  }

  @ParameterizedTest
  @CsvSource({
    "apply,     SocketException, UNREACHABLE,  false",
    "configure, chain-failure,   NOT_REPEATED, true",
    "none,      chain-failure,   NOT_REPEATED, true"
  })
  void should_prevent_a_real_retry_only_if_a_running_copy_fails(
      String method, String cause, Diagnosis.Kind kind, boolean mayPass) {
    ChainCopies copies = copies(method, true);
    SourceRecord record = FakeEvents.event("t", 1);

    assertThat(copies.diagnose(record)).isEqualTo(new Diagnosis(cause, kind));
    assertThat(copies.mayPass(record)).isCompletedWithValue(mayPass);
  }

  @Test
  void should_keep_one_copy_on_one_thread_until_the_task_stops() {
    ChainCopies copies = copies("none", true);
    copies.diagnose(FakeEvents.event("t", 1));
    copies.diagnose(FakeEvents.event("t", 1));
    copies.close();

    String thread = Smt.LIFE.get(0).substring("configure".length());
    assertThat(Smt.LIFE)
        .containsExactly(
            "configure" + thread, "apply" + thread, "apply" + thread, "close" + thread);
  }

  @Test
  void should_close_no_copy_that_has_failed_to_start() {
    ChainCopies copies = copies("configure", true);
    copies.diagnose(FakeEvents.event("t", 1));
    copies.diagnose(FakeEvents.event("t", 1));
    copies.close();

    assertThat(Smt.LIFE).hasSize(2).allMatch(call -> call.startsWith("configure"));
  }

  @Test
  void should_create_no_copy_and_allow_a_real_retry_when_it_is_turned_off() {
    ChainCopies copies = copies("apply", false);

    assertThat(copies.diagnose(FakeEvents.event("t", 1))).isEqualTo(Diagnosis.UNKNOWN);
    assertThat(copies.mayPass(FakeEvents.event("t", 1))).isCompletedWithValue(true);
    assertThat(Smt.LIFE).isEmpty();
  }

  @Test
  void should_leave_the_record_unchanged_and_undo_what_the_live_chain_has_changed() {
    Schema schema = SchemaBuilder.struct().field("payload", Schema.STRING_SCHEMA).build();
    Struct row = new Struct(schema).put("payload", "1");
    SourceRecord record = new SourceRecord(Map.of(), Map.of(), "t", schema, row);
    ChainInput input = new ChainInput(true);

    input.remember(record);
    new Smt().apply(record);
    assertThat(row.get("payload")).isEqualTo("[1]");
    input.restore();
    copies("apply", true).diagnose(record);

    assertThat(row.get("payload")).isEqualTo("1");
    assertThat(record.headers()).isEmpty();
  }

  private static ChainCopies copies(String failsIn, boolean isEnabled) {
    Smt.LIFE.clear();
    Map<String, String> settings =
        Map.of(
            "transforms",
            "own",
            "transforms.own.type",
            Smt.class.getName(),
            "transforms.own.fails.in",
            failsIn,
            "chain.probes.enabled",
            Boolean.toString(isEnabled));
    return new ChainCopies(new ConnectorModel(settings), Runnable::run);
  }
}
