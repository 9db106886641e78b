package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.Line;

/**
 * The state that the relays and operators of an outbox share, such as which relay owns which
 * buckets. A <i>bucket</i> is one of the 64 groups into which the aggregates are divided. The
 * database keeps the state in one record. An instance of this class is an in-memory copy of that
 * record, for use by one thread.
 *
 * <p>The state changes only by compare-and-swap: an update is stored only if the state still has
 * the version that the update has read. Storing the update is called a <i>swap</i>, and increases
 * the version.
 *
 * <p>An event is <i>parked</i> if a relay could not send it and has set it aside. Each parked event
 * has a separate record, called an <i>entry</i> ({@link ParkedEntry}). Entries are written only in
 * the transaction of a swap, so a change of an entry also increases the state's version. An update
 * is therefore stored only if neither the state nor an entry has changed since the update read
 * them.
 */
final class SharedState {

  /**
   * The maximum number of entries that one swap changes. A swap is one transaction, and this limit
   * keeps it below DynamoDB's maximum of 100 actions per transaction.
   */
  static final int MAX_ENTRY_CHANGES = 50;

  private static final long FORMAT = 1;
  private static final int MAX_ATTEMPTS = 30;
  private static final int MAX_TEXT = 1_000;

  /**
   * One relay's current {@link DocumentSession}. The relay owns its buckets for as long as this
   * member is listed in the state.
   */
  static final class Member {
    final String instance;
    final long timeoutMillis;
    final Set<Integer> buckets = new TreeSet<>();
    boolean isBalanced;
    long renewals;

    /**
     * When the relay last renewed its {@link Lease}, which is its time-limited claim to its
     * buckets. This time comes from the relay's clock. It decides whether the relay counts as
     * alive, which matters in two places. The outbox's status reports the live relays, and each
     * relay compares its {@link #destination} only with those of live relays. The time never
     * decides who owns a bucket.
     */
    Instant renewedAt = Instant.EPOCH;

    /** The error of the relay's change feed; empty unless the feed has failed. */
    String feedProblem = "";

    /**
     * A digest of the Kafka cluster and the topics to which the relay sends events. Relays compare
     * their digests to detect two services that share an outbox by mistake. The digest is 0 if the
     * relay has not stored one.
     */
    int destination;

    Member(String instance, long timeoutMillis) {
      this.instance = instance;
      this.timeoutMillis = timeoutMillis;
    }
  }

  /** The relays' sessions, by session ID. */
  final NavigableMap<String, Member> members = new TreeMap<>();

  /**
   * A counter that increases whenever an entry is stored or removed, except by {@link
   * #putUnnoticed}. Relays need to read the entries again only when this counter has changed.
   */
  long entriesVersion;

  long publishErrors;
  String lastError = "";
  Instant lastErrorAt = Instant.EPOCH;
  String hostMessage = "";
  private long version;
  private final Map<String, String> changedEntries = new HashMap<>();

  private SharedState(EventCollection.Versioned stored) {
    version = stored.version();
    Iterator<Line> lines = stored.text().lines().map(Line::new).iterator();
    if (!lines.hasNext()) {
      return;
    }
    Line first = lines.next();
    if (first.number() != FORMAT) {
      throw new Failure.Known(
          Failure.MISSING,
          "A newer version has written the outbox's state",
          "upgrade this program");
    }
    entriesVersion = first.number();
    publishErrors = first.number();
    lastError = first.text();
    lastErrorAt = first.time();
    hostMessage = first.text();
    lines.forEachRemaining(this::addMember);
  }

  private void addMember(Line line) {
    String session = line.text();
    Member member = new Member(line.text(), line.number());
    BitSet.valueOf(new long[] {line.number()}).stream().forEach(member.buckets::add);
    member.isBalanced = Boolean.parseBoolean(line.text());
    member.renewals = line.number();
    member.renewedAt = line.time();
    member.feedProblem = line.text();
    member.destination = line.hasMore() ? (int) line.number() : 0;
    members.put(session, member);
  }

  private String encode() {
    StringJoiner lines = new StringJoiner("\n");
    lines.add(
        Line.of(
            FORMAT, entriesVersion, publishErrors, shortened(lastError), lastErrorAt, hostMessage));
    members.forEach((session, member) ->
        lines.add(
            Line.of(
                session,
                member.instance,
                member.timeoutMillis,
                member.buckets.stream().mapToLong(bucket -> 1L << bucket).sum(),
                member.isBalanced,
                member.renewals,
                member.renewedAt,
                shortened(member.feedProblem),
                member.destination)));
    return lines.toString();
  }

  private static String shortened(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT));
  }

  static SharedState read(EventCollection outbox) {
    return new SharedState(
        outbox
            .state()
            .orElseThrow(() -> new Failure.Known(Failure.MISSING, "The outbox is not installed")));
  }

  /**
   * Applies a change to the current state, and returns the state that was stored. After a conflict
   * with a concurrent update, it reads the state again and repeats the change.
   */
  static SharedState update(EventCollection outbox, Consumer<SharedState> change) {
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      SharedState state = read(outbox);
      String before = state.encode();
      change.accept(state);
      String after = state.encode();
      if ((after.equals(before) && state.changedEntries.isEmpty())
          || outbox.swap(
              new EventCollection.Versioned(++state.version, after), state.changedEntries)) {
        return state;
      }
      LockSupport.parkNanos(
          TimeUnit.MILLISECONDS.toNanos(ThreadLocalRandom.current().nextInt(10 * attempt)));
    }
    throw new Failure.Known(
        Failure.OTHER, "The outbox's state keeps changing", "run fewer relays for this outbox");
  }

  void put(ParkedEntry entry) {
    changedEntries.put(Item.nameOf(entry.key()), entry.encode());
    entriesVersion++;
  }

  /**
   * Stores an entry without changing {@link #entriesVersion}, so that relays do not reload their
   * parked events.
   */
  void putUnnoticed(ParkedEntry entry) {
    changedEntries.put(Item.nameOf(entry.key()), entry.encode());
  }

  void removeEntry(String key) {
    changedEntries.put(Item.nameOf(key), "");
    entriesVersion++;
  }
}
