package org.outboxconnect.spring.internal.idempotent;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.spring.Idempotent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

class IdempotentRefusalsTest {
  @EnableKafka
  @EnableTransactionManagement
  static class Infrastructure {}

  static class NoTransaction {
    @Idempotent
    @KafkaListener(topics = "t")
    public void on(String value) {}
  }

  static class NoListener {
    @Idempotent
    @Transactional
    public void on(String value) {}
  }

  static class Replying {
    @Idempotent
    @Transactional
    @SendTo("r")
    @KafkaListener(topics = "t")
    public String on(String value) {
      return value;
    }
  }

  static class Asynchronous {
    @Idempotent
    @Transactional
    @KafkaListener(topics = "t")
    public CompletableFuture<Void> on(String value) {
      return new CompletableFuture<>();
    }
  }

  static class CommittingFailures {
    @Idempotent
    @Transactional(noRollbackFor = IllegalStateException.class)
    @KafkaListener(topics = "t")
    public void on(String value) {}
  }

  static class MisspeltId {
    @Idempotent(id = "#valeu")
    @Transactional
    @KafkaListener(topics = "t")
    public void on(String value) {}
  }

  static Stream<Arguments> unsafeListeners() {
    return Stream.of(
        arguments(NoTransaction.class, "add @Transactional"),
        arguments(NoListener.class, "is not a listener"),
        arguments(Replying.class, "outbox.kafka.topics"),
        arguments(Asynchronous.class, "is asynchronous"),
        arguments(CommittingFailures.class, "noRollbackFor"),
        arguments(MisspeltId.class, "no parameter #valeu"));
  }

  @ParameterizedTest
  @MethodSource("unsafeListeners")
  void should_refuse_at_start_and_name_the_alternative(Class<?> listener, String hint) {
    assertThatThrownBy(() ->
            new AnnotationConfigApplicationContext(
                    Infrastructure.class, IdempotentAutoConfiguration.class, listener)
                .close())
        .rootCause()
        .hasMessageContaining(hint);
  }

  static class Valid {
    @Idempotent
    @Transactional
    @KafkaListener(topics = "t")
    public void on(String value) {}
  }

  @EnableTransactionManagement
  static class IgnoringEnhancers extends KafkaListenerAnnotationBeanPostProcessor<Object, Object> {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {}
  }

  @Test
  void should_name_the_enhancer_if_spring_kafka_does_not_call_it() {
    assertThatThrownBy(() ->
            new AnnotationConfigApplicationContext(
                    IgnoringEnhancers.class, IdempotentAutoConfiguration.class, Valid.class)
                .close())
        .rootCause()
        .hasMessageContaining("AnnotationEnhancer");
  }
}
