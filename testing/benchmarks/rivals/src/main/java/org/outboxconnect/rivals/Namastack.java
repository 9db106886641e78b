package org.outboxconnect.rivals;

import io.namastack.outbox.Outbox;
import io.namastack.outbox.handler.OutboxRecordMetadata;
import io.namastack.outbox.handler.OutboxTypedHandler;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.transaction.support.TransactionTemplate;

/** Namastack Outbox with its JDBC starter. It only polls, and keeps the order of each key. */
final class Namastack implements Library {

  /** The library stores the payload's class. */
  public record Placed(String json) {}

  @SpringBootConfiguration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @EnableScheduling
  static class Application {}

  /** A class rather than a lambda, because the library reads its type argument. */
  public static class Handler implements OutboxTypedHandler<Placed> {

    private final Setup setup;
    private volatile CountDownLatch pause = new CountDownLatch(0);

    Handler(Setup setup) {
      this.setup = setup;
    }

    @Override
    public void handle(Placed event, OutboxRecordMetadata metadata) {
      try {
        pause.await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
      setup.send(metadata.getKey(), event.json());
    }
  }

  private final ConfigurableApplicationContext context;
  private final Outbox outbox;
  private final Handler handler;
  private final TransactionTemplate transactions;

  Namastack(Setup setup) {
    context =
        setup
            .application(Application.class, Handler.class)
            .properties(
                "namastack.outbox.polling.batch-size=" + setup.batch(),
                // Its lowest latency, at the price of a busy thread.
                "namastack.outbox.polling.fixed.interval=0ms",
                // Drains about a tenth faster than marking.
                "namastack.outbox.processing.delete-completed-records=true",
                "namastack.outbox.instance.rebalance-interval=1s",
                "namastack.outbox.processing.executor-core-pool-size=" + setup.threads(),
                "namastack.outbox.processing.executor-max-pool-size=" + setup.threads())
            .run();
    outbox = context.getBean(Outbox.class);
    handler = context.getBean(Handler.class);
    transactions = context.getBean(TransactionTemplate.class);
  }

  @Override
  public void inTransaction(Runnable work) {
    transactions.executeWithoutResult(status -> work.run());
  }

  @Override
  public void schedule(String key, String payload) {
    outbox.schedule(new Placed(payload), key);
  }

  @Override
  public void pause() {
    handler.pause = new CountDownLatch(1);
  }

  @Override
  public void drain() {
    handler.pause.countDown();
  }

  @Override
  public void stop() {
    context.close();
  }
}
