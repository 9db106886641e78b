package org.outboxconnect.connect.internal.delivery;

import static java.util.Objects.requireNonNull;

import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis.Kind;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.smt.internal.row.GuardHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tries each record on a new {@link ChainCopy}, in a thread that it can abandon. Thread-safe. */
final class ChainCopies implements ChainProbe {

  private static final Logger LOG = LoggerFactory.getLogger(ChainCopies.class);
  private static final long MAX_MILLIS = 10_000;

  /** A plugin that hangs keeps its thread. */
  private static final int MAX_THREADS = 16;

  private static final Diagnosis HANGS = new Diagnosis("TimeoutException", Kind.UNREACHABLE);

  private static final List<Class<?>> NETWORK_ERRORS =
      List.of(
          SocketException.class,
          UnknownHostException.class,
          InterruptedIOException.class,
          HttpTimeoutException.class,
          TimeoutException.class,
          RetriableException.class,
          org.apache.kafka.common.errors.RetriableException.class);

  private final ConnectorModel connector;
  private final Executor background;
  private final Semaphore threads = new Semaphore(MAX_THREADS);

  ChainCopies(ConnectorModel connector, Executor background) {
    this.connector = connector;
    this.background = background;
  }

  @Override
  public CompletableFuture<Boolean> mayPass(SourceRecord record) {
    return CompletableFuture.supplyAsync(
        () -> diagnose(record).kind() == Kind.NOT_REPEATED, background);
  }

  @Override
  public Diagnosis diagnose(SourceRecord record) {
    if (!threads.tryAcquire()) {
      return Diagnosis.UNKNOWN;
    }
    var result = new AtomicReference<>(Diagnosis.UNKNOWN);
    Runnable attempt =
        () -> {
          try {
            tryOnCopy(record, result::set);
          } finally {
            threads.release();
          }
        };
    Daemons.runAndWait("outbox-diagnosis", attempt, MAX_MILLIS);
    return requireNonNull(result.get());
  }

  /**
   * A copy that does not start says nothing about the record, because a plugin may not allow a
   * second instance.
   *
   * @param soFar gets what holds if the attempt is abandoned
   */
  private void tryOnCopy(SourceRecord record, Consumer<Diagnosis> soFar) {
    GuardHost.setForThread(new GuardHost(true, row -> {}, ""));
    try (ChainCopy copy = new ChainCopy(connector)) {
      copy.configure();
      soFar.accept(HANGS);
      Diagnosis first = attempt(copy, record);
      // A plugin can hide a broken connection behind an exception of its own, the first time.
      soFar.accept(first.kind() == Kind.REPEATED ? attempt(copy, record) : first);
    } catch (Exception | LinkageError e) {
      LOG.warn("Cannot copy the SMTs and converters to try an event: {}", diagnosisOf(e).cause());
    }
  }

  private static Diagnosis attempt(ChainCopy copy, SourceRecord record) {
    return copy.failureOf(record).map(ChainCopies::diagnosisOf).orElse(Diagnosis.UNKNOWN);
  }

  private static Diagnosis diagnosisOf(Throwable error) {
    boolean isNetworkError =
        Causes.of(error)
            .anyMatch(cause -> NETWORK_ERRORS.stream().anyMatch(type -> type.isInstance(cause)));
    return Diagnosis.of(Causes.root(error), isNetworkError ? Kind.UNREACHABLE : Kind.REPEATED);
  }
}
