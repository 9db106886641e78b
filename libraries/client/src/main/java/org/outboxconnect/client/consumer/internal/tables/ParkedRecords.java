package org.outboxconnect.client.consumer.internal.tables;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * The dead letters that affect one batch of polled records. A dead letter affects the batch in two
 * cases. Either the dead letter is itself one of the batch's records, or it blocks one of them.
 * With {@link KeyPolicy#WAIT}, a dead letter <i>blocks</i> the later records that have the same
 * topic and key, which means that those records have to wait for it. Not thread-safe.
 */
public final class ParkedRecords {

  private final KeyPolicy policy;
  private final Set<RecordPosition> positions = new HashSet<>();
  private final Map<Key, List<RecordPosition>> byKey = new HashMap<>();
  private final List<DeadLetter> redelivered = new ArrayList<>();

  /** Creates an empty set of dead letters. */
  public ParkedRecords(KeyPolicy policy) {
    this.policy = policy;
  }

  /** Adds a record that is being dead-lettered. */
  public void add(Received record) {
    positions.add(record.position());
    addKey(record.position(), record.key());
  }

  /** Adds a record that Kafka has redelivered in this batch, and that is already a dead letter. */
  void addRedelivered(DeadLetter letter) {
    positions.add(letter.record().position());
    redelivered.add(letter);
  }

  /**
   * Notes that the key has a dead letter at this position, so that later records of the key wait.
   * Unlike {@link #add}, this method does not make {@link #contains} return true for a record at
   * that position.
   */
  void addKey(RecordPosition position, @Nullable String key) {
    if (key != null && policy == KeyPolicy.WAIT) {
      byKey.computeIfAbsent(new Key(position.topic(), key), any -> new ArrayList<>()).add(position);
    }
  }

  /** Whether no dead letter affects the batch. */
  public boolean isEmpty() {
    return positions.isEmpty() && byKey.isEmpty();
  }

  /** The records that Kafka has redelivered in this batch, and that were already dead letters. */
  public List<DeadLetter> redelivered() {
    return redelivered;
  }

  /** Whether the record itself is a dead letter, as opposed to another record of its key. */
  public boolean contains(Received record) {
    return !positions.isEmpty() && positions.contains(record.position());
  }

  /** Whether the record's key has a dead letter at a lower offset or in another partition. */
  public boolean blocks(Received record) {
    RecordPosition own = record.position();
    return !byKey.isEmpty()
        && Key.of(record).map(byKey::get).orElse(List.of()).stream()
            .anyMatch(
                other -> other.partition() != own.partition() || other.offset() < own.offset());
  }

  record Key(String topic, String text) {
    static Optional<Key> of(Received record) {
      return Optional.ofNullable(record.key()).map(text -> new Key(record.raw().topic(), text));
    }
  }
}
