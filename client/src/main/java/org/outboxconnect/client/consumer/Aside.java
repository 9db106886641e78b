package org.outboxconnect.client.consumer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The records that are set aside, as far as they matter to a batch. For one thread. */
final class Aside {

  private final KeyPolicy policy;
  private final Set<RecordPosition> positions = new HashSet<>();
  private final Map<Key, List<RecordPosition>> ofKey = new HashMap<>();
  private final List<DeadLetter> redelivered = new ArrayList<>();

  Aside(KeyPolicy policy) {
    this.policy = policy;
  }

  Aside copy() {
    Aside copy = new Aside(policy);
    copy.positions.addAll(positions);
    ofKey.forEach((key, aside) -> copy.ofKey.put(key, new ArrayList<>(aside)));
    return copy;
  }

  void add(RecordPosition position, @Nullable String key) {
    positions.add(position);
    addKey(position, key);
  }

  /** Adds a record of the batch that was dead-lettered at an earlier delivery. */
  void addRedelivered(DeadLetter letter) {
    positions.add(letter.record().position());
    redelivered.add(letter);
  }

  boolean isEmpty() {
    return positions.isEmpty() && ofKey.isEmpty();
  }

  List<DeadLetter> redelivered() {
    return redelivered;
  }

  /** Makes later records of the key wait, without identifying the record at that position. */
  void addKey(RecordPosition position, @Nullable String key) {
    if (key != null && policy == KeyPolicy.WAIT) {
      ofKey.computeIfAbsent(new Key(position.topic(), key), any -> new ArrayList<>()).add(position);
    }
  }

  /** Whether this very record is set aside. */
  boolean contains(Received record) {
    return positions.contains(record.position());
  }

  /**
   * Whether it has to wait for an earlier one; what is aside in another partition counts as that.
   */
  boolean blocks(Received record) {
    RecordPosition own = record.position();
    for (RecordPosition other : Key.of(record).map(ofKey::get).orElse(List.of())) {
      if (other.partition() != own.partition() || other.offset() < own.offset()) {
        return true;
      }
    }
    return false;
  }

  /** What records must share to wait for each other. */
  record Key(String topic, String text) {

    /** Empty for a record without a key. */
    static Optional<Key> of(Received record) {
      return Optional.ofNullable(record.key()).map(text -> new Key(record.raw().topic(), text));
    }
  }
}
