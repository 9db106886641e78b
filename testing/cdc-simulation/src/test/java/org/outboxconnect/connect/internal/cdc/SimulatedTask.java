package org.outboxconnect.connect.internal.cdc;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.PayloadFormats;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.hold.Triage;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.delivery.SimulatedDelivery;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;

/** Stands in for {@link CdcTask}: the same {@link Relay}, with what a simulation supplies. */
public final class SimulatedTask {

  private final SimulatedDelivery delivery;
  private final Relay relay;

  public SimulatedTask(
      CdcConfig config,
      Supplier<CdcStore> database,
      Supplier<Position> storedOffset,
      Supplier<ExecutorService> threads,
      Ticker ticker,
      SimulatedDelivery delivery) {
    ConnectorModel connector = new ConnectorModel(config.given());
    Progress progress = new Progress();
    Triage triage =
        new Triage(
            connector,
            delivery.topics,
            new ChangeInspector(config.given()),
            new PayloadFormats(config.given(), config.sendTimes()));
    this.delivery = delivery;
    this.relay =
        new Relay(
            new TaskServices(
                config,
                database::get,
                storedOffset,
                name -> threads.get(),
                ticker,
                delivery.gate,
                progress,
                connector.parks()
                    ? new Parking(triage, delivery.suspects, progress.parking)
                    : null));
  }

  /** The admission is the last code that can fail before the gate has the records. */
  public List<SourceRecord> poll(UnaryOperator<List<SourceRecord>> admission)
      throws InterruptedException {
    delivery.beginPoll();
    if (!delivery.gate.awaitOpen(0)) {
      return List.of();
    } else if (delivery.gate.isEmpty()) {
      relay.fillGate(admission::apply);
    }
    return delivery.gate.release();
  }

  public void commit() {
    relay.commit();
  }

  public void parkRefused(SourceRecord record, String cause) {
    relay.parkRefused(record, cause);
  }

  public void stop() {
    relay.close();
  }
}
