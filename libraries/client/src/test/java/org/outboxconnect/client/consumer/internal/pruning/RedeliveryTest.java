package org.outboxconnect.client.consumer.internal.pruning;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.consumer.InboxSource;

class RedeliveryTest {

  private static final Duration MARGIN = Duration.ofDays(1);
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "cleanup.policy", "delete",
          "retention.ms", "604800000",
          "segment.ms", "604800000",
          "message.timestamp.type", "CreateTime",
          "message.timestamp.after.max.ms", "3600000");

  @ParameterizedTest
  @CsvSource({
    "retention.ms, 604800000, P14DT1H5M",
    "retention.ms, 86400000, P8DT1H5M",
    "retention.ms, -1, ",
    "segment.ms, 3600000, P7DT2H5M",
    "retention.bytes, 1, P14DT1H5M",
    "message.timestamp.type, LogAppendTime, P14DT5M",
    "message.timestamp.after.max.ms, 0, P14DT5M",
    "message.timestamp.after.max.ms, 9223372036854775807, ",
    "cleanup.policy, compact, ",
    "cleanup.policy, 'compact,delete', ",
    "cleanup.policy, 'delete,compact', ",
    "cleanup.policy, '', ",
  })
  void should_know_how_long_a_record_lives(String key, String value, Duration life) {
    assertThat(settings(key, value).life()).isEqualTo(Optional.ofNullable(life));
  }

  @Test
  void should_refuse_to_guess_when_a_setting_is_missing() {
    assertThatThrownBy(() -> TopicSettings.of(Map.of(), Duration.ZERO))
        .hasMessageContaining("expected topic setting [retention.ms], found []");
  }

  @Test
  void should_take_a_broker_without_a_limit_for_timestamps_by_its_older_setting() {
    Map<String, String> old = new HashMap<>(DEFAULTS);
    old.remove("message.timestamp.after.max.ms");
    assertThat(TopicSettings.of(old, Duration.ZERO).life()).isEmpty();
    old.put("message.timestamp.difference.max.ms", "1000");
    assertThat(TopicSettings.of(old, Duration.ZERO).life())
        .contains(Duration.ofDays(14).plusSeconds(1));
  }

  @Test
  void should_allow_when_the_inbox_remembers_for_longer_than_the_topic_and_say_for_how_long() {
    TopicSettings week = settings("retention.ms", "604800000");
    PartitionOffsets none = new PartitionOffsets(0, 0, 10, OptionalLong.empty(), none());

    assertThat(texts("earliest", week, none, keep("P15DT1H5M"))).isEmpty();
    assertThat(texts("earliest", week, none, keep("P15DT1H4M59.999S")))
        .hasSize(3)
        .first()
        .asString()
        .startsWith("OFFSETS_SET_BACK Messages of topic [orders] could be redelivered")
        .contains(
            "for at most 14 d 1 h 4 min 59 s (15 d 1 h 4 min 59 s minus a margin of 1 d)",
            "retains them for up to 14 d 1 h 5 min (cleanup.policy=delete, retention.ms=604800000, segment.ms=604800000)",
            "[Hint: keep inbox rows for 15 d 1 h 5 min, or shorten the topic's retention;");
  }

  @ParameterizedTest
  @CsvSource({
    // reset, committed, first young, kinds; the log has offsets 100 to 200
    "earliest, 200, , OFFSETS_SET_BACK OFFSETS_EXPIRE",
    "earliest, , 100, OFFSETS_SET_BACK OFFSETS_EXPIRE NO_OFFSETS",
    "latest, 200, , OFFSETS_SET_BACK",
    "latest, , , OFFSETS_SET_BACK",
    "none, , , OFFSETS_SET_BACK",
    "none, 150, 150, OFFSETS_SET_BACK",
    "none, 150, 151, OFFSETS_SET_BACK GROUP_BEHIND",
    "none, 150, , OFFSETS_SET_BACK GROUP_BEHIND",
    "none, 99, , OFFSETS_SET_BACK",
    "none, 201, , OFFSETS_SET_BACK",
    "earliest, 99, 101, OFFSETS_SET_BACK OFFSETS_EXPIRE GROUP_BEHIND",
    "earliest, 201, 101, OFFSETS_SET_BACK OFFSETS_EXPIRE GROUP_BEHIND",
    "earliest, 99, 100, OFFSETS_SET_BACK OFFSETS_EXPIRE",
    "by_duration:P9D, 200, , OFFSETS_SET_BACK RESET_REACHES_BACK",
    "by_duration:P8DT23H, 200, , OFFSETS_SET_BACK",
    "by_duration:P8DT23H, , , OFFSETS_SET_BACK",
  })
  void should_look_at_the_offsets_when_the_topic_keeps_records_for_longer(
      String reset, Long committed, Long firstYoung, String kinds) {
    PartitionOffsets partition =
        new PartitionOffsets(3, 100, 200, optional(committed), optional(firstYoung));

    assertThat(
            texts(reset, settings("retention.ms", "-1"), partition, keep("P10D")).stream()
                .map(text -> text.substring(0, text.indexOf(' '))))
        .containsExactly(kinds.split(" ", -1));
  }

  @Test
  void should_say_nothing_of_an_empty_partition() {
    assertThat(
            texts(
                "earliest",
                settings("cleanup.policy", "compact"),
                new PartitionOffsets(0, 7, 7, OptionalLong.empty(), none()),
                new PruneTerms(Duration.ofDays(7), MARGIN, true, true)))
        .isEmpty();
  }

  @Test
  void should_name_the_setting_when_timestamps_have_no_limit() {
    assertThat(
            texts(
                "none",
                settings("message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE)),
                new PartitionOffsets(0, 0, 0, OptionalLong.empty(), none()),
                new PruneTerms(Duration.ofDays(7), MARGIN, true, true)))
        .singleElement()
        .asString()
        .startsWith("TIMESTAMPS_UNBOUNDED")
        .contains("[Hint: set message.timestamp.after.max.ms=3600000");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "first", "by_duration", "by_duration:", "by_duration:7d"})
  void should_refuse_a_reset_that_kafka_does_not_have(String reset) {
    assertThatThrownBy(() -> new InboxSource("a", "b", Set.of("c"), reset))
        .hasMessageContaining("auto.offset.reset is [" + reset + "]: expected earliest, latest");
  }

  @Test
  void should_take_the_strictest_reset_when_the_settings_name_none() {
    Map<String, String> settings = Map.of("group.id", "shipping");

    assertThat(InboxSource.of("shipping", settings, "orders"))
        .isEqualTo(new InboxSource("shipping", "shipping", Set.of("orders"), "earliest"));
    assertThatThrownBy(() -> InboxSource.of("shipping", Map.of(), "orders"))
        .hasMessage("Inbox source has a blank [group.id]");
    assertThatThrownBy(() -> InboxSource.of("shipping", settings))
        .hasMessageContaining("has no topic");
  }

  private static List<String> texts(
      String reset, TopicSettings settings, PartitionOffsets partition, PruneTerms terms) {
    InboxSource source = new InboxSource("shipping", "shipping-group", Set.of("orders"), reset);
    TopicFacts topic = new TopicFacts("orders", settings, List.of(partition), Optional.of("10080"));
    return Redelivery.reasons(source, topic, terms).stream()
        .map(reason -> reason.kind() + " " + reason.message())
        .toList();
  }

  private static PruneTerms keep(String keep) {
    return new PruneTerms(Duration.parse(keep), MARGIN, false, false);
  }

  private static TopicSettings settings(String key, String value) {
    Map<String, String> settings = new HashMap<>(DEFAULTS);
    settings.put(key, value);
    return TopicSettings.of(settings, Duration.ofMinutes(5));
  }

  private static OptionalLong none() {
    return OptionalLong.empty();
  }

  private static OptionalLong optional(Long value) {
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }
}
