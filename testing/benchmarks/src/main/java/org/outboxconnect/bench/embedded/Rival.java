package org.outboxconnect.bench.embedded;

import java.util.Locale;

/**
 * The other libraries, each with the best of the settings that were tried on two cores: one set for
 * a backlog and one for a steady rate. A thread waits for Kafka and for a commit after each event,
 * so a backlog needs many. At a steady rate, a few are enough, and any linger adds to the latency.
 */
enum Rival {
  /**
   * 64 threads drain about a quarter faster than 32, and 8 are far slower. A linger of 2 ms adds
   * about a tenth. Batches of 100 keys gain nothing.
   */
  NAMASTACK(new Tuning(64, 1_000, 2), new Tuning(8, 100, 0)),

  /**
   * 64 threads or a linger gain nothing, and 8 threads are slower. Batches of 4,096 are a little
   * faster than those of 1,000 or 100.
   */
  GRUELBOX(new Tuning(32, 4_096, 0), new Tuning(4, 4_096, 0)),

  /**
   * 8 threads are slower than 32, and 64 gain nothing. It has no batches: it reads the whole
   * backlog at once. Deleting completed events is no faster than marking them.
   */
  MODULITH(new Tuning(32, 0, 0), new Tuning(4, 0, 0));

  /**
   * The settings of a run.
   *
   * @param threads of the library's executor
   * @param batch events or keys that it reads at a time
   * @param lingerMillis of its producer
   */
  record Tuning(int threads, int batch, int lingerMillis) {}

  @SuppressWarnings("ImmutableEnumChecker") // a record of numbers
  private final Tuning backlog;

  @SuppressWarnings("ImmutableEnumChecker")
  private final Tuning steadyRate;

  Rival(Tuning backlog, Tuning steadyRate) {
    this.backlog = backlog;
    this.steadyRate = steadyRate;
  }

  /** Its name in figures and commands, and in the names of its Spring Boot jars. */
  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  Tuning backlog() {
    return backlog;
  }

  Tuning steadyRate() {
    return steadyRate;
  }
}
