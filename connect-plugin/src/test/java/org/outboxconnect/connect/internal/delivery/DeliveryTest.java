package org.outboxconnect.connect.internal.delivery;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.gate.FakeEvents;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.restart.HistoryText;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest;
import org.outboxconnect.connect.internal.delivery.trial.ChainCopies;
import org.outboxconnect.connect.internal.delivery.trial.ChainCopiesTest;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.connect.internal.delivery.worker.ProducerMetrics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/** Which topics are held, in the cases that the simulation lacks. */
class DeliveryTest implements EventSource, Surroundings.Timers {

  private final List<RestartRequest> requests = new ArrayList<>();
  private final Map<String, Double> metrics = new HashMap<>();
  private final List<String> causes = new ArrayList<>();
  private Map<String, String> smts = Map.of();
  private Map<String, String> producerSettings = Map.of();
  private boolean isPolling;

  @Test
  void should_not_blame_a_new_topic_for_a_record_that_connect_3_has_skipped() throws Exception {
    Delivery delivery =
        start(
            Map.of(
                "transforms", "guard",
                "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
                "transforms.guard.on.violation", "park"),
            Access.MISSING);
    delivery.gate().add(List.of(FakeEvents.event("new", 1)));
    Iterator<SourceRecord> batch = delivery.poll().iterator();
    SourceRecord record = batch.next();
    metrics.putAll(Map.of("total-records-skipped", 1.0, "total-record-errors", 1.0));
    delivery.commitRecord(record, null);
    assertThatThrownBy(batch::hasNext).hasMessageContaining("RetriableException");

    delivery.stop();

    History history = HistoryText.read(requests.get(0), System.currentTimeMillis());
    assertThat(history.topics()).isEmpty();
    assertThat(history.suspects().byTopic()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "UNWRITABLE, '',  other, true",
    "UNWRITABLE, own, other, false",
    "UNWRITABLE, own, noted, true",
    "STALLED,    own, noted, false"
  })
  void should_hold_a_polled_topic_only_if_no_smt_can_have_replaced_it(
      String fault, String transforms, String topic, boolean isHeld) {
    isPolling = true;
    String request = "NEW_PRODUCER 1 history,0,%s-1-0-noted ;".formatted(fault);

    Delivery delivery =
        start(
            Map.of(
                "errors.tolerance", "all", "transforms", transforms, RestartRequest.KEY, request),
            Access.UNAVAILABLE);

    assertThat(delivery.accessTo(topic).access() == Access.UNAVAILABLE).isEqualTo(isHeld);
  }

  @Test
  void should_wait_for_an_unreachable_service_only_once_to_name_the_failures_of_a_topic()
      throws Exception {
    isPolling = true;
    smts =
        Map.of(
            "transforms",
            "own",
            "transforms.own.type",
            ChainCopiesTest.Smt.class.getName(),
            "transforms.own.fails.in",
            "apply");
    Delivery delivery = start(Map.of("errors.tolerance", "all"), Access.EXISTS);
    int before = ChainCopiesTest.Smt.CALLS.get();

    for (int skipped = 1; skipped <= 3; skipped++) {
      delivery.gate().add(List.of(FakeEvents.event("t", 1)));
      for (SourceRecord record : delivery.poll()) {
        metrics.put("total-records-skipped", (double) skipped);
        delivery.commitRecord(record, null);
      }
    }

    assertThat(causes).containsExactly("SocketException", "SocketException", "SocketException");
    assertThat(ChainCopiesTest.Smt.CALLS.get() - before).isOne();
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "false, 1"})
  void should_ask_for_a_successor_only_if_the_last_transaction_has_not_committed(
      boolean commits, int restarts) throws Exception {
    isPolling = true;
    producerSettings = Map.of("transactional.id", "task");
    Delivery delivery = start(Map.of("errors.tolerance", "all"), Access.EXISTS);
    delivery.gate().add(List.of(FakeEvents.event("t", 1)));
    assertThat(new ArrayList<>(delivery.poll())).hasSize(1);
    if (commits) {
      delivery.commit();
    }

    delivery.stop();

    assertThat(requests).hasSize(restarts);
  }

  private Delivery start(Map<String, String> settings, Access ofEveryTopic) {
    ProducerMetrics both = name -> metrics.getOrDefault(name, 0.0);
    return new Delivery(
        new ConnectorModel(settings),
        new FakeEvents(),
        this,
        new Surroundings(
            new ConnectWorker(ProducerLink.register(producerSettings), both, both),
            topics ->
                topics.stream()
                    .collect(toMap(topic -> topic, topic -> new TopicFacts(ofEveryTopic, null))),
            CompletableFuture::new,
            new ChainCopies(new ConnectorModel(smts), Runnable::run),
            new Feedback(error -> {}, table -> {}, () -> {}, requests::add),
            Ticker.SYSTEM,
            this));
  }

  @Override
  public boolean fillGate() {
    return true;
  }

  @Override
  public void settled(SourceRecord record, RecordMetadata metadata, Refusal refusal) {
    causes.add(refusal.cause());
  }

  @Override
  public boolean resends() {
    return isPolling;
  }

  @Override
  public Observation.Parking parkingOf(SourceRecord record) {
    return Observation.Parking.TEMPORARY;
  }

  @Override
  public void park(SourceRecord record, String cause, boolean isInChain) {
    throw new AssertionError("One failure that does not repeat must park nothing");
  }

  @Override
  public String remedyAfterRefusal() {
    return "";
  }

  @Override
  public void repeat(long seconds, Runnable work) {}

  @Override
  public void once(long afterSeconds, Runnable work) {
    work.run();
  }

  @Override
  public void close() {}
}
