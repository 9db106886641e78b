package org.outboxconnect.connect.internal.delivery;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;

/** The production classes of {@link Delivery}, without its threads and its producer's metrics. */
public final class SimulatedDelivery {

  public final SendGate gate;
  public final TopicWatch topics;
  public final Suspects suspects;
  private final ProducerLink link = ProducerLink.register(Map.of());
  private final Culprits culprits;
  private final Ticker ticker;

  /**
   * @param restartRequest what an earlier task has left for its successors, or null
   */
  public SimulatedDelivery(
      ConnectorModel connector,
      EventInspector inspector,
      Function<Set<String>, Map<String, TopicFacts>> broker,
      Ticker ticker,
      String restartRequest) {
    this.ticker = ticker;
    this.gate = new SendGate(inspector, Map.of(), Set.of(), true);
    this.topics = new TopicWatch(link, broker::apply, ticker, true, gate::forgetAcceptedSize);
    this.culprits = new Culprits(gate, inspector, link, topics, connector.heartbeatTopic());
    this.suspects =
        new Suspects(
            inspector,
            connector.heartbeatTopic(),
            RestartRequest.parse(restartRequest),
            nowMillis());
    gate.isolate(suspects);
    if (connector.parks()) {
      culprits.after(RestartRequest.parse(restartRequest), nowMillis());
    }
  }

  private long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos());
  }

  public void beginPoll() {
    gate.beginPoll();
  }

  public boolean isAlone() {
    return gate.alone() != null;
  }

  public void acknowledged(SourceRecord record, String topic) {
    suspects.delivered(record);
    gate.settle(record, new RecordMetadata(new TopicPartition(topic, 0), 0, 0, 0, 0, 0));
  }

  public void refused(Exception error, String topic) {
    link.failed(error, topic);
  }

  public void endTransaction() {
    gate.endTransaction();
  }

  public void refreshTopics() {
    topics.refresh();
  }

  /** A request to restart, if a missing topic has blocked the task for long enough. */
  public Optional<String> checkBlocked(boolean isWaitingForTopic) {
    return culprits.ofBlockedTask(() -> isWaitingForTopic).map(this::request);
  }

  /** A request to restart, if Kafka has failed the task. */
  public Optional<String> checkFailed(BiConsumer<SourceRecord, String> park) {
    return culprits.ofFailedTask(null, park).map(this::request);
  }

  /** The request to restart after the chain has failed the task. */
  public String failedInChain(SourceRecord record, Diagnosis.Scope scope, Runnable park) {
    Suspects.Verdict verdict = suspects.failed(record, isAlone(), scope);
    if (verdict.parks()) {
      park.run();
    }
    return request(new Culprits.Found(RestartRequest.Reason.FAILED, verdict.note()));
  }

  private String request(Culprits.Found found) {
    return new RestartRequest(found.reason(), nowMillis(), found.topic(), Map.of()).text();
  }
}
