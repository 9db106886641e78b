package org.outboxconnect.connect.internal.delivery.trial;

import static java.util.Objects.requireNonNull;

import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis.Kind;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.smt.internal.row.GuardHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries a failed record on a second instance of the connector's SMTs and converters, without
 * sending the record. The task thereby learns which exception the record causes, and when a retry
 * can succeed. The SMTs and converters are called the <i>chain</i>, and their second instance is a
 * {@link ChainCopy}. A trial is called a <i>probe</i> here; it is unrelated to the CDC relay's
 * probe rows.
 *
 * <p>Closing an SMT can close resources that all its instances share, so closing the copy could
 * break the chain that Connect uses. This class therefore keeps the copy until the task stops.
 *
 * <p>A probe runs on a separate thread, so that this class can abandon the probe if it hangs. Later
 * probes then use a new thread and a new copy. The copy is never replaced for any other reason.
 * After each hang, the probes in the background get twice the time, because the first call of a new
 * copy can be slow. Thread-safe.
 */
public final class ChainCopies implements ChainProbe {

  private static final Logger LOG = LoggerFactory.getLogger(ChainCopies.class);

  /**
   * How long the task waits for a probe, and how long the first probe in the background may take.
   */
  private static final Duration USUAL_TIME = Duration.ofSeconds(10);

  /** How often the time of a probe in the background can double. */
  private static final int MAX_DOUBLINGS = 5;

  /**
   * How long closing the copies may take in total. Connect waits only 5 seconds for a task to stop.
   */
  private static final long CLOSE_MILLIS = 1_000;

  /**
   * The maximum number of probe threads, which limits how often a hanging copy is replaced. Each
   * replacement needs a new thread, because a plugin that hangs never releases its thread.
   */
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
  private final boolean isEnabled;

  /**
   * Lets only one probe run at a time. The lock is fair, so that a call of {@link #diagnose} waits
   * for only one other probe.
   */
  private final Lock turn = new ReentrantLock(true);

  /**
   * The probe threads. The last thread is in use. Each earlier thread was replaced because its
   * probe hung.
   */
  private final List<ProbeThread> threads = new ArrayList<>();

  private final long usualMillis;

  /** The number of probes that have not finished in time. {@link #turn} guards it. */
  private int hangs;

  private boolean isClosed;

  /** Creates the instance, without copying the chain yet. */
  public ChainCopies(ConnectorModel connector, Executor background) {
    this(connector, background, USUAL_TIME);
  }

  ChainCopies(ConnectorModel connector, Executor background, Duration usualTime) {
    this.usualMillis = usualTime.toMillis();
    this.connector = connector;
    this.background = background;
    this.isEnabled =
        !connector.setting(ChainProbe.ENABLED_KEY, "").strip().equalsIgnoreCase("false");
  }

  @Override
  public CompletableFuture<Boolean> mayPass(SourceRecord record) {
    return CompletableFuture.supplyAsync(
        () -> probe(record, MAX_DOUBLINGS).kind() == Kind.NOT_REPEATED, background);
  }

  @Override
  public Diagnosis diagnose(SourceRecord record) {
    return probe(record, 0);
  }

  private Diagnosis probe(SourceRecord record, int maxDoublings) {
    try {
      if (!isEnabled || !turn.tryLock(usualMillis, TimeUnit.MILLISECONDS)) {
        return Diagnosis.UNKNOWN;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Diagnosis.UNKNOWN;
    }
    try {
      var result = new AtomicReference<>(Diagnosis.UNKNOWN);
      // Give the probe a copy of the record, because a probe that hangs could still use the
      // record after this call has returned.
      SourceRecord unchanged = RecordCopies.of(record);
      long maxMillis = usualMillis << Math.min(hangs, maxDoublings);
      ProbeThread thread = idleThread().orElse(null);
      if (thread != null) {
        thread.runAndWait(copy -> tryOn(copy, unchanged, result::set), maxMillis);
        hangs += thread.isBusy() ? 1 : 0;
      }
      return requireNonNull(result.get());
    } finally {
      turn.unlock();
    }
  }

  /**
   * Returns a probe thread that is free, and adds a new thread if the last thread hangs. The result
   * is empty if all threads hang and no more may be added, or if this instance is closed.
   */
  private synchronized Optional<ProbeThread> idleThread() {
    if (isClosed) {
      return Optional.empty();
    }
    boolean needsReplacement = threads.isEmpty() || threads.get(threads.size() - 1).isBusy();
    if (needsReplacement && threads.size() < MAX_THREADS) {
      threads.add(new ProbeThread(connector));
    }
    return threads.stream().filter(thread -> !thread.isBusy()).reduce((earlier, later) -> later);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    threads.forEach(thread -> thread.close(CLOSE_MILLIS / threads.size()));
  }

  /**
   * Passes a record through a copy of the chain. If the copy cannot be created and configured, this
   * method reports no diagnosis. Such a failure says nothing about the record, because the cause
   * may be a plugin that does not allow a second instance.
   *
   * @param soFar receives {@link #HANGS} before the record is tried, and the real diagnosis
   *     afterwards. The caller uses the last diagnosis that it has received, so the result is
   *     {@code HANGS} if the attempt does not finish in time
   */
  private static void tryOn(ChainCopy copy, SourceRecord record, Consumer<Diagnosis> soFar) {
    GuardHost.setForThread(new GuardHost(true, row -> {}, "", passed -> {}));
    try {
      copy.configure();
      soFar.accept(HANGS);
      Diagnosis first = attempt(copy, record);
      // REPEATED means that the record has failed without a network error, which suggests that the
      // record itself is at fault. But on the first attempt, a plugin can hide a broken connection
      // behind an exception of its own. So try a second time before reporting REPEATED.
      soFar.accept(first.kind() == Kind.REPEATED ? attempt(copy, record) : first);
    } catch (Exception | LinkageError e) {
      LOG.warn("Cannot copy the SMTs and converters to try an event: {}", diagnosisOf(e).cause());
    }
  }

  private static Diagnosis attempt(ChainCopy copy, SourceRecord record) {
    return copy.failureOf(RecordCopies.of(record))
        .map(ChainCopies::diagnosisOf)
        .orElse(Diagnosis.UNKNOWN);
  }

  private static Diagnosis diagnosisOf(Throwable error) {
    boolean isNetworkError =
        Causes.of(error)
            .anyMatch(cause -> NETWORK_ERRORS.stream().anyMatch(type -> type.isInstance(cause)));
    return Diagnosis.of(Causes.root(error), isNetworkError ? Kind.UNREACHABLE : Kind.REPEATED);
  }
}
