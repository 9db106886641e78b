package org.outboxconnect.client.consumer.internal.polling;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.internal.polling.Bookmark.TopicIdentity;
import org.outboxconnect.client.consumer.internal.processing.Batch.Commit;

class CursorTest {

  private final Cursor cursor = new Cursor("shipping", offset(20, 20));

  @Test
  void should_not_go_back_when_the_worker_reports_an_offset_before_the_markers() {
    cursor.idleAt(25);
    cursor.committed(cursor.uncommitted().orElseThrow());

    cursor.advance(new Commit(20, 20));

    assertThat(cursor.uncommitted()).isEmpty();
    assertThat(cursor.finishedTo()).isEqualTo(25);
  }

  @Test
  void should_remember_the_passed_markers_when_it_reads_records_again() {
    cursor.idleAt(25);

    cursor.seek(20);

    assertThat(cursor.finishedBeforeRestore()).isEqualTo(25);
  }

  @Test
  void should_lower_the_checkpoint_with_the_offset_after_a_truncation() {
    cursor.truncate(10);

    assertThat(cursor.uncommitted()).contains(offset(10, 10));
  }

  @Test
  void should_keep_the_bookmark_of_another_cluster_until_a_batch_has_reported() {
    cursor.identify(new TopicIdentity("mirror", "other"));
    assertThat(cursor.mayCommitPosition()).isFalse();

    cursor.advance(new Commit(21, 21));

    assertThat(cursor.mayCommitPosition()).isTrue();
  }

  private static OffsetAndMetadata offset(long offset, long checkpoint) {
    Bookmark bookmark = new Bookmark(new TopicIdentity("cluster", "topic"), checkpoint);
    return new OffsetAndMetadata(offset, Optional.of(3), bookmark.toMetadata("shipping"));
  }
}
