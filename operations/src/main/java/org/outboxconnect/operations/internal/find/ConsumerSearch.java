package org.outboxconnect.operations.internal.find;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.storeadmin.internal.DeadLetters.DeadLetter;

/**
 * Finds out what each consumer has done with the events. A consumer's name in the inbox is by
 * default that of its group, whose offsets tell how far it has read.
 */
final class ConsumerSearch {

  /**
   * Copies that a consumer applies once.
   *
   * @param replay the replay that names the consumer
   * @param first the first copy with their key and event type
   */
  private record Delivery(Optional<String> replay, Copy first) {}

  /** What a consumer has done with the copies of one delivery. */
  private record Outcome(Delivery delivery, Step step, List<Copy> copies) {

    /** Whether this is a replay that has applied the event after the other delivery had not. */
    boolean resolves(Outcome other) {
      Copy first = other.copies.getFirst();
      return delivery.replay().isPresent()
          && step.state() == Step.State.APPLIED
          && other.step.state().needsAttention()
          && copies.getFirst().repeats(first)
          && other.copies.stream()
              .allMatch(copy -> copy.topic().equals(first.topic()) && copy.matches(first));
    }
  }

  private final Context context;
  private final Inboxes inboxes;
  private final KafkaSearch kafka;
  private final Coverage coverage;
  private final Groups groups = new Groups();
  private final FailureTopics failures = new FailureTopics();

  ConsumerSearch(Context context, Inboxes inboxes, KafkaSearch kafka, Coverage coverage) {
    this.context = context;
    this.inboxes = inboxes;
    this.kafka = kafka;
    this.coverage = coverage;
  }

  /** Adds the consumers' steps to the trails. After a failure, it also looks for later replays. */
  void follow(List<Trail> trails) {
    followCopies(trails);
    for (Trail trail : trails) {
      if (trail.atConsumers.stream().anyMatch(step -> step.state().isFailure())
          && kafka.readLaterCopies(trail)) {
        trail.atConsumers.clear();
        followCopies(List.of(trail));
      }
    }
  }

  /**
   * Reads the offsets first, because a consumer commits its offset only after it has applied or
   * moved the record.
   */
  private void followCopies(List<Trail> trails) {
    List<Copy> copies = trails.stream().flatMap(trail -> trail.copies.stream()).toList();
    if (!copies.isEmpty()) {
      Set<String> topics = copies.stream().map(Copy::topic).collect(Collectors.toSet());
      coverage.attempt("The consumer groups", () -> groups.read(context.kafka().admin(), topics));
    }
    List<ConsumerInbox> consumers = inboxes.consumers();
    if (!copies.isEmpty()) {
      coverage.attempt(
          "The listeners' retry and dead-letter topics",
          () -> failures.read(context, coverage, kafka.visibleTopics(), copies));
    }
    for (ConsumerInbox inbox : consumers) {
      coverage.attempt(
          "The inbox of " + inbox.url(), () -> trails.forEach(trail -> follow(trail, inbox)));
    }
    Set<String> known = consumers.stream().map(ConsumerInbox::consumer).collect(Collectors.toSet());
    trails.forEach(trail -> followOtherGroups(trail, known));
  }

  private void follow(Trail trail, ConsumerInbox inbox) {
    String consumer = inbox.consumer();
    if (trail.copies.isEmpty()) {
      List<UUID> ids = trail.inboxIdsIn(trail.topics.isEmpty() ? kafka.topics() : trail.topics);
      inbox.stepUnder(ids).ifPresent(trail.atConsumers::add);
      return;
    }
    Map<Delivery, List<Copy>> deliveries = new LinkedHashMap<>();
    for (Copy copy : trail.copies) {
      deliveries
          .computeIfAbsent(deliveryOf(consumer, copy, trail), _ -> new ArrayList<>())
          .add(copy);
    }
    List<Outcome> outcomes = new ArrayList<>();
    deliveries.forEach((delivery, copies) -> {
      for (Step step : stepsOf(inbox, copies, trail)) {
        Step named = trail.naming(copies.getFirst(), step);
        outcomes.add(
            new Outcome(
                delivery,
                delivery.replay().map(id -> named.about("replay " + id)).orElse(named),
                copies));
      }
    });
    for (Outcome outcome : outcomes) {
      if (outcomes.stream().noneMatch(later -> later.resolves(outcome))
          || inbox.isMarkedAsReused(outcome.copies())) {
        trail.atConsumers.add(outcome.step());
      } else if (outcome.step().next() != null) {
        // The inbox keeps this dead letter until an operator acts on it.
        trail.atConsumers.add(outcome.step().about("discard it, because a replay has applied it"));
      }
    }
  }

  private static Delivery deliveryOf(String consumer, Copy copy, Trail trail) {
    return new Delivery(
        copy.replayFor(consumer),
        trail.copies.stream().filter(other -> !differ(copy, other)).findFirst().orElse(copy));
  }

  /** Whether two copies are different events of one topic. */
  private static boolean differ(Copy one, Copy other) {
    return one.topic().equals(other.topic()) && !one.matches(other);
  }

  /** Returns what a consumer has done with these copies; empty if it is not known to read them. */
  private List<Step> stepsOf(ConsumerInbox inbox, List<Copy> copies, Trail trail) {
    String consumer = inbox.consumer();
    List<String> ofOthers =
        trail.copies.stream()
            .filter(other -> copies.stream().anyMatch(copy -> differ(copy, other)))
            .map(Copy::position)
            .toList();
    // Look for a dead letter first, because a redrive replaces it with a row of the inbox.
    List<DeadLetter> letters =
        inbox.deadLetters(copies).stream()
            .filter(letter -> !ofOthers.contains(letter.position()))
            .toList();
    Optional<Step> failed =
        letters.stream().findFirst().map(inbox::stepOf).or(() -> failures.of(consumer, copies));
    ConsumerInbox.Applied row = inbox.applied(copies).orElse(null);
    if (row == null || (!row.isProof() && letters.stream().anyMatch(ConsumerSearch::isReuse))) {
      return failed.or(() -> stepWithoutRow(inbox, copies)).stream().toList();
    }
    Step applied = row.step();
    Optional<Step> later =
        failed.filter(step -> step.state() == Step.State.DEAD_LETTER && step.isAfter(applied));
    if (row.isProof()) {
      return stepsBeside(applied, failed, inbox.consumer(), trail);
    } else if (!ofOthers.isEmpty() || inbox.isMarkedAsReused(copies)) {
      String why =
          "records with several keys or types have this ID, and the inbox does not show which of them it has applied";
      return Stream.concat(Stream.of(unknown(consumer, why)), later.stream()).toList();
    }
    List<String> positions = copies.stream().map(Copy::position).toList();
    Optional<Step> earlier =
        letters.stream()
            .filter(letter -> positions.contains(letter.position()))
            .findFirst()
            .map(inbox::stepOf)
            .or(() -> failures.deadLetterOfAll(consumer, copies))
            .filter(step -> !step.isAfter(applied));
    if (earlier.isPresent()) {
      String why =
          "the inbox got a row for this ID after the record had failed. The consumer has either applied it after all, or applied another record with its ID";
      return List.of(earlier.get(), unknown(consumer, why));
    }
    return Stream.concat(Stream.of(applied), later.stream()).toList();
  }

  /** Returns the steps of an event that is proven to be applied, and may also have failed. */
  private static List<Step> stepsBeside(
      Step applied, Optional<Step> failed, String consumer, Trail trail) {
    Step letter = failed.filter(step -> step.state() == Step.State.DEAD_LETTER).orElse(null);
    if (letter == null) {
      return List.of(applied);
    } else if (letter.isAfter(applied)) {
      return List.of(applied, letter);
    } else if (trail.copies.stream().anyMatch(copy -> copy.replayFor(consumer).isPresent())) {
      return List.of(letter); // The replay has inserted the row, and has a step of its own.
    } else if (letter.next() == null) {
      return List.of(applied);
    }
    return List.of(letter.about("discard it, because a duplicate has been applied"), applied);
  }

  private static boolean isReuse(DeadLetter letter) {
    return letter.reason().equals("reused_id");
  }

  private Optional<Step> stepWithoutRow(ConsumerInbox inbox, List<Copy> copies) {
    String consumer = inbox.consumer();
    List<Copy> subscribed = subscribed(consumer, copies);
    if (!subscribed.isEmpty()) {
      return Optional.of(
          notReached(consumer, subscribed)
              .orElseGet(() -> unknown(consumer, whyNoRow(inbox, subscribed.getFirst()))));
    } else if (copies.stream().anyMatch(copy -> inbox.topics().contains(copy.topic()))) {
      return Optional.of(
          unknown(
              consumer,
              "it reads the topic, but its inbox has no row, and no group of its name shows how far it has read"));
    } else if (inbox.topics().isEmpty() && !groups.exists(consumer)) {
      coverage.omit(
          "Whether consumer %s reads the topic is unknown, because no group of that name exists or may be described."
              .formatted(consumer));
    }
    return Optional.empty();
  }

  private static String whyNoRow(ConsumerInbox inbox, Copy copy) {
    String pruned =
        inbox
            .messages()
            .oldest()
            .map(oldest ->
                oldest.isAfter(copy.time())
                    ? "The inbox may be pruned: its oldest row is from %s. "
                        .formatted(Period.text(oldest))
                    : "")
            .orElse("The inbox may be pruned: it is empty. ");
    return "its group has passed the record, but the inbox has no row. "
        + pruned
        + "The consumer can have ignored or given up the event, have started later, or use an ID of its own";
  }

  private void followOtherGroups(Trail trail, Set<String> known) {
    Set<String> others = new TreeSet<>(groups.reading(trail.copies));
    others.addAll(failures.groups(trail.copies));
    others.removeAll(known);
    for (String group : others) {
      trail.atConsumers.add(
          failures
              .of(group, trail.copies)
              .or(() -> notReached(group, subscribed(group, trail.copies)))
              .orElse(
                  Step.ofConsumer(
                      null,
                      group,
                      Step.State.PASSED,
                      "no searched inbox has a row under this group's name. The group may use another name, have no inbox, or have given the record up. [Hint: if its inbox is elsewhere, add --consumer-url]",
                      null)));
    }
  }

  private List<Copy> subscribed(String group, List<Copy> copies) {
    return copies.stream().filter(copy -> groups.reads(group, copy.topic())).toList();
  }

  private Optional<Step> notReached(String group, List<Copy> copies) {
    if (copies.stream().anyMatch(copy -> groups.hasPassed(group, copy))) {
      return Optional.empty();
    }
    String detail = "its group is at offset " + groups.nextOffset(group, copies.getFirst());
    return Optional.of(Step.ofConsumer(null, group, Step.State.NOT_REACHED, detail, null));
  }

  private static Step unknown(String consumer, String why) {
    return Step.ofConsumer(null, consumer, Step.State.UNKNOWN, why, null);
  }
}
