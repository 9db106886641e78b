package org.outboxconnect.operations.internal.replay;

import static java.util.Objects.requireNonNullElse;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.storeadmin.OutboxAdmin;

/**
 * A replay in a database other than PostgreSQL. Its ID derives from the command, and each event
 * remembers its last replay, so the same command resumes without any other state.
 *
 * @param rate events per second; 0 for no limit
 */
record StoreReplay(Context context, Selection selection, @Nullable String consumer, int rate) {

  private static final int MAX_BATCH = 1_000;

  record Type(String aggregateType, long events) {}

  Plan plan(OutboxAdmin outbox, boolean again) {
    UUID id =
        again
            ? UUID.randomUUID()
            : UUID.nameUUIDFromBytes(
                (selection.label() + "\0" + requireNonNullElse(consumer, ""))
                    .getBytes(StandardCharsets.UTF_8));
    List<String> readings = new ArrayList<>();
    OutboxAdmin.Selection events = selection.forStore(context.terminal().clock(), readings);
    OutboxAdmin.Replay replay = outbox.replay(events, id, consumer);
    readings.forEach(context.output()::message);
    List<Type> types =
        replay.remaining().entrySet().stream()
            .map(each -> new Type(each.getKey(), each.getValue()))
            .toList();
    context.output().table("aggregate_types", types);
    long total = types.stream().mapToLong(Type::events).sum();
    Plan plan = new Plan(context);
    if (replay.discarded() > 0) {
      context
          .output()
          .warning(
              "The replay omits %d discarded event(s). [Hint: to send one, select it with --id]"
                  .formatted(replay.discarded()));
    }
    if (total == 0) {
      plan.note(
          again || outbox.replay(events, UUID.randomUUID(), consumer).remaining().isEmpty()
              ? "No published event matches. Events that wait for the relay are left to it."
              : "The same command has replayed all matching events. Add --again to replay them once more.");
    } else {
      plan.step(
          "Publish %d events of %s again%s"
              .formatted(
                  total, outbox.name(), rate == 0 ? "" : ", at most %d per second".formatted(rate)),
          () -> send(replay, total));
      if (again) {
        plan.warn("A replay with --again cannot be resumed: repeating it starts another.");
      }
    }
    return plan;
  }

  private void send(OutboxAdmin.Replay replay, long total) throws InterruptedException {
    long start = System.nanoTime();
    long sent = 0;
    try (Progress progress = context.output().progress("Replaying", total)) {
      for (int events;
          (events = replay.advance(rate == 0 ? MAX_BATCH : Math.min(rate, MAX_BATCH))) > 0; ) {
        sent += events;
        progress.advance(events);
        if (rate > 0 && sent < total) {
          TimeUnit.NANOSECONDS.sleep(
              start + TimeUnit.SECONDS.toNanos(sent) / rate - System.nanoTime());
        }
      }
    }
    context.output().message("The relay now sends %d events again.".formatted(sent));
  }
}
