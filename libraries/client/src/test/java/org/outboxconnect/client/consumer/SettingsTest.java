package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.consumer.internal.KafkaSettings;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.contract.internal.Backoff;
import org.postgresql.ds.PGSimpleDataSource;

class SettingsTest {

  private static final Map<String, Object> NEEDED =
      Map.of("bootstrap.servers", "localhost:9092", "group.id", "shipping");

  @Test
  void should_refuse_parallel_keys_that_cannot_work() {
    assertThatThrownBy(() -> complete().parallelKeys(0)).hasMessageContaining("expected 1 to 1024");
    assertThatThrownBy(complete().parallelKeys(2).transactionPer(TransactionPer.BATCH)::build)
        .hasMessageContaining("transactionPer(BATCH)");
    assertThatThrownBy(complete().parallelKeys(2).batchHandler((connection, all) -> {})::build)
        .hasMessageContaining("batchHandler");
  }

  @Test
  void should_have_defaults_for_all_that_is_not_given() {
    Settings settings = complete().settings();

    assertThat(settings.name()).isEqualTo("shipping");
    assertThat(settings.deadLetterTopic()).isEqualTo("shipping.dead-letters");
    assertThat(settings.attempts()).isEqualTo(5);
    assertThat(settings.keyPolicy()).isEqualTo(KeyPolicy.WAIT);
    assertThat(settings.transactionPer()).isEqualTo(TransactionPer.BATCH);
    assertThat(settings.kafka().offsetReset()).isEqualTo("earliest");
    assertThat(settings.kafka().consumer())
        .containsEntry("isolation.level", "read_committed")
        .containsEntry("enable.auto.commit", false);
    assertThat(settings.kafka().reader()).containsEntry("allow.auto.create.topics", false);
    assertThat(complete().name("other").settings().deadLetterTopic())
        .isEqualTo("other.dead-letters");
  }

  @Test
  void should_keep_what_the_service_sets_for_its_clients() {
    KafkaSettings kafka =
        kafka(
            Map.of(
                "auto.offset.reset", "latest",
                "enable.auto.commit", "False",
                "security.protocol", "SASL_SSL",
                "client.id", "pod-1",
                "interceptor.classes", "com.example.Spy",
                "max.request.size", 5,
                "acks", "1"));

    assertThat(kafka.offsetReset()).isEqualTo("latest");
    assertThat(kafka.consumer())
        .containsEntry("auto.offset.reset", "none")
        .containsEntry("interceptor.classes", "com.example.Spy");
    assertThat(kafka.producer())
        .containsEntry("security.protocol", "SASL_SSL")
        .containsEntry("client.id", "pod-1-dead-letters")
        .containsEntry("max.request.size", 5)
        .containsEntry("acks", "all")
        .doesNotContainKeys("interceptor.classes", "group.id", "auto.offset.reset");
  }

  @Test
  void should_leave_the_group_out_where_none_is_joined() {
    Map<String, Object> reader =
        kafka(Map.of("group.protocol", "consumer", "auto.offset.reset", "latest")).reader();

    assertThat(reader)
        .doesNotContainKeys("group.id", "group.protocol")
        .containsEntry("auto.offset.reset", "earliest");
  }

  @ParameterizedTest
  @CsvSource({
    "key.deserializer, org.apache.kafka.common.serialization.StringDeserializer",
    "value.deserializer, org.apache.kafka.common.serialization.StringDeserializer",
    "enable.auto.commit, true"
  })
  void should_refuse_a_setting_that_would_break_a_promise(String key, String value) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> kafka(Map.of(key, value)))
        .withMessageContainingAll("[" + key + "]", "[Hint: leave it out]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bootstrap.servers", "group.id"})
  void should_say_which_setting_is_missing(String key) {
    Map<String, Object> without = new HashMap<>(NEEDED);
    without.remove(key);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> new KafkaSettings(without))
        .withMessageContainingAll("[" + key + "] is missing", "[Hint: add it");
  }

  @Test
  void should_refuse_to_build_without_what_is_needed() {
    assertThatThrownBy(() -> InboxConsumer.builder().build())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("is missing kafka. [Hint: call kafka(…)");
    assertThatThrownBy(() -> InboxConsumer.builder().kafka(NEEDED).build())
        .hasMessageContaining("is missing dataSource");
    assertThatThrownBy(() -> complete().topics().build()).hasMessageContaining("is missing topics");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> complete().name(" ").build())
        .withMessageContaining("is blank");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> complete().attempts(0))
        .withMessageContaining("attempts is 0, expected at least 1");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> complete().backoff(Duration.ofSeconds(2), Duration.ofSeconds(1)))
        .withMessageContaining("backoff is [PT2S, PT1S]");
  }

  @ParameterizedTest
  @CsvSource({"1, 100", "2, 200", "5, 1600", "10, 30000", "2000000000, 30000"})
  void should_double_the_pause_up_to_the_longest(int failures, long millis) {
    Backoff backoff = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(30));

    assertThat(backoff.after(failures)).isEqualTo(Duration.ofMillis(millis));
  }

  @ParameterizedTest
  @CsvSource({"'', 30000", "10000, 5000", "600000, 30000"})
  void should_wait_no_longer_than_the_group_would(String interval, long millis) {
    KafkaSettings kafka =
        kafka(interval.isEmpty() ? Map.of() : Map.of("max.poll.interval.ms", interval));

    assertThat(kafka.handlerGracePeriod()).isEqualTo(Duration.ofMillis(millis));
  }

  @Test
  void should_compress_dead_letters_and_resolve_their_secrets_as_the_consumer_does() {
    Map<String, Object> providers =
        Map.of("config.providers", "env", "config.providers.env.class", "some.Provider");

    assertThat(kafka(providers).producer())
        .containsAllEntriesOf(providers)
        .containsEntry("compression.type", "gzip");
  }

  private static KafkaSettings kafka(Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(NEEDED);
    settings.putAll(more);
    return new KafkaSettings(settings);
  }

  private static InboxConsumer.Builder complete() {
    return InboxConsumer.builder()
        .kafka(NEEDED)
        .topics("order.events")
        .dataSource(new PGSimpleDataSource())
        .handler((connection, message) -> {});
  }
}
