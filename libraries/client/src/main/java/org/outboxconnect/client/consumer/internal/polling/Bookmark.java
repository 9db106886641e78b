package org.outboxconnect.client.consumer.internal.polling;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Records which topic a committed offset belongs to, and how far the consumer's database had
 * progressed when the offset was committed. The consumer commits the bookmark to Kafka as the
 * offset's metadata. The next consumer that is assigned the partition uses the bookmark to detect a
 * recreated topic or a restored database. An offset that an operator has reset has no bookmark,
 * because Kafka's tools clear the metadata.
 *
 * @param topic the topic that the offset belongs to; null until the brokers have reported the
 *     topic's ID
 * @param checkpoint an offset that the column {@code inbox_progress.finished_to} has durably
 *     reached, or 0 if no such offset is known. In that column, the consumer records how far it has
 *     processed the partition. If the column's value is later found to be lower than the
 *     checkpoint, the database has lost transactions.
 */
record Bookmark(@Nullable TopicIdentity topic, long checkpoint) {

  static final Bookmark NONE = new Bookmark(null, 0);

  private static final Pattern METADATA =
      Pattern.compile(
          "inbox checkpoint=(\\d{1,18})(?: cluster=(\\S+) topic=(\\S+))? consumer=(.*)",
          Pattern.DOTALL);

  /**
   * Identifies a topic by its cluster and ID. Unlike the name, the ID changes when a topic is
   * deleted and recreated.
   */
  record TopicIdentity(String clusterId, String topicId) {}

  /**
   * Parses an offset's metadata. Returns {@link #NONE} unless the metadata is a bookmark that was
   * written under the given consumer name.
   */
  static Bookmark parse(String metadata, String consumer) {
    Matcher fields = METADATA.matcher(metadata);
    if (!fields.matches() || !consumer.equals(fields.group(4))) {
      return NONE;
    }
    return new Bookmark(
        fields.group(2) == null ? null : new TopicIdentity(fields.group(2), fields.group(3)),
        Long.parseLong(fields.group(1)));
  }

  String toMetadata(String consumer) {
    String identity =
        topic == null ? "" : " cluster=" + topic.clusterId + " topic=" + topic.topicId;
    return "inbox checkpoint=" + checkpoint + identity + " consumer=" + consumer;
  }

  /**
   * Whether the topic was recreated after this bookmark was written. A topic in another cluster
   * does not count as recreated. It is taken to be a mirror of the original topic, to which the
   * group's offsets have been translated.
   */
  boolean predates(TopicIdentity current) {
    return topic != null
        && topic.clusterId.equals(current.clusterId)
        && !topic.topicId.equals(current.topicId);
  }
}
