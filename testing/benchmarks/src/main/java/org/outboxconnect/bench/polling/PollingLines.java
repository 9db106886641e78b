package org.outboxconnect.bench.polling;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;

/** What the polling benchmark reports, with the bars, and the keys under which runs give it. */
final class PollingLines {

  static final String DRAIN = "polling_events_per_s";
  static final String DRAIN_4_TASKS = "polling_4_tasks_events_per_s";
  static final String DRAIN_WITH_HELD = "polling_with_held_events_per_s";
  static final String CDC = "cdc_events_per_s";
  static final String ROW_LOOP = "row_loop_events_per_s";
  static final String BATCH_LOOP = "batch_loop_events_per_s";
  static final String PLAIN_TABLE_LOOP = "plain_table_loop_events_per_s";
  static final String P50 = "polling_p50_ms";
  static final String P99 = "polling_p99_ms";
  static final String P50_WITHOUT_NOTIFY = "polling_without_notify_p50_ms";
  static final String P99_WITHOUT_NOTIFY = "polling_without_notify_p99_ms";
  static final String IDLE = "polling_idle_queries_per_s";

  /** Of services that write at the same time. */
  static final List<Integer> WRITERS = List.of(1, 8, 32);

  private static final String RATE = "events_per_s";

  private PollingLines() {}

  /** What {@code --loops} reports. The loops take turns with the relay, within its run. */
  static List<Line> loops() {
    Figure polling = Figure.of(Side.OURS, DRAIN, RATE);
    Figure batchLoop = Figure.of(Side.OURS, BATCH_LOOP, RATE);
    Figure plainTableLoop = Figure.of(Side.OURS, PLAIN_TABLE_LOOP, RATE);
    return List.of(
        Ratio.of("polling_vs_plain_table_loop", polling, plainTableLoop, Better.HIGHER)
            .withBar(1.15),
        Ratio.of("polling_vs_batch_loop", polling, batchLoop, Better.HIGHER).withBar(1.2),
        polling,
        batchLoop,
        plainTableLoop);
  }

  static List<Line> all() {
    Figure polling = Figure.of(Side.OURS, DRAIN, RATE);
    Figure fourTasks = Figure.of(Side.OURS, DRAIN_4_TASKS, RATE);
    Figure withHeld = Figure.of(Side.OURS, DRAIN_WITH_HELD, RATE);
    Figure cdc = Figure.of(Side.OURS, CDC, RATE);
    Figure rowLoop = Figure.of(Side.STOCK, ROW_LOOP, RATE);
    List<Line> lines =
        new ArrayList<>(
            List.of(
                Ratio.of("polling_vs_row_loop", polling, rowLoop, Better.HIGHER).withBar(6),
                Ratio.of("polling_vs_cdc", polling, cdc, Better.HIGHER),
                Ratio.of("polling_4_tasks_vs_1", fourTasks, polling, Better.HIGHER).withBar(0.75),
                Ratio.of("polling_with_held_vs_without", withHeld, polling, Better.HIGHER)
                    .withBar(0.75),
                polling,
                fourTasks,
                withHeld,
                cdc,
                rowLoop,
                Figure.of(Side.OURS, P50, "ms"),
                Figure.of(Side.OURS, P99, "ms"),
                Figure.of(Side.OURS, P50_WITHOUT_NOTIFY, "ms"),
                Figure.of(Side.OURS, P99_WITHOUT_NOTIFY, "ms"),
                Figure.of(Side.OURS, IDLE, "per_s")));
    for (int writers : WRITERS) {
      Figure notifying = writers(writers, true);
      Figure plain = writers(writers, false);
      String name = "notifying_vs_plain_writers_" + writers;
      lines.addAll(List.of(Ratio.of(name, notifying, plain, Better.HIGHER), notifying, plain));
    }
    return lines;
  }

  static Figure writers(int count, boolean notifying) {
    String name = (notifying ? "notifying" : "plain") + "_writers_" + count;
    return Figure.of(Side.OURS, name, "transactions_per_s");
  }
}
