package org.outboxconnect.storetests;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.TestEvent;

/** An outbox for the store contract, under {@link OutboxRelay}. */
@SuppressWarnings("try")
final class DocumentOutbox implements OutboxUnderTest {

  private final TestStore store;
  private final OutboxAdmin admin;
  private final List<TcpProxy> proxies = new ArrayList<>();

  DocumentOutbox(TestStore store) {
    this.store = store;
    this.admin = store.outbox();
    store.install();
  }

  /** The contract appends one event in each. */
  @Override
  public Transaction begin() {
    Deque<TestStore.Open> open = new ArrayDeque<>();
    return new Transaction() {
      @Override
      public void append(TestEvent event) throws Exception {
        append(event.toOutboxEvent());
      }

      @Override
      public void append(OutboxEvent event) throws Exception {
        open.add(store.begin(List.of(event)));
      }

      @Override
      public void commit() throws Exception {
        open.remove().end(true);
      }

      @Override
      public void close() throws Exception {
        if (!open.isEmpty()) {
          open.remove().end(false);
        }
      }
    };
  }

  @Override
  public void writeAll(List<TestEvent> events) {
    Items.chunks(events.stream().map(TestEvent::toOutboxEvent).toList(), 90).forEach(store::write);
  }

  @Override
  public OptionalLong reads() {
    return OptionalLong.of(
        store.examined().orElse(proxies.stream().mapToLong(TcpProxy::carriedBytes).sum()));
  }

  @Override
  public Relay startRelay(Map<String, String> settings) throws IOException {
    TcpProxy proxy = TcpProxy.to("127.0.0.1", store.port());
    proxies.add(proxy);
    OutboxRelay.Builder builder =
        TestStore.relay(store.url(proxy.port())).setting("session.timeout.ms", "10000");
    settings.forEach(builder::setting);
    OutboxRelay relay = builder.start();
    return new Relay() {
      @Override
      public AutoCloseable freeze() {
        proxy.stall();
        return proxy::restore;
      }

      @Override
      public void close() {
        relay.close();
        proxy.close();
      }
    };
  }

  @Override
  public Status status() {
    RelayStatus status = admin.status();
    return new Status(
        status.waiting(),
        status.parked().count(),
        status.errors().count(),
        status.instances().size(),
        status.instances().stream().mapToInt(RelayStatus.Instance::buckets).sum(),
        status.maxEventAge());
  }

  /** A relay whose mark has failed may be between two leases. */
  @Override
  public int revokeOwnership() {
    boolean hasOwner = Wait.until(TestStore.PATIENCE, () -> status().owners() > 0);
    store.clearLeases();
    return hasOwner ? 1 : 0;
  }

  @Override
  public AutoCloseable blockMarking() throws Exception {
    return store.blockMarking();
  }

  @Override
  public void releaseParked() {
    admin
        .parked()
        .release(admin.parked().list(null, 100).stream().map(ParkedEvents.Parked::id).toList());
  }

  @Override
  public void discard(UUID eventId) {
    admin.parked().discard(List.of(eventId.toString()));
  }

  @Override
  public long cleanUp() {
    return admin.cleanUp(Duration.ZERO);
  }

  @Override
  public void replay(String aggregateType, String aggregateId) {
    admin
        .replay(
            new OutboxAdmin.Selection(null, aggregateType, aggregateId, null, null, null),
            UUID.randomUUID(),
            null)
        .advance(100);
  }

  @Override
  public void close() {
    store.close();
  }
}
