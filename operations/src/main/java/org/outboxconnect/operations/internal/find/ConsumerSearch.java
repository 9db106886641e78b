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
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.operations.internal.cli.Context;

/**
 * Finds out what each consumer has done with the events. A consumer's name in the inbox is by
 * default that of its group, whose offsets tell how far it has read.
 */
final class ConsumerSearch {

  /**
   * Copies that a consumer applies once, under the same IDs.
   *
   * @param replay the replay that names the consumer
   * @param reuse the first of the copies that it has dead-lettered for a reused event ID
   */
  private record Delivery(Optional<String> replay, Optional<Copy> reuse) {}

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
          () -> failures.read(context, coverage, kafka.visibleTopics(), consumers, copies));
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
      for (Step step :
          delivery.reuse().isPresent()
              ? List.of(stepOfReuse(inbox, copies))
              : stepsOf(inbox, copies)) {
        outcomes.add(
            new Outcome(
                delivery,
                delivery.replay().map(id -> step.about("replay " + id)).orElse(step),
                copies));
      }
    });
    for (Outcome outcome : outcomes) {
      if (outcomes.stream().noneMatch(later -> later.resolves(outcome))
          || hasReusedId(inbox, outcome)) {
        trail.atConsumers.add(outcome.step());
      } else if (outcome.step().next() != null) {
        // The inbox keeps this dead letter until an operator acts on it.
        trail.atConsumers.add(outcome.step().about("discard it, because a replay has applied it"));
      }
    }
  }

  /** Replays of two records with one ID share an ID too, so a replay's row proves nothing then. */
  private boolean hasReusedId(ConsumerInbox inbox, Outcome outcome) {
    return outcome.delivery().reuse().isPresent()
        || isForReusedId(outcome.step())
        || sharesRow(inbox, outcome.copies());
  }

  private static boolean isForReusedId(Step deadLetter) {
    return String.valueOf(deadLetter.detail()).contains("reused_id");
  }

  /** Whether the row of these copies' ID can be that of a record with another key or type. */
  private boolean sharesRow(ConsumerInbox inbox, List<Copy> copies) {
    List<UUID> marks = idsOf(inbox, copies).stream().map(RecordIds::reuseMarkOf).toList();
    return hasSeveralEvents(copies)
        || copies.stream().anyMatch(copy -> failures.isContested(inbox.consumer(), copy))
        || inbox.applied(marks).isPresent();
  }

  private static List<UUID> idsOf(ConsumerInbox inbox, List<Copy> copies) {
    return copies.stream()
        .flatMap(copy -> copy.inboxIdsOf(inbox.consumer()).stream())
        .distinct()
        .toList();
  }

  private Delivery deliveryOf(String consumer, Copy copy, Trail trail) {
    Optional<String> replay = copy.replayFor(consumer);
    return new Delivery(
        replay,
        trail.copies.stream()
            .filter(other -> other.matches(copy) && other.replayFor(consumer).equals(replay))
            .filter(other -> failures.isReuse(consumer, other))
            .findFirst());
  }

  /** The row of a reused event ID belongs to another record, so it proves nothing about these. */
  private static Step stepOfReuse(ConsumerInbox inbox, List<Copy> copies) {
    String consumer = inbox.consumer();
    List<UUID> ids = copies.stream().flatMap(copy -> copy.reusedIdsOf(consumer).stream()).toList();
    String why =
        "a record with this key and type became a dead letter because another record has its event ID, and no row shows a redrive. It may have been discarded";
    return inbox
        .deadLetter(ids.stream().map(UUID::toString))
        .or(() -> inbox.applied(ids))
        .orElse(unknown(consumer, why));
  }

  /** Returns what a consumer has done with these copies; empty if it is not known to read them. */
  private List<Step> stepsOf(ConsumerInbox inbox, List<Copy> copies) {
    String consumer = inbox.consumer();
    List<UUID> ids = idsOf(inbox, copies);
    Stream<String> names =
        Stream.of(
                ids.stream(),
                copies.stream().flatMap(copy -> copy.reusedIdsOf(consumer).stream()),
                copies.stream().map(Copy::position))
            .flatMap(each -> each.map(Object::toString));
    // Look for a dead letter first, because a redrive replaces it with a row of the inbox.
    Optional<Step> failed = inbox.deadLetter(names).or(() -> failures.of(consumer, copies));
    Step applied = inbox.applied(ids).orElse(null);
    if (applied == null) {
      return failed.or(() -> stepWithoutRow(inbox, copies)).stream().toList();
    }
    // A dead letter that is newer than the row is of another record with the same event ID.
    Optional<Step> later =
        failed.filter(step -> step.state() == Step.State.DEAD_LETTER && step.isAfter(applied));
    if (later.filter(ConsumerSearch::isForReusedId).isPresent()) {
      return List.of(later.get());
    } else if (sharesRow(inbox, copies)) {
      String why =
          "records with several keys or types have this ID, and the inbox does not show which of them it has applied";
      return Stream.concat(Stream.of(unknown(consumer, why)), later.stream()).toList();
    }
    Optional<Step> earlier =
        inbox
            .deadLetterOf(copies, ids)
            .or(() -> failures.deadLetterOfAll(consumer, copies))
            .filter(step -> !step.isAfter(applied));
    if (earlier.isPresent()) {
      String why =
          "the inbox got a row for this ID after the record had failed. The consumer has either applied it after all, or applied another record with its ID";
      return List.of(earlier.get(), unknown(consumer, why));
    }
    return Stream.concat(Stream.of(applied), later.stream()).toList();
  }

  /** Whether copies in one topic differ in their keys or types. */
  private static boolean hasSeveralEvents(List<Copy> copies) {
    return copies.stream()
        .anyMatch(one ->
            copies.stream()
                .anyMatch(other -> one.topic().equals(other.topic()) && !one.matches(other)));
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
