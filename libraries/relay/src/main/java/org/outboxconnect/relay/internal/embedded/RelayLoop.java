package org.outboxconnect.relay.internal.embedded;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.relay.RelayHealth;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.engine.Buckets;
import org.outboxconnect.relay.internal.engine.Destination;
import org.outboxconnect.relay.internal.engine.Engine;
import org.outboxconnect.relay.internal.kafka.KafkaSender;
import org.outboxconnect.relay.internal.kafka.ProducerSettings;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the embedded relay on its own thread, until it is closed. An {@link Engine} does the polling
 * for as long as one database session ({@link StoreSession}) lasts. When that session ends, for
 * example after a failure, this loop opens a new session with a new engine.
 *
 * <p>Several relays can share an outbox. They divide its aggregates among themselves in groups,
 * called <i>buckets</i>. A bucket is owned by at most one session, and becomes free when that
 * session ends.
 */
public final class RelayLoop implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RelayLoop.class);
  private static final long RECONNECT_SECONDS = 1;

  /**
   * The retry delay after a problem that needs an operator. Such a problem does not go away by
   * itself, and each retry may send some events to Kafka again. The delay is therefore longer than
   * {@link #RECONNECT_SECONDS}, which applies after a transient failure.
   */
  private static final long RECHECK_SECONDS = 10;

  private static final long KAFKA_RETRY_SECONDS = 5;
  private static final long REPORT_SECONDS = 2;
  private static final long STOP_MILLIS = 5_000;

  private final String instance;
  private final EmbeddedSettings settings;
  private final OutboxStore store;
  private final RelayListener listener;
  private final KafkaSender sender;
  private final Drain drain;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread = Daemons.named("outbox-relay").newThread(this::run);
  private final ScheduledExecutorService reports =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("outbox-relay-reports"));
  private Buckets buckets = Buckets.balanced();
  private boolean lacksKafka;
  private boolean hasCheckedTopics;
  private volatile @Nullable Engine engine;
  private volatile int ownedBuckets;
  private volatile @Nullable String problem;
  private volatile @Nullable VirtualMachineError fatal;

  /** Creates the loop without connecting. */
  public RelayLoop(
      String instance,
      EmbeddedSettings settings,
      OutboxStore store,
      ProducerSettings kafka,
      RelayListener listener,
      Duration drainTimeout) {
    this.instance = instance;
    this.settings = settings;
    this.store = store;
    this.listener = new SafeListener(listener);
    this.drain = new Drain(drainTimeout);
    this.sender = new KafkaSender(kafka, settings::newTopic, store::countError, this.listener);
  }

  /**
   * Starts the relay. The first database session is opened on the caller's thread, so that this
   * method throws if the setup is wrong. A transient failure is only logged, and the relay's thread
   * then retries.
   */
  public RelayLoop start() {
    try {
      open();
    } catch (StoreException | RuntimeException e) {
      closeEngine();
      if (!(e instanceof StoreException failure
          && failure.kind() == StoreException.Kind.TRANSIENT)) {
        sender.close();
        store.close();
        throw new IllegalStateException("Cannot relay %s: %s".formatted(store, e.getMessage()), e);
      }
      note(failure);
    }
    thread.start();
    var unused =
        reports.scheduleWithFixedDelay(
            Daemons.repeatable(store::writeErrors),
            REPORT_SECONDS,
            REPORT_SECONDS,
            TimeUnit.SECONDS);
    return this;
  }

  /**
   * Fails if another live relay sends the same outbox to other topics or to another Kafka cluster.
   * Each relay <i>declares</i> its topics and its cluster, which means that it makes them visible
   * to the other relays through the database. This method compares this relay's topics and cluster
   * with those declarations, and then makes this relay's own declaration.
   *
   * <p>A relay learns its cluster's ID only when it connects to Kafka. If another relay has
   * declared a cluster, this method therefore waits for a connection to Kafka before it compares.
   * If no other relay has declared a cluster, this method does not wait for Kafka.
   */
  private void requireAgreement(Destination destination) throws StoreException {
    try {
      if (destination.hasPeerWithCluster()) {
        LOG.info("Waiting for Kafka, to compare its cluster with that of the other relays");
        sender.connect();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    destination.declare(sender.cluster(), StoreException.Kind.PERMANENT);
  }

  private Engine open() throws StoreException {
    buckets = Buckets.balanced();
    Engine opened = new Engine(settings, drain.watch(store.open()), buckets, sender, listener);
    engine = opened;
    requireAgreement(opened.destination());
    problem = null;
    LOG.info("Relaying {} as instance {}", store, instance);
    return opened;
  }

  private void run() {
    ExistingTopics.setForThread(sender);
    try {
      while (closed.getCount() > 0) {
        try {
          pollOrWait();
        } catch (VirtualMachineError e) {
          // Only remember the error here, and recover in the next iteration. The recovery needs
          // memory, so it can throw another VirtualMachineError. If the recovery ran in this catch
          // block, that second error would end the thread. In the next iteration, the recovery runs
          // inside the try block, so a second error is caught as well.
          fatal = e;
          TimeUnit.SECONDS.sleep(RECONNECT_SECONDS);
        }
      }
      drain();
    } catch (StoreException | RuntimeException e) {
      LOG.warn("Cannot finish the last events, so they may be redelivered: {}", e.getMessage());
    } catch (InterruptedException e) {
      LOG.warn("The relay was interrupted, so its last events may be redelivered");
    } finally {
      stop();
    }
  }

  private void stop() {
    try {
      // Clear the thread's interrupt flag, because an interrupted thread cannot close the producer.
      Thread.interrupted();
      sender.close(); // Stop sending before another instance gets the buckets.
    } finally {
      // Close the database session even if closing the sender has failed. An open session would
      // keep its buckets for as long as the JVM runs, so no other relay could take them.
      closeEngine();
      reports.execute(store::writeErrors);
      reports.execute(store::close);
      reports.shutdown();
      LOG.info("Instance {} has stopped relaying {}", instance, store);
    }
  }

  /**
   * Publishes the waiting events before the relay stops. If another live relay can take them over,
   * this relay stops at once, so that a rolling restart does not wait.
   */
  private void drain() throws StoreException, InterruptedException {
    followSettings();
    drain.expectEvents();
    for (Engine current = engine; current != null; current = engine) {
      boolean hasSentAll = drain.hasReadAll() && !sender.hasQueued();
      if (drain.hasPeer()) {
        current.finish(true);
        // Close the producer before another relay takes over the buckets. An open producer could
        // still deliver old records after the other relay has sent newer ones.
        sender.closeProducer();
        closeEngine();
        if (drain.handsOver(store) || drain.isOver()) {
          return;
        }
        open();
      } else if (drain.isOver() || lacksKafka || (hasSentAll && current.isSettled())) {
        drain.end();
        current.finish(!drain.isStalled());
        drain.countRest();
        return;
      } else if (hasSentAll) {
        current.awaitOutcomes();
      } else {
        current.wakeUp();
        pollOrWait();
      }
    }
  }

  /**
   * Reconnects to Kafka if the producer settings have changed. Reconnecting closes the old
   * producer, so the sends that are still in flight fail. This method therefore also opens a new
   * database session, which reads the events of those sends again.
   */
  private void followSettings() throws StoreException, InterruptedException {
    Engine current = engine;
    if (!sender.hasNewSettings()) {
      return;
    }
    try {
      if (current != null) {
        current.finish(true);
      }
    } finally {
      sender.useNewSettings();
      lacksKafka = false;
    }
    if (current != null) {
      closeEngine();
      open();
    }
  }

  /**
   * Closes the session and disconnects from Kafka after a {@link VirtualMachineError}, which may
   * have left them in any state.
   */
  private void restartAfterFatalError() {
    VirtualMachineError error = fatal;
    if (error != null) {
      sender.disconnect();
      closeEngine();
      // The error may have ended the thread of the executor "reports". Submitting a task makes the
      // executor start a new thread.
      reports.execute(store::writeErrors);
      LOG.warn("Restarting the relay of {} after {}", store, error.toString());
      fatal = null;
    }
  }

  private void pollOrWait() throws InterruptedException {
    try {
      restartAfterFatalError();
      followSettings();
      Engine current = engine;
      current = current == null ? open() : current;
      lacksKafka = !sender.connect();
      if (lacksKafka) {
        // Do not poll without a connection to Kafka. Polling acquires buckets, and an instance with
        // wrong Kafka settings would own those buckets without being able to publish their events.
        var unused = closed.await(KAFKA_RETRY_SECONDS, TimeUnit.SECONDS);
        return;
      }
      if (!hasCheckedTopics) {
        hasCheckedTopics = true;
        sender.warnAboutMissing(RuleSettings.explicitTopics(settings));
        drain.progress();
      }
      if (sender.isUnreachable() && buckets.hasPeers()) {
        LOG.warn(
            "Instance {} cannot reach Kafka, and leaves its buckets to the other instances until it can",
            instance);
        sender.disconnect();
        current.finish(false);
        closeEngine();
        return;
      }
      if (current.poll()) {
        sender.release();
      }
      if (ownedBuckets != buckets.count()) {
        ownedBuckets = buckets.count();
        LOG.info(
            "Instance {} relays {} of {} buckets", instance, ownedBuckets, StoreSession.BUCKETS);
      }
    } catch (StoreException | RuntimeException | LinkageError e) {
      if (!(e instanceof StoreException)) {
        // The exception may come from a send. The producer never reports the outcome of a send that
        // has thrown, so that event would remain in flight. Start over with a new producer.
        sender.closeProducer();
      }
      closeEngine();
      var unused = closed.await(note(e), TimeUnit.SECONDS);
    }
  }

  /**
   * Logs a failure unless it repeats the last one, and returns the seconds to wait before the
   * retry.
   */
  private long note(Throwable failure) {
    boolean isTransient =
        failure instanceof StoreException known && known.kind() == StoreException.Kind.TRANSIENT;
    long seconds = isTransient ? RECONNECT_SECONDS : RECHECK_SECONDS;
    String text =
        "Cannot relay %s: %s"
            .formatted(store, failure instanceof StoreException ? failure.getMessage() : failure);
    if (!text.equals(problem)) {
      LOG.warn(
          "{} Retrying every {} s.",
          text,
          seconds,
          failure instanceof StoreException ? null : failure);
    }
    problem = text;
    return seconds;
  }

  private void closeEngine() {
    Engine current = engine;
    ownedBuckets = 0;
    try {
      if (current != null) {
        current.close();
      }
    } catch (RuntimeException e) {
      LOG.warn("Cannot close the session, which will expire", e);
    }
    // This line is deliberately not in a finally block. If close() throws an OutOfMemoryError, the
    // field stays set, so a later call closes the engine again and frees the buckets.
    engine = null;
  }

  /** Ends the wait for the next poll. */
  public void wakeUp() {
    Engine current = engine;
    if (current != null) {
      current.wakeUp();
    }
  }

  /** The current state. */
  public RelayHealth health() {
    String known =
        fatal == null ? problem : "The JVM is out of memory; the relay resumes by itself";
    return new RelayHealth(
        instance, thread.isAlive(), ownedBuckets, known == null ? sender.problem() : known);
  }

  @Override
  public void close() {
    boolean isFirst = drain.begin();
    closed.countDown();
    wakeUp();
    try {
      while (thread.isAlive() && !drain.isOver()) {
        thread.join(50);
      }
      thread.join(drain.isStalled() ? 1_000 : STOP_MILLIS);
      thread.interrupt();
      thread.join(STOP_MILLIS - 2_000);
      var unused = reports.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (isFirst) {
      drain.warnAboutRest(store, health().problem());
    }
  }
}
