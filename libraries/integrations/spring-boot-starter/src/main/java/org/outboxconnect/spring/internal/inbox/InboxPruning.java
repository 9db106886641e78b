package org.outboxconnect.spring.internal.inbox;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.springframework.context.ApplicationContext;

/** Prunes the inbox of the starter's consumers and of those that {@link InboxSource} beans name. */
final class InboxPruning implements HousekeepingTask {

  private final ApplicationContext context;
  private final ConsumerRegistry registry;
  private final Supplier<Set<DataSource>> dataSources;
  private final ListenerProperties.Pruning properties;
  private final OutboxProperties.Inbox inbox;

  InboxPruning(
      ApplicationContext context,
      ConsumerRegistry registry,
      Supplier<Set<DataSource>> dataSources,
      ListenerProperties.Pruning properties,
      OutboxProperties.Inbox inbox) {
    this.context = context;
    this.registry = registry;
    this.dataSources = dataSources;
    this.properties = properties;
    this.inbox = inbox;
  }

  @Override
  public String name() {
    return "inbox-pruning";
  }

  @Override
  public void run() throws SQLException {
    List<Subscription> subscriptions = registry.subscriptions();
    List<InboxSource> sources = new ArrayList<>();
    for (Subscription each : subscriptions) {
      sources.add(InboxSource.of(each.name(), each.kafka(), each.topics().toArray(String[]::new)));
    }
    List<IdempotentConsumers.Reader> readers =
        context.getBeanProvider(IdempotentConsumers.class).stream()
            .flatMap(consumers -> consumers.readers().stream())
            .toList();
    readers.forEach(reader -> sources.add(reader.source()));
    context.getBeanProvider(InboxSource.class).forEach(sources::add);
    if (sources.isEmpty()) {
      return;
    }
    InboxPruner.Builder pruner =
        InboxPruner.builder()
            .kafka(
                subscriptions.isEmpty()
                    ? readers.stream()
                        .map(IdempotentConsumers.Reader::kafka)
                        .findFirst()
                        .orElseGet(() -> KafkaClientSettings.of(context))
                    : subscriptions.get(0).kafka("pruner"))
            .keep(properties.keep());
    sources.forEach(pruner::source);
    String schema = inbox.getSchema();
    if (schema != null) {
      pruner.schema(schema);
    }
    if (properties.acceptOffsetsSetBack()) {
      pruner.acceptOffsetsSetBack();
    }
    if (properties.acceptOffsetsExpire()) {
      pruner.acceptOffsetsExpire();
    }
    Set<DataSource> databases =
        new LinkedHashSet<>(
            subscriptions.isEmpty() && !readers.isEmpty() ? Set.of() : dataSources.get());
    readers.forEach(reader -> databases.add(reader.database()));
    for (DataSource database : databases) {
      pruner.dataSource(database).build().prune(); // logs why, if it refuses
    }
  }
}
