package org.outboxconnect.spring.it.modes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.micrometer.KafkaListenerObservation.DefaultKafkaListenerObservationConvention;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs each accepted mode of a container without the starter, and with its default settings. */
@Tag("extended")
class ListenerModesIT {
  private static final List<String> VALUES = List.of("a", "x", "b", "c");
  private static final ThreadPoolTaskScheduler SCHEDULER = new ThreadPoolTaskScheduler();
  private static Service plain;
  private static Service strict;
  private static String topic;

  interface Settings extends Consumer<ConcurrentKafkaListenerContainerFactory<String, String>> {}

  record Mode(
      String name,
      Supplier<Listener> listener,
      Consumer<ConcurrentKafkaListenerContainerFactory<String, String>> settings) {
    @Override
    public String toString() {
      return name;
    }
  }

  @BeforeAll
  static void start() {
    SCHEDULER.initialize();
    Map<String, Object> properties = Servers.newDatabase().properties();
    plain = new Service(Service.Empty.class, false, properties);
    strict = new Service(Service.Empty.class, true, properties);
    topic = Service.newTopic();
    plain.send(topic, VALUES);
  }

  @AfterAll
  static void stop() {
    plain.close();
    strict.close();
    SCHEDULER.shutdown();
  }

  static List<Mode> modes() {
    List<Mode> modes = new ArrayList<>();
    for (AckMode ack : AckMode.values()) {
      boolean isManual = ack.name().startsWith("MANUAL");
      Settings settings = set("ackMode=" + ack + " ackCount=1 ackTime=20");
      modes.add(
          new Mode(
              ack + ", records",
              isManual ? acknowledging(Runnable::run) : Listener.Single::new,
              settings));
      if (ack != AckMode.RECORD) {
        modes.add(
            new Mode(
                ack + ", batches",
                isManual ? ListenerModesIT::acknowledgingBatches : Listener.Batch::new,
                settings));
      }
    }
    Collections.addAll(
        modes,
        new Mode(
            "acknowledged after the commit",
            acknowledging(ListenerModesIT::afterCommit),
            set("ackMode=MANUAL")),
        new Mode(
            "auto-commit",
            Listener.Single::new,
            factory ->
                factory
                    .getContainerProperties()
                    .getKafkaConsumerProperties()
                    .putAll(Map.of("enable.auto.commit", "true", "auto.commit.interval.ms", "20"))),
        new Mode("pattern", Listener.ByPattern::new, factory -> {}),
        new Mode("assigned partition", Listener.Assigned::new, factory -> {}),
        new Mode(
            "filtered records",
            Listener.Single::new,
            factory -> factory.setRecordFilterStrategy(ListenerModesIT::isDropped)),
        new Mode(
            "batch filtered in place",
            Listener.Batch::new,
            factory -> factory.setRecordFilterStrategy(ListenerModesIT::isDropped)),
        new Mode(
            "batch filtered into a new list",
            Listener.Batch::new,
            filter(ListenerModesIT::newList)),
        new Mode(
            "filtered and acknowledged batch",
            ListenerModesIT::acknowledgingBatches,
            filter(ListenerModesIT::newList)
                .andThen(set("ackMode=MANUAL"))
                .andThen(factory -> factory.setAckDiscarded(true))),
        new Mode(
            "all other properties, records", Listener.Single::new, ListenerModesIT::setAllOthers),
        new Mode(
            "all other properties, batches", Listener.Batch::new, ListenerModesIT::setAllOthers));
    return modes;
  }

  @ParameterizedTest
  @MethodSource("modes")
  void should_have_the_effects_of_a_plain_listener_and_none_from_a_redelivery(Mode mode) {
    Listener without = mode.listener.get().reading(topic);
    Listener with = mode.listener.get().reading(topic);
    MessageListenerContainer reference = plain.add(without, mode.settings);
    MessageListenerContainer container = strict.add(with, mode.settings);
    finish(without, reference);
    finish(with, container);
    assertThat(with.hasFailed).isTrue();
    assertThat(strict.effects(with.id))
        .containsSubsequence("a", "b", "c")
        .isEqualTo(plain.effects(without.id));

    strict.resetOffset(with.group, topic);
    container.start();
    finish(with, container);

    assertThat(strict.effects(with.id)).isEqualTo(plain.effects(without.id));
  }

  static Stream<Mode> leavingTheLastUnacknowledged() {
    Function<Consumer<Listener>, Supplier<Listener>> catching =
        failure ->
            () ->
                new Listener.Manual((self, value, acknowledgment) -> {
                  if (self.fails(value)) {
                    failure.accept(self);
                  } else {
                    self.store(value);
                    acknowledgment.acknowledge();
                  }
                });
    Listener.Body<List<String>> partly =
        (self, values, acknowledgment) -> {
          for (int i = 0; i < values.size() && !self.fails(values.get(i)); i++) {
            self.store(values.get(i));
            acknowledgment.acknowledge(i);
          }
        };
    return Stream.of(
        new Mode("a caught failure", catching.apply(self -> {}), set("ackMode=MANUAL")),
        new Mode(
            "a caught failure beside a callback",
            catching.apply(self -> afterCommit(() -> {})),
            set("ackMode=MANUAL")),
        new Mode(
            "a caught SQL error beside a callback",
            catching.apply(self -> {
              afterCommit(() -> {});
              catchSqlError(self);
            }),
            set("ackMode=MANUAL_IMMEDIATE")),
        new Mode(
            "a caught SQL error",
            catching.apply(ListenerModesIT::catchSqlError),
            set("ackMode=MANUAL_IMMEDIATE")),
        new Mode(
            "a part of a batch",
            () -> new Listener.ManualBatch(partly),
            set("ackMode=MANUAL_IMMEDIATE")));
  }

  @ParameterizedTest
  @MethodSource("leavingTheLastUnacknowledged")
  void should_apply_an_unacknowledged_record_after_a_restart(Mode mode) {
    for (Service service : List.of(plain, strict)) {
      Listener listener = mode.listener.get().reading(topic);
      MessageListenerContainer container = service.add(listener, mode.settings);
      service.awaitOffset(listener.group, topic, 3);
      await().until(() -> listener.hasFailed);
      container.stop();
      assertThat(service.effects(listener.id)).containsExactly("a", "x", "b");

      container.start();
      finish(listener, container);

      assertThat(service.effects(listener.id)).isEqualTo(VALUES);
    }
  }

  @Test
  void should_retry_a_record_whose_callback_throws_before_it_acknowledges() {
    for (Service service : List.of(plain, strict)) {
      Listener listener =
          new Listener.Manual((self, value, acknowledgment) ->
              afterCommit(() -> {
                if (self.fails(value)) {
                  throw new IllegalStateException("once");
                }
                self.store(value);
                acknowledgment.acknowledge();
              }))
              .reading(topic);

      finish(listener, service.add(listener, set("ackMode=MANUAL")));

      assertThat(listener.hasFailed).isTrue();
      assertThat(service.effects(listener.id)).isEqualTo(VALUES);
    }
  }

  @Test
  void should_apply_the_records_before_a_nack_in_a_callback_once() {
    Listener listener =
        new Listener.ManualBatch(
                (self, values, acknowledgment) -> {
                  int rejected =
                      values.contains("c") && self.fails("c") ? values.indexOf("c") : values.size();
                  values.subList(0, rejected).forEach(self::store);
                  afterCommit(
                      rejected == values.size()
                          ? acknowledgment::acknowledge
                          : () -> acknowledgment.nack(rejected, Duration.ofMillis(20)));
                })
            .reading(topic);

    finish(listener, strict.add(listener, set("ackMode=MANUAL")));

    assertThat(listener.hasFailed).isTrue();
    assertThat(strict.effects(listener.id)).isEqualTo(VALUES);
  }

  @Test
  void should_keep_the_rows_of_a_method_that_takes_a_message_and_never_acknowledges() {
    String repeating = Service.newTopic();
    plain.send(repeating, List.of("a"));
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("outbox.strict", false);
    try (Service lenient = new Service(Service.Empty.class, true, properties)) {
      Listener listener = new Listener.NeverAcknowledging().reading(repeating);
      MessageListenerContainer container = lenient.add(listener, set("ackMode=MANUAL"));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> lenient.effects(listener.id), List.of("a")::equals);
      container.stop();

      container.start();

      lenient.awaitOffset(listener.group, repeating, 1); // the starter acknowledges a duplicate
      assertThat(lenient.effects(listener.id)).containsExactly("a");
    }
  }

  @Test
  void should_keep_the_effects_of_records_that_a_later_acknowledgment_covers() {
    for (Service service : List.of(plain, strict)) {
      List<Acknowledgment> open = new CopyOnWriteArrayList<>();
      Listener listener =
          new Listener.Manual(
                  (self, value, acknowledgment) -> {
                    self.store(value);
                    open.add(acknowledgment);
                  })
              .reading(topic);
      MessageListenerContainer container = service.add(listener, set("ackMode=MANUAL"));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> service.effects(listener.id), VALUES::equals);

      open.get(3).acknowledge();

      finish(listener, container);
      assertThat(
              service.jdbc.queryForList("SELECT 1 FROM inbox WHERE consumer = ?", listener.group))
          .hasSize(service.equals(strict) ? 1 : 0);
    }
  }

  /** A plain transactional listener loses them. */
  @Test
  void should_keep_the_records_before_a_failure_in_a_reordered_batch() {
    for (boolean isInPlace : List.of(false, true)) {
      Listener listener = new Listener.NamingItsFailure().reading(topic);
      Settings reversing =
          filter(records -> {
            var kept = isInPlace ? records : newList(records);
            kept.removeIf(ListenerModesIT::isDropped);
            Collections.reverse(kept);
            return kept;
          });

      finish(listener, strict.add(listener, reversing));

      assertThat(listener.hasFailed).isTrue();
      assertThat(strict.effects(listener.id)).containsExactly("b", "a", "c");
    }
  }

  @Test
  void should_keep_the_acknowledged_records_of_a_batch_that_catches_an_sql_error() {
    Listener listener =
        new Listener.ManualBatch(
                (self, values, acknowledgment) -> {
                  for (int i = 0; i < values.size(); i++) {
                    if (self.fails(values.get(i))) {
                      catchSqlError(self);
                      return;
                    }
                    self.store(values.get(i));
                    acknowledgment.acknowledge(i);
                  }
                })
            .reading(topic);

    finish(listener, strict.add(listener, set("ackMode=MANUAL_IMMEDIATE")));

    assertThat(listener.hasFailed).isTrue();
    assertThat(strict.effects(listener.id)).isEqualTo(VALUES);
  }

  @Test
  void should_apply_the_records_before_one_that_is_rejected_repeatedly() {
    for (Service service : List.of(plain, strict)) {
      AtomicBoolean isRepaired = new AtomicBoolean();
      Listener listener =
          new Listener.ManualBatch(
                  (self, values, acknowledgment) -> {
                    for (int i = 0; i < values.size(); i++) {
                      if (values.get(i).equals("c") && !isRepaired.get()) {
                        acknowledgment.nack(i, Duration.ofMillis(20));
                        return;
                      }
                      self.store(values.get(i));
                    }
                    if (isRepaired.get()) { // the nack has implied it before
                      acknowledgment.acknowledge();
                    }
                  })
              .reading(topic);
      MessageListenerContainer container = service.add(listener, set("ackMode=MANUAL"));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> service.effects(listener.id), VALUES.subList(0, 3)::equals);

      isRepaired.set(true);

      finish(listener, container);
      assertThat(service.effects(listener.id)).isEqualTo(VALUES);
    }
  }

  @Test
  void should_not_wait_for_itself_when_a_duplicate_acknowledges_its_original() {
    String twice = Service.newTopic();
    strict.send(twice, List.of("a", "a"));
    List<Acknowledgment> open = new CopyOnWriteArrayList<>();
    Listener listener =
        new Listener.Manual(
                (self, value, acknowledgment) -> {
                  open.add(acknowledgment);
                  if (open.size() == 2) {
                    open.forEach(Acknowledgment::acknowledge);
                  }
                })
            .reading(twice);

    MessageListenerContainer container = strict.add(listener, set("ackMode=MANUAL"));

    strict.awaitOffset(listener.group, twice, 2);
    container.stop();
    assertThat(open).hasSize(2);
  }

  @Test
  void should_run_an_advice_chain_once_for_each_call() {
    for (Service service : List.of(plain, strict)) {
      AtomicInteger calls = new AtomicInteger();
      MethodInterceptor counting =
          call -> {
            calls.addAndGet(call.getMethod().getName().equals("onMessage") ? 1 : 0);
            return call.proceed();
          };
      Listener listener = new Listener.Single().reading(topic);

      finish(
          listener,
          service.add(
              listener, factory -> factory.getContainerProperties().setAdviceChain(counting)));

      assertThat(service.effects(listener.id)).isEqualTo(VALUES);
      assertThat(calls).hasValue(VALUES.size() + 1);
    }
  }

  private static void finish(Listener listener, MessageListenerContainer container) {
    plain.awaitOffset(listener.group, topic, VALUES.size());
    container.stop();
  }

  private static Supplier<Listener> acknowledging(Consumer<Runnable> when) {
    return () ->
        new Listener.Manual((self, value, acknowledgment) -> {
          self.apply(value);
          when.accept(acknowledgment::acknowledge);
        });
  }

  private static Listener acknowledgingBatches() {
    return new Listener.ManualBatch((self, values, acknowledgment) -> {
      values.forEach(self::apply);
      acknowledgment.acknowledge();
    });
  }

  private static void afterCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            action.run();
          }
        });
  }

  private static boolean isDropped(ConsumerRecord<String, String> record) {
    return record.value().equals("x");
  }

  private static void catchSqlError(Listener listener) {
    assertThatThrownBy(() -> listener.jdbc.execute("SELECT 1 / 0")).hasMessageContaining("zero");
  }

  private static List<ConsumerRecord<String, String>> newList(
      List<ConsumerRecord<String, String>> records) {
    return new ArrayList<>(records.stream().filter(each -> !isDropped(each)).toList());
  }

  private static Settings filter(UnaryOperator<List<ConsumerRecord<String, String>>> batches) {
    return factory ->
        factory.setRecordFilterStrategy(
            new RecordFilterStrategy<String, String>() {
              @Override
              public boolean filter(ConsumerRecord<String, String> record) {
                return isDropped(record);
              }

              @Override
              public List<ConsumerRecord<String, String>> filterBatch(
                  List<ConsumerRecord<String, String>> records) {
                return batches.apply(records);
              }
            });
  }

  static Settings set(String assignments) {
    return factory -> {
      BeanWrapper properties = new BeanWrapperImpl(factory.getContainerProperties());
      for (String each : assignments.split("\\s+", -1)) {
        properties.setPropertyValue(each.split("=", 2)[0], each.split("=", 2)[1]);
      }
    };
  }

  private static void setAllOthers(
      ConcurrentKafkaListenerContainerFactory<String, String> factory) {
    set("""
    assignmentCommitOption=ALWAYS checkDeserExWhenKeyNull=true checkDeserExWhenValueNull=true
    commitLogLevel=TRACE commitRetries=1 deliveryAttemptHeader=true fixTxOffsets=true
    idleBeforeDataMultiplier=2 idleBetweenPolls=1 idleEventInterval=50 idlePartitionEventInterval=50
    logContainerConfig=true micrometerEnabled=false missingTopicsFatal=true monitorInterval=9
    noPollThreshold=99 observationEnabled=true pauseImmediate=true restartAfterAuthExceptions=true
    shutdownTimeout=30000 stopContainerWhenFenced=true stopImmediate=true syncCommits=false\
    """)
        .accept(factory);
    ContainerProperties properties = factory.getContainerProperties();
    Stream.of("awaitAsyncResultsOnStop", "recordObservationsInBatch") // since Spring Kafka 4
        .filter(new BeanWrapperImpl(properties)::isWritableProperty)
        .forEach(name -> set(name + "=true").accept(factory));
    properties.setSubBatchPerPartition(true);
    properties.setClientId("c" + UUID.randomUUID());
    properties.setAuthExceptionRetryInterval(Duration.ofSeconds(1));
    properties.setConsumerStartTimeout(Duration.ofMinutes(1));
    properties.setPollTimeoutWhilePaused(Duration.ofMillis(20));
    properties.setSyncCommitTimeout(Duration.ofSeconds(50));
    properties.setCommitCallback((offsets, failure) -> {});
    properties.setConsumerRebalanceListener(new ConsumerAwareRebalanceListener() {});
    properties.setListenerTaskExecutor(new SimpleAsyncTaskExecutor());
    properties.setScheduler(SCHEDULER);
    properties.setMicrometerTags(Map.of("a", "b"));
    properties.setMicrometerTagsProvider(record -> Map.of());
    properties.setObservationRegistry(ObservationRegistry.create());
    properties.setObservationConvention(new DefaultKafkaListenerObservationConvention());
    properties.setOffsetAndMetadataProvider(
        (listener, offset) -> new OffsetAndMetadata(offset, "m"));
    factory.setRecordInterceptor((record, consumer) -> record);
    factory.setBatchInterceptor((records, consumer) -> records);
  }
}
