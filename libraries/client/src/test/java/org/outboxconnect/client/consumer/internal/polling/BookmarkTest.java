package org.outboxconnect.client.consumer.internal.polling;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.internal.polling.Bookmark.TopicIdentity;

class BookmarkTest {

  private final Bookmark bookmark = new Bookmark(new TopicIdentity("east", "first"), 42);

  @Test
  void should_read_only_the_metadata_of_the_same_consumer() {
    Bookmark withoutTopic = new Bookmark(null, 7);

    assertThat(Bookmark.parse(bookmark.toMetadata("a b"), "a b")).isEqualTo(bookmark);
    assertThat(Bookmark.parse(withoutTopic.toMetadata("a"), "a")).isEqualTo(withoutTopic);
    assertThat(Bookmark.parse(bookmark.toMetadata("a b"), "a")).isEqualTo(Bookmark.NONE);
    assertThat(Bookmark.parse("", "a")).isEqualTo(Bookmark.NONE);
  }

  @Test
  void should_not_take_a_mirror_in_another_cluster_for_a_recreated_topic() {
    assertThat(bookmark.predates(new TopicIdentity("east", "second"))).isTrue();
    assertThat(bookmark.predates(new TopicIdentity("east", "first"))).isFalse();
    assertThat(bookmark.predates(new TopicIdentity("west", "second"))).isFalse();
  }
}
