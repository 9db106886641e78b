package org.outboxconnect.it.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.outboxconnect.client.consumer.DeadLetters;
import org.outboxconnect.client.consumer.RedriveResult;

/** Redrives with handlers that have been healed: nothing fails any more. */
final class WayBack {

  /** It waits for the broker most of the time. */
  private static final int AT_ONCE = 4;

  private final InboxStack stack;

  WayBack(InboxStack stack) {
    this.stack = stack;
  }

  /** Redrives those that are planned to be, once, whatever that finds. */
  void redriveWhileConsuming(List<Subject> subjects) throws Exception {
    inParallel(
        subjects.stream().filter(subject -> subject.plan().redrivenMidway()).toList(),
        this::redrive);
  }

  /** Redrives everything; what is left can't be read. */
  void redriveAll(List<Subject> subjects) throws Exception {
    inParallel(subjects, this::redriveToTheEnd);
  }

  private void redriveToTheEnd(Subject subject) throws Exception {
    RedriveResult result = redrive(subject);
    assertThat(result.left()).as("%s; %s", result, subject.plan()).isEqualTo(unreadable(subject));
    assertThat(stack.journal().reasonsOfParked(subject.name())).isSubsetOf("unreadable");
  }

  private static int unreadable(Subject subject) {
    return subject.plan().unreadable();
  }

  private RedriveResult redrive(Subject subject) {
    return DeadLetters.redrive(
        subject
            .redriveBuilder(stack.bootstrapServers(), stack.dataSource())
            .handler((connection, message) ->
                Journal.apply(connection, subject.name(), message.id(), true)));
  }

  private static void inParallel(List<Subject> subjects, Action action) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
    try {
      List<Future<?>> all = new ArrayList<>();
      for (Subject subject : subjects) {
        all.add(
            threads.submit(() -> {
              action.on(subject);
              return null;
            }));
      }
      for (Future<?> one : all) {
        one.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private interface Action {
    void on(Subject subject) throws Exception;
  }
}
