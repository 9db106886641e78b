package org.outboxconnect.spring.internal.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.EventId;
import org.outboxconnect.spring.InboxEventListener;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

class ListenerMethodTest {

  @AggregateEvent(aggregate = "order")
  record Placed(@AggregateId String id) {}

  record Plain(String id) {}

  interface AnyEvent {}

  @AggregateEvent(aggregate = "card", type = "CardEvent")
  sealed interface CardEvent {}

  record Charged(@AggregateId String id) implements CardEvent {}

  record Refunded(@AggregateId String id) implements CardEvent {}

  @AggregateEvent(aggregate = "door")
  abstract static class DoorEvent {}

  static class Opened extends DoorEvent {}

  @AggregateEvent(aggregate = "door", formerTypes = "Shut")
  static class Closed extends DoorEvent {}

  @AggregateEvent(aggregate = "door")
  record Shut(@AggregateId String id) {}

  @SuppressWarnings({"unused", "EffectivelyPrivate"})
  static class Methods {
    final List<Class<?>> received = new ArrayList<>();

    private void hidden(Placed event) {}

    String returns(Placed event) {
      return "";
    }

    void noEvent(@EventId UUID id) {}

    void twoEvents(Placed event, Plain other) {}

    void unmarkedId(Placed event, UUID id) {}

    void textId(Placed event, @EventId String id) {}

    void list(List<Placed> events) {}

    void noTopic(Plain event) {}

    void any(AnyEvent event) {}

    void typed(Placed event) {}

    void reused(Shut event) {}

    void sibling(Refunded event) {}

    void sharedType(CardEvent event) {}

    void base(DoorEvent event) {
      received.add(event.getClass());
    }

    @InboxEventListener(
        consumer = "c",
        waitOn = IOException.class,
        deadLetterOn = FileNotFoundException.class)
    void rules(Placed event) {}

    @InboxEventListener(consumer = "c")
    void defaults() {}

    @Async
    void async(Placed event) {}

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void ownTransaction(Placed event) {}

    @Transactional(readOnly = true)
    void readOnly(Placed event) {}

    @Transactional(isolation = Isolation.SERIALIZABLE)
    void serializable(Placed event) {}
  }

  private final Methods methods = new Methods();

  @ParameterizedTest
  @CsvSource({
    "hidden, , remove private",
    "returns, , return void",
    "noEvent, , has no event parameter",
    "twoEvents, , more than one event parameter",
    "unmarkedId, , @EventId UUID",
    "textId, , @EventId UUID",
    "list, , not an event class",
    "noTopic, , has no topic",
    "any, orders, names no event type",
    "sibling, , shares the event type [CardEvent]",
    "sharedType, , nothing shows the class",
    "async, , remove @Async",
    "ownTransaction, , does not join",
    "readOnly, , is read-only"
  })
  void should_name_the_method_and_its_fault(String method, String topic, String message) {
    assertThatThrownBy(() -> listener(method, topic == null ? List.of() : List.of(topic)))
        .hasMessageContainingAll("Methods." + method + "]", message);
  }

  @Test
  void should_fail_rather_than_skip_a_record_without_an_event_type() {
    InboxMessage untyped =
        new InboxMessage(UUID.randomUUID(), new RecordPosition("order", 0, 0), "k", "{}", Map.of());

    assertThatThrownBy(() -> listener("typed", List.of()).offer(untyped))
        .hasMessageContaining("no eventType header");
  }

  @Test
  void should_deliver_subtypes_and_former_type_names() throws Exception {
    ListenerMethod listener = listener("base", List.of());

    for (String type : List.of("Opened", "Closed", "Shut", "Painted")) {
      listener.offer(
          new InboxMessage(
              UUID.randomUUID(),
              new RecordPosition("door", 0, 0),
              "k",
              "{}",
              Map.of("eventType", type)));
    }

    assertThat(methods.received).containsExactly(Opened.class, Closed.class, Closed.class);
  }

  @Test
  void should_refuse_a_former_type_that_another_event_has() {
    ListenerMethods both =
        new ListenerMethods(List.of(listener("base", List.of()), listener("reused", List.of())));

    assertThatThrownBy(() -> both.requireConsistency(ListenerTransaction::equals))
        .hasMessageContaining("former type [Shut]");
  }

  @Test
  void should_refuse_two_methods_that_take_one_event_with_different_isolation() {
    ListenerMethods both =
        new ListenerMethods(
            List.of(listener("typed", List.of()), listener("serializable", List.of())));

    assertThatThrownBy(() -> both.requireConsistency(ListenerTransaction::beginsLike))
        .hasMessageContaining("the same @Transactional");
  }

  @Test
  void should_choose_the_most_specific_failure_rule_among_the_causes() {
    FailureRules rules = listener("rules", List.of()).failureRules();

    assertThat(rules.action(new UncheckedIOException(new FileNotFoundException())))
        .contains(FailureAction.DEAD_LETTER);
    assertThat(rules.action(new EOFException())).contains(FailureAction.WAIT);
    assertThat(rules.action(new IllegalStateException())).isEmpty();
  }

  private static Method method(String name) {
    return Arrays.stream(Methods.class.getDeclaredMethods())
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private ListenerMethod listener(String name, List<String> topics) {
    Map<String, Object> attributes =
        AnnotationUtils.getAnnotationAttributes(
            method(name.equals("rules") ? name : "defaults")
                .getAnnotation(InboxEventListener.class));
    attributes.put("topics", topics.toArray(String[]::new));
    return new ListenerMethod(
        methods,
        method(name),
        AnnotationUtils.synthesizeAnnotation(attributes, InboxEventListener.class, null),
        text -> text,
        event -> event.aggregate(),
        new Subtypes(List.of(), new DefaultResourceLoader()),
        () -> (message, event) -> BeanUtils.instantiateClass(event));
  }
}
