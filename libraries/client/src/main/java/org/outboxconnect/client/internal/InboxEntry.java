package org.outboxconnect.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What an inbox stores for one record. Records with different keys or event types can share an
 * event ID, as those do that Kafka Streams derives from one event. The first of them gets the row
 * of that ID, with hashes that tell it from the others. Each of the others gets a row under its
 * <i>own ID</i>.
 *
 * <p>Inboxes store these values, and the SQL function {@code inbox_first_record} derives them too,
 * so the way in which they are derived must never change.
 *
 * @param ownId the ID from {@link RecordIds#ofKeyAndType}; null if the record's ID is unique
 */
public record InboxEntry(UUID id, @Nullable UUID ownId, Hashes hashes, Kind kind) {

  /** The ID of a replay's copy for another consumer. Every inbox takes it for a duplicate. */
  public static final UUID FOR_ANOTHER = UUID.fromString("00000000-0000-8000-8000-6f7468657273");

  /** Says whether other records can have the entry's ID. */
  public enum Kind {
    /** The ID alone decides which records are the same. */
    UNIQUE,
    /** A record with another key or type may have the ID. */
    SHAREABLE,
    /** A record with another key or type is known to have the ID. */
    REUSED
  }

  /**
   * The hashes of a record's key and event type.
   *
   * @param key negative if it is the hash of a key's text instead of its bytes
   */
  public record Hashes(@Nullable Long key, @Nullable Long type) {
    /** The hashes of a row that matches every record. */
    public static final Hashes NONE = new Hashes(null, null);

    /** Whether nothing shows that the two are of different records. */
    public boolean matches(Hashes other) {
      return (!isKeyComparableWith(other) || same(key, other.key)) && same(type, other.type);
    }

    /** Whether both have a key hash, and these are of the same form of their keys. */
    public boolean isKeyComparableWith(Hashes other) {
      return key != null && other.key != null && (key < 0) == (other.key < 0);
    }

    private static boolean same(@Nullable Long one, @Nullable Long other) {
      return one == null || other == null || one.equals(other);
    }
  }

  /** Returns the entry of a record that its ID alone identifies. */
  public static InboxEntry unique(UUID id) {
    return new InboxEntry(id, null, Hashes.NONE, Kind.UNIQUE);
  }

  /** Returns the entry of a record with this key and event type. */
  public static InboxEntry of(UUID id, byte @Nullable [] key, @Nullable String type) {
    long keyHash = hash(key == null ? "none" : HexFormat.of().formatHex(key));
    return of(id, key, keyHash, type);
  }

  /** Like {@link #of}, for a deserialized key whose bytes are unknown. */
  public static InboxEntry ofKeyText(UUID id, String key, @Nullable String type) {
    return of(id, key.getBytes(UTF_8), ~hash(key), type);
  }

  private static InboxEntry of(
      UUID id, byte @Nullable [] key, long keyHash, @Nullable String type) {
    Hashes hashes = new Hashes(keyHash, type == null ? null : hash(type));
    return new InboxEntry(id, RecordIds.ofKeyAndType(id, key, type), hashes, Kind.SHAREABLE);
  }

  /** Returns the last 62 bits of the text's MD5 digest. */
  private static long hash(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).getLeastSignificantBits() & (-1L >>> 2);
  }

  /** Returns this entry for a record whose ID is known to belong to another record. */
  public InboxEntry reused() {
    return kind == Kind.SHAREABLE ? new InboxEntry(id, ownId, hashes, Kind.REUSED) : this;
  }

  /** The ID of the record's row. */
  public UUID rowId() {
    return kind == Kind.REUSED && ownId != null ? ownId : id;
  }

  /** The IDs of all rows that an inbox may have inserted for the record. */
  public List<UUID> rowIds() {
    return kind == Kind.SHAREABLE && ownId != null ? List.of(id, ownId) : List.of(rowId());
  }
}
