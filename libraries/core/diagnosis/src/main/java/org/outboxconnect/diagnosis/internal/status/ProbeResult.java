package org.outboxconnect.diagnosis.internal.status;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;

/**
 * The result of one probe, which is a query that the monitor runs on a server. A probe that reads
 * one value per slot or outbox has failed if any of those values could not be read.
 *
 * @param probe the probe's name, in lower case
 * @param reading its result
 */
public record ProbeResult(String probe, Reading<?> reading) {

  /**
   * Returns the result of each probe of a poll, in a fixed order. A probe that runs once per slot
   * is omitted if the server has no slots, and likewise for outboxes.
   */
  public static List<ProbeResult> of(Look look) {
    ServerSample sample = look.sample();
    Surroundings around = sample.around();
    List<ProbeResult> results = new ArrayList<>();
    results.add(new ProbeResult("identity", around.identity()));
    results.add(new ProbeResult("settings", around.settings()));
    results.add(new ProbeResult("checkpoint", around.checkpoint()));
    results.add(new ProbeResult("transactions", around.writers()));
    results.add(new ProbeResult("prepared_transactions", around.prepared()));
    results.add(new ProbeResult("decoding_statistics", around.statistics()));
    results.add(new ProbeResult("archiver", around.archiver()));
    results.add(new ProbeResult("wal_directory", around.walDirectory()));
    addWorst(results, "consumers", sample.slots(), SlotSample::sender);
    addWorst(results, "publication", sample.outboxes(), OutboxSample::publication);
    addWorst(results, "table_statistics", sample.outboxes(), OutboxSample::statistics);
    addWorst(results, "waiting_rows", sample.outboxes(), OutboxSample::waiting);
    results.add(new ProbeResult("outbox_status", sample.discovery().outboxes()));
    results.add(new ProbeResult("dead_letters", sample.discovery().deadLetters()));
    results.add(new ProbeResult("synchronous_standbys", around.lacksStandbys()));
    results.add(new ProbeResult("task_roles", around.taskConnections()));
    return results;
  }

  private static <T> void addWorst(
      List<ProbeResult> results, String probe, List<T> items, Function<T, Reading<?>> reading) {
    items.stream()
        .map(item -> new ProbeResult(probe, reading.apply(item)))
        .min((one, other) -> Integer.compare(one.rank(), other.rank()))
        .ifPresent(results::add);
  }

  private int rank() {
    Boolean success = success();
    return success == null ? 2 : success ? 1 : 0;
  }

  /**
   * Whether the probe has read a value. Returns null if the probe does not apply to this server, or
   * if the server's version does not provide the value.
   */
  public @Nullable Boolean success() {
    Reason why = reading.whyUnknown().orElse(null);
    boolean nothing = why == Reason.NOT_APPLICABLE || why == Reason.NOT_ON_THIS_VERSION;
    return nothing ? null : (Boolean) (why == null);
  }
}
