package org.outboxconnect.it.inbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.RecordPosition;

/**
 * The control: the loop that many services have, a transaction for each record and the offsets
 * after that, without an inbox. What fails too often is skipped.
 */
final class NaiveConsumer implements Member.Reading, ConsumerRebalanceListener {

  private static final Duration POLL = Duration.ofMillis(200);

  private final Subject subject;
  private final String bootstrapServers;
  private final DataSource dataSource;
  private final Handler handler;
  private final InboxListener listener;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean started;
  private volatile boolean closing;

  NaiveConsumer(
      Subject subject,
      String bootstrapServers,
      DataSource dataSource,
      Handler handler,
      InboxListener listener) {
    this.subject = subject;
    this.bootstrapServers = bootstrapServers;
    this.dataSource = dataSource;
    this.handler = handler;
    this.listener = listener;
  }

  /** What applies a message. */
  interface Handler {
    void handle(Connection connection, RecordPosition position, UUID id) throws SQLException;
  }

  @Override
  public void run() {
    started = true;
    var settings = subject.kafka(bootstrapServers);
    settings.put("enable.auto.commit", false);
    settings.put("auto.offset.reset", "earliest");
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(subject.topic()), this);
      while (!closing) {
        applySome(consumer);
      }
    } finally {
      ended.countDown();
    }
  }

  private void applySome(KafkaConsumer<String, String> consumer) {
    try {
      consumer.poll(POLL).forEach(this::apply);
      consumer.commitSync();
    } catch (CommitFailedException
        | RebalanceInProgressException
        | UnknownMemberIdException
        | StaleMemberEpochException othersHaveThem) {
      // The records come again, to us or to somebody else.
    }
  }

  private void apply(ConsumerRecord<String, String> record) {
    if (record.headers().lastHeader(Topics.ID) == null) {
      return;
    }
    RecordPosition position =
        new RecordPosition(record.topic(), record.partition(), record.offset());
    for (int attempt = 1; attempt <= Plan.ATTEMPTS; attempt++) {
      try (Connection connection = dataSource.getConnection()) {
        applyOnce(connection, position, Topics.id(record));
        listener.applied(1, 0, Duration.ZERO);
        return;
      } catch (SQLException | RuntimeException failure) {
        listener.attemptFailed(position, attempt, failure);
      }
    }
    listener.deadLettered(position, DeadLetterReason.FAILED, Plan.ATTEMPTS);
  }

  private void applyOnce(Connection connection, RecordPosition position, UUID id)
      throws SQLException {
    connection.setAutoCommit(false);
    try {
      handler.handle(connection, position, id);
      connection.commit();
    } finally {
      connection.rollback(); // ends what has failed
      connection.setAutoCommit(true);
    }
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    listener.partitionsAssigned(partitions.size());
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    listener.partitionsRevoked(partitions.size(), false);
  }

  @Override
  public void close() {
    closing = true;
    try {
      if (started) {
        ended.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
