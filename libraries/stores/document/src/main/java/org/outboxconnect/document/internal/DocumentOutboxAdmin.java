package org.outboxconnect.document.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.OutboxEntry;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RecordedReplays;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.Replays;

/**
 * Administers one outbox in a document store. This class computes ages, such as the age of an
 * event, by comparing this machine's clock with times that the writers and relays have stored. An
 * age is therefore inaccurate if this machine's clock differs from the clock of the writer or
 * relay.
 */
final class DocumentOutboxAdmin extends DocumentInstallable<EventCollection>
    implements OutboxAdmin {

  static final Selection EVERYTHING = new Selection(null, null, null, null, null, null);

  /**
   * The maximum number of waiting events that are counted. Counting is limited because each counted
   * event can cost one read in the store.
   */
  static final int MAX_COUNTED = 10_000;

  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(1);
  private static final int DELETED_AT_ONCE = 200;

  private final String name;

  DocumentOutboxAdmin(DocumentAdmin admin, String name) {
    super(admin);
    this.name = name;
  }

  <T> T call(Function<EventCollection, T> work) {
    return admin.call(database -> work.apply(database.outbox(name)));
  }

  @Override
  EventCollection definition(DocumentDatabase database) {
    return database.outbox(name);
  }

  @Override
  boolean isCurrent(EventCollection outbox) {
    return Metadata.isCurrent(outbox);
  }

  @Override
  void install(EventCollection outbox) {
    Metadata.install(outbox);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean isInstalled() {
    return call(DocumentAdmin::isOutbox);
  }

  /**
   * Counts the unpublished events. This method scans the whole collection instead of using the
   * index of unpublished events, because that index can lag and omits invalid events.
   */
  @Override
  public long undelivered() {
    return call(outbox -> {
      if (!outbox.exists()) {
        return 0L;
      }
      try (Stream<Item> all = outbox.scan(EVERYTHING).stream()) {
        return all.filter(Item::isUnpublished).count();
      }
    });
  }

  List<Item> backlog() {
    return call(outbox -> {
      outbox.requireDurable();
      try (Stream<Item> waiting = outbox.backlog().stream()) {
        return waiting.limit(MAX_COUNTED).toList();
      }
    });
  }

  @Override
  public RelayStatus status() {
    SharedState state = call(SharedState::read);
    List<Item> waiting = backlog();
    List<ParkedEvents.Parked> parked =
        state.entriesVersion == 0 ? List.of() : parked().list(null, Long.MAX_VALUE);
    Set<String> parkedIds =
        parked.stream().map(ParkedEvents.Parked::id).collect(Collectors.toSet());
    Duration oldest = oldestAge(waiting, item -> true);
    return RelayStatus.polled(
        name,
        waiting.size(),
        oldest,
        parked.isEmpty()
            ? oldest
            : oldestAge(waiting, item -> !parkedIds.contains(item.event().id())),
        RelayStatus.Parked.of(parked.size(), parked),
        new RelayStatus.Errors(
            state.publishErrors,
            state.lastError,
            state.publishErrors == 0 ? null : age(state.lastErrorAt)),
        running(state).stream()
            .map(relay -> new RelayStatus.Instance(relay.instance, relay.buckets.size()))
            .toList());
  }

  /**
   * Returns the relays that own buckets and have recently renewed their {@link Lease}. A
   * <i>bucket</i> is a group of aggregates, and the lease is a relay's time-limited claim to its
   * buckets.
   *
   * <p>A relay that has died stays listed in the {@link SharedState} until another relay removes
   * it, so being listed does not prove that a relay is running.
   */
  static List<SharedState.Member> running(SharedState state) {
    return state.members.values().stream()
        .filter(relay ->
            !relay.buckets.isEmpty()
                && age(relay.renewedAt).compareTo(CLOCK_TOLERANCE.plusMillis(relay.timeoutMillis))
                    < 0)
        .sorted(Comparator.comparing(relay -> relay.instance))
        .toList();
  }

  /**
   * The age of the oldest waiting event that matches the predicate {@code counts}. This method
   * normally finds that event in the list {@code waiting}. But the list is ordered by sequence
   * number and not by age, so it may lack the oldest event if it was cut off at {@link
   * #MAX_COUNTED}. In that case, this method queries the store instead.
   */
  private Duration oldestAge(List<Item> waiting, Predicate<Item> counts) {
    Stream<Item> candidates =
        waiting.size() < MAX_COUNTED
            ? waiting.stream()
            : call(outbox -> outbox.oldest(counts)).stream();
    return candidates
        .filter(counts)
        .filter(item -> item.replay() == null)
        .flatMap(item -> Stream.ofNullable(item.createdAt()))
        .min(Comparator.naturalOrder())
        .map(DocumentOutboxAdmin::age)
        .orElse(Duration.ZERO);
  }

  private static Duration age(Instant time) {
    Duration age = Duration.between(time, Instant.now());
    return age.isNegative() ? Duration.ZERO : age;
  }

  @Override
  public ParkedEvents parked() {
    return new DocumentParkedEvents(this);
  }

  @Override
  public List<OutboxEntry> entries(OutboxEntry.Filter filter, int limit) {
    return new DocumentEntries(this).find(filter, limit);
  }

  @Override
  public long cleanUp(Duration retention) {
    Instant limit = Instant.now().minus(retention);
    return call(outbox -> {
      long deleted = 0;
      try (Cursor all = outbox.scan(EVERYTHING)) {
        for (List<Item> page; (page = all.nextPage()) != null; ) {
          List<Item> expired =
              page.stream()
                  .filter(item -> item.publishedAt() != null && !item.publishedAt().isAfter(limit))
                  .toList();
          deleted += Items.chunks(expired, DELETED_AT_ONCE).stream().mapToInt(outbox::delete).sum();
        }
      }
      return deleted;
    });
  }

  @Override
  public Replays.Rows rowsOf(Set<String> aggregateIds) {
    return DocumentReplay.rowsOf(this, aggregateIds);
  }

  @Override
  public Replay replay(Selection selection, UUID id, Replays.@Nullable Target target) {
    return new DocumentReplay(this, selection, id, target);
  }

  @Override
  public Replays replays() {
    return new RecordedReplays(
        this,
        () -> call(Metadata.REPLAYS::read),
        history -> call(outbox -> Metadata.REPLAYS.write(outbox, history)));
  }

  @Override
  public Optional<String> expiry() {
    return Optional.of(
        "outbox.housekeeping.retention of the application, or retentionDays in the relay's URL (default: 7 days)");
  }
}
