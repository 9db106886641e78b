package org.outboxconnect.connect.internal.cdc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.SimulatedDelivery;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;

/** Stands in for {@link CdcTask}: the same relay and delivery, with what a simulation supplies. */
public final class SimulatedTask {

  /** A pass over the held events can take many polls that return nothing. */
  private static final int MAX_BUSY_POLLS = 500;

  private final Ticker ticker;
  private final RelaySource source;
  private final Delivery delivery;
  private final Relay relay;
  private boolean isAtGate;
  private int busyPolls;

  public SimulatedTask(
      CdcConfig config,
      Supplier<CdcStore> database,
      ReaderLock lock,
      boolean isTransactional,
      Supplier<Position> storedOffset,
      Supplier<ExecutorService> threads,
      Ticker ticker,
      SimulatedDelivery surroundings) {
    Progress progress = new Progress();
    this.ticker = ticker;
    this.source = new RelaySource(config);
    this.delivery =
        surroundings.start(new ConnectorModel(config.given()), source.inspector, source);
    TaskServices services =
        new TaskServices(
            config,
            storedOffset,
            name -> threads.get(),
            passingOpenGate(),
            delivery.gate(),
            progress,
            lock,
            isTransactional,
            source.parking(delivery, progress.parking));
    SlotSession.Opener secondSlot =
        () -> {
          throw new AssertionError("The outboxes are registered with the slot");
        };
    this.relay =
        source.start(
            delivery, services, () -> strict(Session.open(services, database.get(), secondSlot)));
  }

  /**
   * Skips each poll's first wait if the gate is open, because a simulated wait never ends early.
   */
  private Ticker passingOpenGate() {
    return new Ticker() {
      @Override
      public long nanos() {
        return ticker.nanos();
      }

      @Override
      public long blockFor(long millis) {
        boolean passes = isAtGate && SimulatedDelivery.isOpen(delivery);
        isAtGate = false;
        return ticker.blockFor(passes ? 0 : millis);
      }
    };
  }

  /** Fails the simulation at a session's own defect, after which the relay would only reconnect. */
  private static SlotSession strict(SlotSession session) {
    return (SlotSession)
        Proxy.newProxyInstance(
            SlotSession.class.getClassLoader(),
            new Class<?>[] {SlotSession.class},
            (proxy, method, arguments) -> {
              try {
                return method.invoke(session, arguments);
              } catch (InvocationTargetException failure) {
                Throwable cause = failure.getCause();
                throw cause instanceof RuntimeException && !(cause instanceof ConnectException)
                    ? new AssertionError("The session has a defect", cause)
                    : cause;
              }
            });
  }

  public List<SourceRecord> poll() throws InterruptedException {
    long start = ticker.nanos();
    isAtGate = true;
    List<SourceRecord> records = delivery.poll();
    boolean hasWaited = TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - start) > 0;
    busyPolls = records.isEmpty() && !hasWaited ? busyPolls + 1 : 0;
    if (busyPolls == MAX_BUSY_POLLS) {
      throw new AssertionError("The task neither sends nor waits");
    }
    return records;
  }

  /** Reads records, and fails at the last moment before the gate would have them. */
  public void pollAndFail(Supplier<RuntimeException> failure) throws InterruptedException {
    if (SimulatedDelivery.isOpen(delivery) && delivery.gate().isEmpty()) {
      relay.fillGate(records -> {
        if (records.isEmpty()) {
          return records;
        }
        throw failure.get();
      });
    }
  }

  public boolean isAlone(SourceRecord record) {
    return SimulatedDelivery.isAlone(delivery, record);
  }

  public void commitRecord(SourceRecord record, RecordMetadata metadata) {
    delivery.commitRecord(record, metadata);
  }

  public void commitTransaction() {
    delivery.commit();
  }

  public void commit() {
    source.commit();
  }

  public void stop() {
    delivery.stop();
    source.close(new CompletableFuture<>());
  }
}
