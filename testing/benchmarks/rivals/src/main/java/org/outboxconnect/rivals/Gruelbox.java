package org.outboxconnect.rivals;

import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Persistor;
import com.gruelbox.transactionoutbox.Submitter;
import com.gruelbox.transactionoutbox.TransactionManager;
import com.gruelbox.transactionoutbox.TransactionOutbox;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * gruelbox's transaction outbox. It submits an event to its threads after the commit, and a backlog
 * is flushed in a loop. It keeps no order.
 */
final class Gruelbox implements Library {

  /** An interface, so that the library needs only a JDK proxy. */
  public interface Publisher {
    void send(String key, String payload);
  }

  private final Setup setup;
  private final TransactionManager transactions;
  private final ThreadPoolExecutor threads;
  private final TransactionOutbox outbox;
  private final Thread flusher;
  private volatile Publisher scheduling;

  Gruelbox(Setup setup) {
    this.setup = setup;
    transactions = TransactionManager.fromDataSource(setup.pool());
    threads =
        new ThreadPoolExecutor(
            setup.threads(),
            setup.threads(),
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(16_384),
            new ThreadPoolExecutor.CallerRunsPolicy());
    outbox =
        builder().submitter(Submitter.withExecutor(threads)).flushBatchSize(setup.batch()).build();
    scheduling = outbox.schedule(Publisher.class);
    flusher =
        new Thread(() -> {
          while (outbox.flush()) {}
        });
  }

  private TransactionOutbox.TransactionOutboxBuilder builder() {
    Publisher publisher = setup::send;
    return TransactionOutbox.builder()
        .transactionManager(transactions)
        .persistor(Persistor.forDialect(Dialect.POSTGRESQL_9))
        .instantiator(Instantiator.using(type -> publisher))
        .serializeMdc(false);
  }

  @Override
  public void inTransaction(Runnable work) {
    transactions.inTransaction(work);
  }

  @Override
  public void schedule(String key, String payload) {
    scheduling.send(key, payload);
  }

  /** The entries are not submitted after their commit, and are overdue for the flush. */
  @Override
  public void pause() {
    scheduling =
        builder()
            .submitter((entry, run) -> {})
            .clockProvider(() -> Clock.offset(Clock.systemUTC(), Duration.ofHours(-1)))
            .build()
            .schedule(Publisher.class);
  }

  @Override
  public void drain() {
    flusher.start();
  }

  @Override
  public void stop() throws InterruptedException {
    flusher.join();
    threads.shutdown();
    var _ = threads.awaitTermination(1, TimeUnit.MINUTES);
  }
}
