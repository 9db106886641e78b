package org.outboxconnect.spring.internal.relay;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.RelayHealth;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.spring.internal.MeterNames;
import org.springframework.beans.factory.BeanFactory;

/**
 * Reports the embedded relay's activity as Micrometer metrics. Only an application with Micrometer
 * loads this class.
 */
final class RelayMetrics implements RelayListener {

  private final Counter sent;
  private final Counter published;
  private final Counter refused;
  private final Counter parked;
  private final Counter sessions;
  private final Timer polls;

  private RelayMetrics(MeterRegistry registry, ManagedRelay relay) {
    sent = registry.counter(MeterNames.of("outbox.relay.events.sent", registry));
    published = registry.counter(MeterNames.of("outbox.relay.events.published", registry));
    refused = registry.counter(MeterNames.of("outbox.relay.events.refused", registry));
    parked = registry.counter(MeterNames.of("outbox.relay.events.parked", registry));
    sessions = registry.counter(MeterNames.of("outbox.relay.sessions.opened", registry));
    polls = registry.timer(MeterNames.of("outbox.relay.polls", registry));
    String buckets = MeterNames.of("outbox.relay.buckets", registry);
    // Register the gauge only once. It already exists if the relay has been restarted, or if this
    // is one of the additional relays that TenantRelays starts for the databases of tenants.
    if (registry.find(buckets).gauge() == null) {
      Gauge.builder(buckets, relay, each -> each.health().map(RelayHealth::buckets).orElse(0))
          .register(registry);
    }
  }

  static void addTo(OutboxRelay.Builder builder, BeanFactory beans) {
    beans
        .getBeanProvider(MeterRegistry.class)
        .ifUnique(registry ->
            builder.listener(new RelayMetrics(registry, beans.getBean(ManagedRelay.class))));
  }

  @Override
  public void onSent(int events) {
    sent.increment(events);
  }

  @Override
  public void onPublished() {
    published.increment();
  }

  @Override
  public void onRefused() {
    refused.increment();
  }

  @Override
  public void onParked() {
    parked.increment();
  }

  @Override
  public void onSessionOpened() {
    sessions.increment();
  }

  @Override
  public void onQuery(Duration time) {
    polls.record(time);
  }
}
