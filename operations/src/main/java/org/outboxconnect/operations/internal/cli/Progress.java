package org.outboxconnect.operations.internal.cli;

import java.time.Duration;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;

/** A progress bar. If the output is not a terminal, it prints a line every ten seconds. */
public final class Progress implements AutoCloseable {

  private static final int WIDTH = 79;
  private static final Duration LINE_INTERVAL = Duration.ofSeconds(10);

  private final Terminal terminal;
  private final ProgressBar bar;
  private volatile long nextLineAt = System.nanoTime() + LINE_INTERVAL.toNanos();

  Progress(Terminal terminal, String task, long total) {
    this.terminal = terminal;
    this.bar =
        new ProgressBarBuilder()
            .setTaskName(task)
            .setInitialMax(total)
            .setStyle(ProgressBarStyle.ASCII)
            .setUpdateIntervalMillis(200)
            .setConsumer(new DelegatingProgressBarConsumer(this::print, WIDTH))
            .build();
  }

  /** Advances the progress bar by the given number of steps. */
  public void advance(long steps) {
    bar.stepBy(steps);
  }

  private void print(String line) {
    if (terminal.interactive()) {
      terminal.err().print("\r" + line);
    } else if (System.nanoTime() - nextLineAt >= 0) {
      nextLineAt = System.nanoTime() + LINE_INTERVAL.toNanos();
      terminal.err().println(line);
    }
    terminal.err().flush();
  }

  @Override
  public void close() {
    bar.close();
    if (terminal.interactive()) {
      terminal.err().println();
    }
  }
}
