package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ReusedIds;

/**
 * Remembers the key and event type to which each recent ID belongs, so that the consumer notices a
 * record that reuses the ID of another. The inbox stores only the ID. Thread-safe.
 *
 * <p>A record <em>owns</em> its ID if this process has inserted the ID into the inbox for it, or
 * has dead-lettered it. A record that the inbox reports as a duplicate does not become an owner,
 * because the row may be of another record. Otherwise a redelivery of that other record would look
 * like a reuse, and a redrive would apply it a second time.
 */
public final class IdOwners {

  private static final int CAPACITY = 20_000;
  private static final long ABSENT = -1;

  /**
   * The owners by ID, oldest ID first. An ID can have several owners, because the database of each
   * tenant has an inbox of its own.
   */
  private final Map<UUID, List<Owner>> owners = new LinkedHashMap<>();

  private final ReusedIds contents =
      new ReusedIds(
          "if a producer such as Kafka Streams copies headers, set idFunction(…), or in Spring Boot declare an IdFunction bean");

  /** Why a record owns its ID. */
  public enum Claim {
    /** The ID was inserted into the inbox for the record. */
    APPLIED,
    /** The record is a dead letter, and needs the ID for its redrive. */
    DEAD_LETTER
  }

  /** Holds checksums of the key and the type, so that long keys take no more memory. */
  private record Owner(Claim claim, long key, long type) {

    static Owner of(Claim claim, Received.WithMessage record) {
      String type = record.message().eventType();
      return new Owner(
          claim,
          checksum(record.raw().key()),
          checksum(type == null ? null : type.getBytes(UTF_8)));
    }

    /** A missing type matches any type, because not every relay sends the event's type. */
    boolean matches(Owner other) {
      return key == other.key && (type == other.type || type == ABSENT || other.type == ABSENT);
    }
  }

  /**
   * Claims an ID that the inbox did not have. Returns false if the ID belongs to a dead letter with
   * another key or type, which a redrive would then skip as a duplicate.
   */
  public synchronized boolean claimNew(Received.WithMessage record) {
    if (record.idKind() != Received.IdKind.OF_EVENT) {
      return true;
    }
    Owner own = Owner.of(Claim.APPLIED, record);
    for (Owner owner : ownersOf(record)) {
      if (owner.claim == Claim.DEAD_LETTER) {
        if (!owner.matches(own)) {
          return false;
        }
        break;
      }
    }
    add(record, own);
    noteContent(record);
    return true;
  }

  /** Claims the ID for a dead letter. Returns whether the ID has an owner that differs from it. */
  public synchronized boolean claimForDeadLetter(Received.WithMessage record) {
    if (record.idKind() != Received.IdKind.OF_EVENT) {
      return false;
    }
    Owner own = Owner.of(Claim.DEAD_LETTER, record);
    add(record, own);
    return ownersOf(record).stream().anyMatch(owner -> !owner.matches(own));
  }

  /** Withdraws the record's claim, for example because its transaction is rolled back. */
  public synchronized void release(Received.WithMessage record, Claim claim) {
    Owner own = Owner.of(claim, record);
    owners.computeIfPresent(
        record.inboxId(), (id, known) -> known.stream().filter(each -> !each.equals(own)).toList());
  }

  /**
   * Whether the inbox row that makes this record a duplicate was inserted for another key or type.
   * If not, this method warns when the record's content differs from that of an earlier one.
   */
  public synchronized boolean isAppliedForAnother(Received.WithMessage record) {
    if (record.idKind() != Received.IdKind.OF_EVENT) {
      return false;
    }
    List<Owner> applied =
        ownersOf(record).stream().filter(owner -> owner.claim == Claim.APPLIED).toList();
    if (!applied.isEmpty()
        && applied.stream().noneMatch(Owner.of(Claim.APPLIED, record)::matches)) {
      return true;
    }
    noteContent(record);
    return false;
  }

  private List<Owner> ownersOf(Received.WithMessage record) {
    return owners.getOrDefault(record.inboxId(), List.of());
  }

  private void add(Received.WithMessage record, Owner own) {
    List<Owner> known = owners.putIfAbsent(record.inboxId(), List.of(own));
    if (known != null && !known.contains(own)) {
      List<Owner> all = new ArrayList<>(known);
      all.add(own);
      owners.put(record.inboxId(), all);
    } else if (owners.size() > CAPACITY) {
      owners.remove(owners.keySet().iterator().next());
    }
  }

  private void noteContent(Received.WithMessage record) {
    var raw = record.raw();
    int content = Objects.hash(checksum(raw.value()), record.key(), record.message().eventType());
    contents.note(record.inboxId(), content, raw.topic(), raw.partition(), raw.offset());
  }

  private static long checksum(byte @Nullable [] bytes) {
    if (bytes == null) {
      return ABSENT;
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return checksum.getValue();
  }
}
