package org.outboxconnect.connect.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.net.SocketException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.Transformation;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

@DisplayNameGeneration(ReplaceUnderscores.class)
class ChainCopiesTest {

  /** Has a network error in the method that its setting names. */
  public static final class Smt implements Transformation<SourceRecord> {
    static final AtomicInteger CALLS = new AtomicInteger();

    private Object failsIn;

    @Override
    public void configure(Map<String, ?> settings) {
      failsIn = settings.get("fails.in");
      failIn("configure");
    }

    @Override
    public SourceRecord apply(SourceRecord record) {
      CALLS.incrementAndGet();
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
    public void close() {}
  }

  @ParameterizedTest
  @CsvSource({
    "apply,     SocketException, UNREACHABLE,  false",
    "configure, chain-failure,   NOT_REPEATED, true",
    "none,      chain-failure,   NOT_REPEATED, true"
  })
  void should_prevent_a_real_retry_only_if_a_running_copy_fails(
      String method, String cause, Diagnosis.Kind kind, boolean mayPass) {
    Map<String, String> settings =
        Map.of(
            "transforms",
            "own",
            "transforms.own.type",
            Smt.class.getName(),
            "transforms.own.fails.in",
            method);
    ChainCopies copies = new ChainCopies(new ConnectorModel(settings), Runnable::run);
    SourceRecord record = FakeEvents.event("t", 1);

    assertThat(copies.diagnose(record)).isEqualTo(new Diagnosis(cause, kind));
    assertThat(copies.mayPass(record)).isCompletedWithValue(mayPass);
  }
}
