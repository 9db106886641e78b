package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.DualWrite.Rule;
import org.outboxconnect.scan.internal.Publish.Kind;
import org.outboxconnect.scan.internal.Publish.Place;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Turns the dual writes that {@link Analysis} finds in scanned source code into entries of the
 * report. Each entry is a {@link DualWrite}, which explains the risk, names the method that begins
 * the transaction, and suggests a replacement that uses the outbox.
 */
final class Findings {

  /**
   * A place where the code both publishes a message and changes data.
   *
   * @param write the nearest database write; null if there is no explicit write, as when an ORM
   *     stores changed entities at the commit
   */
  record Site(Place place, Publish publish, @Nullable Call write) {

    boolean isProven() {
      return publish.kind() != Kind.POSSIBLE_EVENT;
    }

    boolean isAfterCommit() {
      return place.call().scope() == Scope.AFTER_COMMIT || publish.scope() == Scope.AFTER_COMMIT;
    }

    /** Whether the message is sent on another thread than the one that changes the data. */
    boolean isAsync() {
      return !isAfterCommit() && (place.call().scope() == Scope.ASYNC || publish.scope().isAsync());
    }

    boolean isDetached() {
      return isAfterCommit() || isAsync();
    }
  }

  private final Settings settings;
  private final Transactions transactions;
  private final Function<Routine, Set<Place>> notices;
  private final List<Site> sites = new ArrayList<>();
  private final Set<Place> hooks = new LinkedHashSet<>();

  /**
   * Creates an instance without findings.
   *
   * <p>Two kinds of code behave differently once a send goes through the outbox: a send in an
   * exception handler, and a callback that is attached to a send. The report warns about both (see
   * {@link #caution}). The argument {@code notices} is a function that returns the places with such
   * code. It searches a given {@link Routine} (a scanned method or function), and all code that the
   * routine calls.
   */
  Findings(Settings settings, Transactions transactions, Function<Routine, Set<Place>> notices) {
    this.notices = notices;
    this.settings = settings;
    this.transactions = transactions;
  }

  void add(Site site) {
    Place origin = site.publish().origin();
    // A site can publish indirectly, by raising an in-process event whose listener sends the
    // message. Ignore such a site if the event's type is unknown and the listener is in another
    // module, because nothing shows that the listener receives the event.
    if (site.isProven()
        || origin == null
        || Paths.isSameModule(site.place().routine().path, origin.routine().path)) {
      sites.add(site);
    }
  }

  /**
   * Records a call that publishes a message from a hook. A <i>hook</i> is code that runs after a
   * commit. The dual write is normally reported in the transaction that triggers the hook. If the
   * scan finds no such transaction, the dual write is reported at the hook itself.
   */
  void addHook(Place hook) {
    hooks.add(hook);
  }

  /**
   * Returns the dual writes, at most one for each source line. Each is mapped to the places in the
   * scanned source at which a user can suppress it with a comment.
   */
  Map<DualWrite, List<Place>> dualWrites() {
    Set<Place> unclaimed = new LinkedHashSet<>(hooks);
    sites.forEach(site -> unclaimed.remove(site.publish().origin()));
    Stream<Site> inHooks =
        unclaimed.stream()
            .filter(hook -> !transactions.hasCaller(hook.routine()))
            .map(hook -> new Site(hook, Publish.send(Argument.UNKNOWN), null));
    Map<DualWrite, List<Place>> results = new LinkedHashMap<>();
    Set<String> lines = new HashSet<>();
    Stream.concat(sites.stream().filter(site -> !usesOutbox(site)), inHooks)
        .sorted(
            Comparator.comparing((Site site) -> site.place().routine().path)
                .thenComparingInt(site -> site.place().call().line())
                .thenComparing(site -> !site.isProven()))
        .forEach(site -> {
          DualWrite result = explain(site);
          if (lines.add(result.location())) {
            results.put(
                result,
                Stream.concat(Stream.of(site.place()), Stream.ofNullable(site.publish().origin()))
                    .toList());
          }
        });
    return results;
  }

  private boolean usesOutbox(Site site) {
    return isListed(site) && !site.isDetached() && transactions.around(site.place()).isPresent();
  }

  private boolean isListed(Site site) {
    return settings.isOutboxTopic(site.publish().topic(), site.place().routine().path);
  }

  private DualWrite explain(Site site) {
    Routine routine = site.place().routine();
    Call call = site.place().call();
    Routine transaction = transactions.around(site.place()).orElse(null);
    Call write = site.write();
    Rule rule;
    String when;
    if (transaction != null) {
      rule = site.isAfterCommit() ? Rule.AFTER_COMMIT : Rule.IN_TRANSACTION;
      when =
          (site.isAsync() ? "on another thread " : "")
              + (site.isAfterCommit() ? "after the commit of " : "during the transaction of ")
              + transaction;
    } else if (write != null) {
      rule = site.isAfterCommit() ? Rule.AFTER_COMMIT : Rule.BESIDE_WRITE;
      when = "beside the database write %s on line %d".formatted(write, write.line());
    } else if (site.place().isInTransaction()) {
      rule = Rule.BESIDE_WRITE;
      when = "beside a change, and a call within its bean bypasses @Transactional";
    } else {
      rule = Rule.AFTER_COMMIT;
      when = "after the commit of a transaction that the scan did not find";
    }
    boolean isCertain =
        routine.language == Language.JAVA
            && site.isProven()
            && (transaction != null || write != null);
    return new DualWrite(
        routine.path,
        call.line(),
        rule.id(),
        isCertain ? "finding" : "candidate",
        "%s %s %s. %s".formatted(call, cause(site), when, rule.risk()),
        replacement(site, transaction) + caution(site, transaction),
        transaction == null ? null : transaction.toString());
  }

  private static String cause(Site site) {
    Publish publish = site.publish();
    return switch (publish.kind()) {
      case SEND -> "publishes";
      case EVENT -> "raises %s, which %s publishes".formatted(publish.event(), publish.origin());
      case POSSIBLE_EVENT -> "raises an event, which %s may publish".formatted(publish.origin());
    };
  }

  /**
   * Returns warnings about two side effects of replacing a direct send with a write to the outbox.
   *
   * <p>First, a direct send survives a rollback, but a write to the outbox does not. Suppose that
   * an exception handler sends a message to report a failure. After the replacement, a rollback
   * would discard that message. Second, a callback that is attached to the send would run inside
   * the transaction.
   */
  private String caution(Site site, @Nullable Routine transaction) {
    Routine around =
        transaction != null ? transaction : transactions.methodToAnnotate(site.place().routine());
    return noticeCaution(around)
        + notices.apply(around).stream()
            .filter(place -> Apis.isCallback(place.call()))
            .findFirst()
            .map(
                " Caution: the callback in %s then runs inside the transaction, before its commit. Make its changes directly in that transaction, or in a @TransactionalEventListener, and never with REQUIRES_NEW."
                    ::formatted)
            .orElse("");
  }

  private String noticeCaution(Routine around) {
    List<String> places =
        notices.apply(around).stream()
            .filter(place -> !Apis.isCallback(place.call()))
            .map(Place::toString)
            .distinct()
            .limit(3)
            .toList();
    return places.isEmpty()
        ? ""
        : " Caution: a rollback then discards the failure notice of %s, and even a caught exception can force one. Send the notice in a transaction of its own%s."
            .formatted(
                String.join(" and ", places),
                around.language == Language.JAVA ? " (REQUIRES_NEW, on another bean)" : "");
  }

  private String replacement(Site site, @Nullable Routine transaction) {
    Routine routine = site.place().routine();
    String where =
        transaction != null
            ? "in the transaction of " + transaction
            : site.write() == null && !site.place().isInTransaction()
                ? "in the transaction of the write"
                : "in one transaction around " + transactions.methodToAnnotate(routine);
    if (site.isAsync() && transaction != null) {
      return "Move the send from the other thread into the transaction of %s, because a transaction on that thread commits by itself. %s"
          .formatted(
              transaction,
              isListed(site)
                  ? "Its topic is in outbox.kafka.topics."
                  : "Call %s there.".formatted(routine.language.writeCall()));
    }
    return isListed(site)
        ? "Its topic is in outbox.kafka.topics, so send it %s, before the commit and on the same thread."
            .formatted(where)
        : "Call %s %s.".formatted(routine.language.writeCall(), where);
  }
}
