package org.outboxconnect.bench.pipeline;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.outboxconnect.stack.EmbeddedStack;

/**
 * CPU time per event for groups of threads, from the first event of a backlog to its last, as Linux
 * accounts for it. Nothing is attached to the measured processes.
 */
final class CpuByGroup implements LongConsumer {

  /** The whole process that relays: the sum of the groups from coordinator to other. */
  static final String WORKER = "worker";

  static final String WALSENDER = "walsender";
  static final String BROKER = "broker";

  /** All of PostgreSQL's processes, including the walsender and those that have ended. */
  static final String POSTGRES = "postgres";

  private static final long NANOS_PER_TICK = 10_000_000;

  /** The broker's compiler threads, whose time is also part of the broker's. */
  private static final String BROKER_JIT = "broker_jit";

  private static final String AUTOVACUUM = "autovacuum";

  private static final List<String> WORKER_GROUPS =
      List.of("coordinator", "task", "producer", "gc", "jit", "other");

  /** By the start of a thread's name, of which Linux keeps 15 characters. */
  private static final Map<String, String> GROUP_BY_PREFIX =
      Map.of(
          "debezium-",
          "coordinator",
          "bare-reader",
          "coordinator",
          "task-thread",
          "task",
          "kafka-producer",
          "producer",
          "GC Thread",
          "gc",
          "G1 ",
          "gc",
          "VM Thread",
          "gc",
          "C1 Compiler",
          "jit",
          "C2 Compiler",
          "jit");

  private final EmbeddedStack stack;
  private final long workerPid;
  private Map<Path, Usage> first = Map.of();
  private long firstPostgresNanos;
  private long events;

  CpuByGroup(EmbeddedStack stack, long workerPid) {
    this.stack = stack;
    this.workerPid = workerPid;
  }

  @Override
  public void accept(long sequence) {
    if (events++ == 0) {
      first = threads();
      firstPostgresNanos = postgresNanos();
    }
  }

  /** Call this as soon as the last event has arrived. */
  Map<String, Double> microsPerEvent() {
    Map<String, Double> micros = new LinkedHashMap<>();
    micros.put(WORKER, 0.0);
    WORKER_GROUPS.forEach(group -> micros.put(group, 0.0));
    Stream.of(WALSENDER, BROKER, BROKER_JIT, AUTOVACUUM).forEach(group -> micros.put(group, 0.0));
    threads()
        .forEach((thread, usage) -> {
          Usage before = first.get(thread);
          double used = (usage.nanos() - (before == null ? 0 : before.nanos())) / 1e3 / events;
          micros.merge(usage.group(), used, Double::sum);
          if (WORKER_GROUPS.contains(usage.group())) {
            micros.merge(WORKER, used, Double::sum);
          } else if (usage.group().equals(BROKER_JIT)) {
            micros.merge(BROKER, used, Double::sum);
          }
        });
    micros.put(POSTGRES, (postgresNanos() - firstPostgresNanos) / 1e3 / events);
    return micros;
  }

  private long postgresNanos() {
    long server = stack.postgres().pid();
    String stat = read(Path.of("/proc/" + server, "stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    // cutime and cstime count the children that have ended.
    long ended = (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) * NANOS_PER_TICK;
    Map<Path, Usage> running = new HashMap<>();
    for (ProcessHandle process : ProcessHandle.of(server).orElseThrow().children().toList()) {
      addThread(running, Path.of("/proc/" + process.pid()), name -> POSTGRES);
    }
    return ended + running.values().stream().mapToLong(Usage::nanos).sum();
  }

  private Map<Path, Usage> threads() {
    Map<Path, Usage> threads = new HashMap<>();
    add(threads, workerPid, CpuByGroup::group);
    add(threads, stack.broker().pid(), name -> group(name).equals("jit") ? BROKER_JIT : BROKER);
    for (ProcessHandle process :
        ProcessHandle.of(stack.postgres().pid()).orElseThrow().descendants().toList()) {
      String title = read(Path.of("/proc/" + process.pid(), "cmdline"));
      if (title.contains(WALSENDER)) {
        add(threads, process.pid(), name -> WALSENDER);
      } else if (title.contains(AUTOVACUUM)) {
        // A worker can end at any moment, and its time is then missing.
        addThread(threads, Path.of("/proc/" + process.pid()), name -> AUTOVACUUM);
      }
    }
    return threads;
  }

  private static void add(Map<Path, Usage> threads, long pid, UnaryOperator<String> groupOfName) {
    try (Stream<Path> folders = Files.list(Path.of("/proc/" + pid, "task"))) {
      folders.forEach(thread -> addThread(threads, thread, groupOfName));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void addThread(
      Map<Path, Usage> threads, Path thread, UnaryOperator<String> groupOfName) {
    String nanos = read(thread.resolve("schedstat")).split(" ", 2)[0];
    if (!nanos.isEmpty()) {
      String group = groupOfName.apply(read(thread.resolve("comm")));
      threads.put(thread, new Usage(group, Long.parseLong(nanos)));
    }
  }

  private static String group(String threadName) {
    return GROUP_BY_PREFIX.entrySet().stream()
        .filter(prefix -> threadName.startsWith(prefix.getKey()))
        .map(Map.Entry::getValue)
        .findAny()
        .orElse("other");
  }

  /** Returns an empty text for a thread that has ended. */
  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException ended) {
      return "";
    }
  }

  private record Usage(String group, long nanos) {}
}
