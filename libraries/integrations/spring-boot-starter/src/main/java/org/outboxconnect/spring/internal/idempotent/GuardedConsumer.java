package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.util.CollectionUtils;

/**
 * Intercepts the calls that an {@link IdempotentContainer} makes to one Kafka consumer, and passes
 * its polls, commits and revocations to a {@link RestoreGuard}. Spring's {@code
 * OffsetAndMetadataProvider} would not do, because it is not told the partition of an offset.
 *
 * <p>This class also reads a topic from its beginning if a consumer of the listener has found it
 * missing. Such a topic is often created for its first event, which {@code
 * auto.offset.reset=latest} would skip. Not thread-safe.
 */
final class GuardedConsumer implements MethodInterceptor {
  private final Consumer<Object, Object> consumer;
  private final IdempotentContainer hooked;
  private final StoredProgress stored;
  private final RestoreGuard guard;
  private final boolean startsAtBeginning;
  private boolean hasCheckedTopics;

  private GuardedConsumer(
      Consumer<Object, Object> consumer, IdempotentContainer hooked, StoredProgress stored) {
    this.consumer = consumer;
    this.hooked = hooked;
    this.stored = stored;
    this.guard = new RestoreGuard(consumer, hooked, stored);
    this.startsAtBeginning = hooked.startsAtBeginning();
  }

  /** Wraps the consumer, unless its container stores no progress. */
  @SuppressWarnings("unchecked")
  static Consumer<Object, Object> around(
      Consumer<Object, Object> consumer, IdempotentContainer hooked) {
    StoredProgress stored = hooked.progress().orElse(null);
    if (stored == null) {
      return consumer;
    }
    ProxyFactory proxy = new ProxyFactory(consumer);
    proxy.addAdvice(new GuardedConsumer(consumer, hooked, stored));
    return (Consumer<Object, Object>) proxy.getProxy(consumer.getClass().getClassLoader());
  }

  @Override
  @SuppressWarnings("unchecked")
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    String name = call.getMethod().getName();
    @Nullable Object[] arguments = call.getArguments();
    if (name.equals("poll")) {
      checkTopics();
      ConsumerRecords<?, ?> records = (ConsumerRecords<?, ?>) requireNonNull(call.proceed());
      return guard.admits(records) ? records : ConsumerRecords.empty();
    } else if (name.equals("position")) {
      // A container that names its partitions asks for their positions before its first poll.
      checkTopics();
    } else if (name.equals("seek") && arguments[0] instanceof TopicPartition partition) {
      call.proceed();
      guard.afterSeek(partition);
      return null;
    } else if (name.equals("subscribe")
        && arguments.length == 2
        && arguments[1] instanceof ConsumerRebalanceListener springs) {
      arguments[1] = new Rebalances(springs);
    } else if ((name.equals("commitSync") || name.equals("commitAsync"))
        && arguments.length > 0
        && arguments[0] instanceof Map<?, ?> offsets) {
      arguments[0] = guard.beforeCommit((Map<TopicPartition, OffsetAndMetadata>) offsets);
    } else if (name.equals("close")) {
      guard.close();
    }
    return call.proceed();
  }

  private void checkTopics() {
    if (hasCheckedTopics || startsAtBeginning) {
      return;
    }
    retry(() -> {
      for (String topic : hooked.topics()) {
        if (CollectionUtils.isEmpty(consumer.partitionsFor(topic))) {
          stored.noteMissing(topic);
        }
      }
    });
    // Only a container that names its partitions already has an assignment.
    seekInLateTopics(consumer.assignment());
    hasCheckedTopics = true;
  }

  private void seekInLateTopics(Collection<TopicPartition> partitions) {
    if (partitions.isEmpty() || startsAtBeginning) {
      return;
    }
    retry(() -> {
      Set<TopicPartition> unread = new HashSet<>(partitions);
      Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(Set.copyOf(unread));
      unread.removeIf(partition -> committed.get(partition) != null);
      if (!unread.isEmpty()) {
        stored.unreadSinceMissing(unread).forEach(each -> consumer.seekToBeginning(Set.of(each)));
      }
    });
  }

  private interface Step {
    void run() throws SQLException;
  }

  /** Waits out an outage, because the container would go on to commit the end of a partition. */
  private void retry(Step step) {
    while (hooked.container.isRunning()) {
      try {
        step.run();
        return;
      } catch (SQLException | TimeoutException e) {
        guard.noteFailure(e);
        LockSupport.parkNanos(RestoreGuard.BUSY_INTERVAL);
      } catch (WakeupException _) {
        // The loop's condition tells whether the container stops.
      }
    }
    throw new WakeupException();
  }

  /** Runs around the rebalance listener of Spring Kafka, which commits offsets. */
  private final class Rebalances implements ConsumerRebalanceListener {
    private final ConsumerRebalanceListener springs;

    Rebalances(ConsumerRebalanceListener springs) {
      this.springs = springs;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      seekInLateTopics(partitions);
      springs.onPartitionsAssigned(partitions);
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
        guard.release(partitions);
      }
    }
  }
}
