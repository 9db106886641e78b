package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.util.CollectionUtils;

/**
 * Intercepts the calls that an {@link IdempotentContainer} makes to one Kafka consumer, and passes
 * its polls, commits and revocations to a {@link RestoreGuard}. Spring's {@code
 * OffsetAndMetadataProvider} would not do, because it is not told the partition of an offset.
 *
 * <p>This class also reads a topic from its beginning if it appears after the consumer has started.
 * Such a topic is often created for its first event, which {@code auto.offset.reset=latest} would
 * skip. Not thread-safe.
 */
final class GuardedConsumer implements MethodInterceptor {
  private final Consumer<Object, Object> consumer;
  private final @Nullable RestoreGuard guard;
  private final Deque<String> uncheckedTopics = new ArrayDeque<>();
  private final Set<String> missingAtStart = new HashSet<>();

  private GuardedConsumer(Consumer<Object, Object> consumer, IdempotentContainer hooked) {
    this.consumer = consumer;
    this.guard =
        hooked.progress().map(each -> new RestoreGuard(consumer, hooked, each)).orElse(null);
    if (!"earliest".equals(hooked.settings().get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG))) {
      uncheckedTopics.addAll(new HashSet<>(hooked.topics()));
    }
  }

  @SuppressWarnings("unchecked")
  static Consumer<Object, Object> around(
      Consumer<Object, Object> consumer, IdempotentContainer hooked) {
    ProxyFactory proxy = new ProxyFactory(consumer);
    proxy.addAdvice(new GuardedConsumer(consumer, hooked));
    return (Consumer<Object, Object>) proxy.getProxy(consumer.getClass().getClassLoader());
  }

  @Override
  @SuppressWarnings("unchecked")
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    String name = call.getMethod().getName();
    @Nullable Object[] arguments = call.getArguments();
    if (name.equals("poll")) {
      return poll(call);
    } else if (name.equals("position")) {
      // A container that names its partitions asks for their positions before its first poll.
      findMissingTopics();
    } else if (name.equals("subscribe")
        && arguments.length == 2
        && arguments[1] instanceof ConsumerRebalanceListener springs) {
      arguments[1] = new Rebalances(springs);
    } else if (guard != null
        && (name.equals("commitSync") || name.equals("commitAsync"))
        && arguments.length > 0
        && arguments[0] instanceof Map<?, ?> offsets) {
      arguments[0] = guard.beforeCommit((Map<TopicPartition, OffsetAndMetadata>) offsets);
    } else if (guard != null && name.equals("close")) {
      guard.close();
    }
    return call.proceed();
  }

  private ConsumerRecords<?, ?> poll(MethodInvocation call) throws Throwable {
    try {
      findMissingTopics();
    } catch (TimeoutException brokersAreUnavailable) {
      return ConsumerRecords.empty();
    }
    ConsumerRecords<?, ?> records = (ConsumerRecords<?, ?>) requireNonNull(call.proceed());
    return guard == null || guard.admits(records) ? records : ConsumerRecords.empty();
  }

  private void findMissingTopics() {
    while (!uncheckedTopics.isEmpty()) {
      String topic = uncheckedTopics.element();
      if (CollectionUtils.isEmpty(consumer.partitionsFor(topic))) {
        missingAtStart.add(topic);
        // Only a container that names its partitions already has an assignment.
        consumer.assignment().stream()
            .filter(partition -> partition.topic().equals(topic))
            .forEach(partition -> consumer.seekToBeginning(Set.of(partition)));
      }
      uncheckedTopics.remove();
    }
  }

  /** Runs around the rebalance listener of Spring Kafka, which commits offsets. */
  private final class Rebalances implements ConsumerRebalanceListener {
    private final ConsumerRebalanceListener springs;

    Rebalances(ConsumerRebalanceListener springs) {
      this.springs = springs;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      try {
        Set<TopicPartition> unread = new HashSet<>(partitions);
        unread.removeIf(partition -> !missingAtStart.contains(partition.topic()));
        if (!unread.isEmpty()) {
          Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(unread);
          unread.stream()
              .filter(partition -> committed.get(partition) == null)
              .forEach(partition -> consumer.seekToBeginning(Set.of(partition)));
        }
      } finally {
        springs.onPartitionsAssigned(partitions);
      }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      release(partitions, () -> springs.onPartitionsRevoked(partitions));
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      release(partitions, () -> springs.onPartitionsLost(partitions));
    }

    private void release(Collection<TopicPartition> partitions, Runnable lastCommit) {
      try {
        lastCommit.run();
      } finally {
        if (guard != null) {
          guard.release(partitions);
        }
      }
    }
  }
}
