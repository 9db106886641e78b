package org.outboxconnect.rivals;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskDecorator;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.modulith.events.support.EventExternalizerModuleListener;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Spring Modulith's event publication registry on JDBC, with its externalizer. It submits an event
 * to its threads after the commit, and a backlog is resubmitted as after a restart. It keeps no
 * order.
 */
final class Modulith implements Library {

  /** The library stores the event as JSON. */
  public record Placed(String key, String json) {}

  /** Drops the listener's calls during a pause, so that their publications stay incomplete. */
  static class Pause implements TaskDecorator {

    private volatile boolean active;

    @Override
    public Runnable decorate(Runnable call) {
      return active ? () -> {} : call;
    }
  }

  @SpringBootConfiguration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {

    @Bean
    EventExternalizationConfiguration externalization(Setup setup) {
      return EventExternalizationConfiguration.externalizing()
          .selectByType(Placed.class)
          .route(Placed.class, event -> RoutingTarget.forTarget(setup.topic()).withoutKey())
          .build();
    }

    /**
     * The transport is the producer that the other libraries use. It waits for the acknowledgement:
     * otherwise the producer's only network thread would mark all events.
     */
    @Bean
    EventExternalizerModuleListener externalizer(
        EventExternalizationConfiguration externalization, Setup setup) {
      return new EventExternalizerModuleListener(
          externalization,
          (payload, target) -> {
            Placed event = (Placed) payload;
            setup.send(event.key(), event.json());
            return CompletableFuture.completedFuture(event);
          });
    }
  }

  /**
   * Resubmission commits once for each event. With 1, 4, 8 and 16 threads that share the events, it
   * drained about 360, 960, 1,060 and 900 events/s.
   */
  private static final int RESUBMITTERS = 8;

  private final ConfigurableApplicationContext context;
  private final TransactionTemplate transactions;
  private final Pause pause;
  private final List<Thread> resubmitters;

  Modulith(Setup setup) {
    context =
        setup
            .application(Application.class, Pause.class)
            .properties(
                "spring.modulith.events.jdbc.schema-initialization.enabled=true",
                "spring.task.execution.pool.core-size=" + setup.threads())
            .run();
    transactions = context.getBean(TransactionTemplate.class);
    pause = context.getBean(Pause.class);
    IncompleteEventPublications incomplete = context.getBean(IncompleteEventPublications.class);
    resubmitters =
        IntStream.range(0, RESUBMITTERS)
            .mapToObj(share -> new Thread(() -> resubmit(incomplete, share)))
            .toList();
  }

  private static void resubmit(IncompleteEventPublications incomplete, int share) {
    incomplete.resubmitIncompletePublications(publication ->
        Math.floorMod(publication.getIdentifier().hashCode(), RESUBMITTERS) == share);
  }

  @Override
  public void inTransaction(Runnable work) {
    transactions.executeWithoutResult(status -> work.run());
  }

  @Override
  public void schedule(String key, String payload) {
    context.publishEvent(new Placed(key, payload));
  }

  @Override
  public void pause() {
    pause.active = true;
  }

  @Override
  public void drain() {
    pause.active = false;
    resubmitters.forEach(Thread::start);
  }

  @Override
  public void stop() throws InterruptedException {
    for (Thread resubmitter : resubmitters) {
      resubmitter.join();
    }
    context.close();
  }
}
