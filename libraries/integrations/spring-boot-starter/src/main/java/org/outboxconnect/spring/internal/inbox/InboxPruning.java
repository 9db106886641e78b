package org.outboxconnect.spring.internal.inbox;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.IdempotentConsumers.Reader;
import org.outboxconnect.spring.internal.KafkaClientSettings;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.springframework.context.ApplicationContext;

/**
 * The housekeeping job that deletes old inbox rows. It covers the consumers that the starter
 * manages, and any further consumers that the application declares with {@link InboxSource} beans.
 */
final class InboxPruning implements HousekeepingTask {

  private static final String SERVERS = "bootstrap.servers";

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
    List<Reader> readers =
        context.getBeanProvider(IdempotentConsumers.class).stream()
            .flatMap(consumers -> consumers.readers().stream())
            .toList();
    readers.forEach(reader -> sources.add(reader.source()));
    context.getBeanProvider(InboxSource.class).forEach(sources::add);
    if (sources.isEmpty()) {
      return;
    }
    Map<String, Object> kafka =
        subscriptions.isEmpty()
            ? readers.stream()
                .map(Reader::kafka)
                .findFirst()
                .orElseGet(() -> KafkaClientSettings.of(context))
            : subscriptions.get(0).kafka("pruner");
    for (Reader reader : readers) {
      if (!Objects.equals(reader.kafka().get(SERVERS), kafka.get(SERVERS))
          && canBeRedelivered(reader)) {
        return;
      }
    }
    Set<DataSource> databases =
        new LinkedHashSet<>(
            subscriptions.isEmpty() && !readers.isEmpty() ? Set.of() : dataSources.get());
    readers.forEach(reader -> databases.add(reader.database()));
    for (DataSource database : databases) {
      // If pruning is unsafe, the pruner deletes nothing and logs the reason.
      pruner(kafka, sources, database).prune();
    }
  }

  /**
   * Whether the Kafka cluster of an {@code @Idempotent} listener could redeliver events whose inbox
   * rows would be pruned. If so, this method logs the reasons. The pruner itself checks only one
   * Kafka cluster. A listener that reads a different cluster needs this separate check, because a
   * topic of the same name can have a different retention in that cluster.
   */
  private boolean canBeRedelivered(Reader reader) throws SQLException {
    List<PruneReason> reasons =
        pruner(reader.kafka(), List.of(reader.source()), reader.database())
            .check()
            .reasons()
            .stream()
            .filter(reason -> reason.kind() != PruneReason.Kind.CONSUMER_UNKNOWN)
            .toList();
    reasons.forEach(reason -> LogFactory.getLog(InboxPruner.class).warn(reason.message()));
    return !reasons.isEmpty();
  }

  private InboxPruner pruner(
      Map<String, Object> kafka, List<InboxSource> sources, DataSource database) {
    InboxPruner.Builder pruner =
        InboxPruner.builder().kafka(kafka).dataSource(database).keep(properties.keep());
    sources.forEach(pruner::source);
    Optional.ofNullable(inbox.getSchema()).ifPresent(pruner::schema);
    if (properties.acceptOffsetsSetBack()) {
      pruner.acceptOffsetsSetBack();
    }
    if (properties.acceptOffsetsExpire()) {
      pruner.acceptOffsetsExpire();
    }
    return pruner.build();
  }
}
