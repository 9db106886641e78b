package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.outboxconnect.contract.internal.HeaderNames.REPLAY_FOLLOW_UPS;
import static org.outboxconnect.contract.internal.HeaderNames.REPLAY_FOR;
import static org.outboxconnect.contract.internal.HeaderNames.REPLAY_ID;
import static org.outboxconnect.contract.internal.HeaderNames.REPLAY_SOURCE;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.format.DateTimeParseException;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.ReplayCopies;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.Line;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/**
 * Writes and reads the <i>copies</i>, which are the records that a replay from Kafka sends.
 *
 * <p>A copy has the partition, key, value and headers of its original, and the replay's headers.
 * The header {@code outboxReplaySource} holds the original's topic, partition and offset. In the
 * first copy that a process sends to a partition, it also holds the {@link Job}.
 */
final class Copies {

  /** An upper bound of what Kafka adds to a record that is alone in its batch. */
  private static final int RECORD_OVERHEAD = 100;

  /** An upper bound of the two lengths that Kafka stores with a header. */
  private static final int HEADER_OVERHEAD = 8;

  /** What a copy says about its replay and its original. */
  record Source(String replayId, long offset, @Nullable Job job) {}

  private Copies() {}

  /**
   * Returns a record's copy. It gets the current time, because retention could delete a record with
   * the original's time at once, and a broker could refuse that record.
   */
  static ProducerRecord<byte[], byte[]> of(
      ConsumerRecord<byte[], byte[]> original, Job job, boolean carriesJob) {
    ProducerRecord<byte[], byte[]> copy =
        new ProducerRecord<>(
            original.topic(), original.partition(), original.key(), original.value());
    Headers headers = copy.headers();
    for (Header header : original.headers()) {
      if (!HeaderNames.REPLAY.contains(header.key())) {
        headers.add(header);
      }
    }
    headers.add(REPLAY_ID, job.id().getBytes(UTF_8));
    Target target = job.target();
    if (target != null) {
      headers.add(REPLAY_FOR, target.consumer().getBytes(UTF_8));
      if (target.followUps() != null) {
        headers.add(REPLAY_FOLLOW_UPS, target.followUps().getBytes(UTF_8));
      }
    }
    String position =
        ReplayCopies.sourcePrefix(original.topic(), original.partition()) + original.offset();
    headers.add(
        REPLAY_SOURCE, (carriesJob ? position + " " + job.encode() : position).getBytes(UTF_8));
    return copy;
  }

  /**
   * Reads a copy's headers. The result is empty for any other record, including a replayed row, and
   * a copy that an application has forwarded to another partition.
   */
  static Optional<Source> sourceOf(ConsumerRecord<byte[], byte[]> record) {
    String id = header(record, REPLAY_ID);
    String source = header(record, REPLAY_SOURCE);
    String prefix = ReplayCopies.sourcePrefix(record.topic(), record.partition());
    if (id == null || source == null || !source.startsWith(prefix)) {
      return Optional.empty();
    }
    try {
      Line line = new Line(source.substring(prefix.length()));
      return Optional.of(
          new Source(
              id,
              line.number(),
              line.hasMore() ? Job.decode(id, header(record, REPLAY_FOLLOW_UPS), line) : null));
    } catch (IllegalArgumentException
        | ArithmeticException
        | NoSuchElementException
        | DateTimeParseException notOurs) {
      return Optional.empty();
    }
  }

  /** Returns the text of a record's last header of this name. */
  static @Nullable String header(ConsumerRecord<?, ?> record, String name) {
    Header header = record.headers().lastHeader(name);
    return header == null || header.value() == null ? null : new String(header.value(), UTF_8);
  }

  /** Returns an upper bound of the bytes that a replay adds to a record. */
  static int addedBytes(String topic, Job job) {
    var empty =
        new ConsumerRecord<>(topic, Integer.MAX_VALUE, Long.MAX_VALUE, new byte[0], new byte[0]);
    return bytes(of(empty, job, true).headers());
  }

  /** Returns an upper bound of a record's size without compression. */
  static int bytes(ConsumerRecord<byte[], byte[]> record) {
    return RECORD_OVERHEAD
        + Math.max(0, record.serializedKeySize())
        + Math.max(0, record.serializedValueSize())
        + bytes(record.headers());
  }

  private static int bytes(Headers headers) {
    int bytes = 0;
    for (Header header : headers) {
      int value = header.value() == null ? 0 : header.value().length;
      bytes += HEADER_OVERHEAD + header.key().getBytes(UTF_8).length + value;
    }
    return bytes;
  }

  /** Estimates the bytes that gzip saves on a record's value. The result can be negative. */
  static int savedByGzip(byte[] value) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(value);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return value.length - compressed.size();
  }
}
