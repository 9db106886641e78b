package org.outboxconnect.spring.internal;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code outbox.kafka.*} properties.
 *
 * @param enabled Set it to false in tests that expect direct sends. All topics then go straight to
 *     Kafka, and the embedded relay does not run.
 * @param topics The topics that KafkaTemplate and StreamBridge send through the outbox. In a name,
 *     .* stands for any characters.
 * @param outsideTransaction What a send to a listed topic does outside a writable transaction. It
 *     also applies to a published event that is stored separately. With auto, it fails if the
 *     application's caller gets the exception, as in a web request, and is otherwise stored
 *     separately.
 * @param keepEventId Whether a record keeps a header eventId that the application has set. By
 *     default, an ID that was copied from the record being consumed is replaced, and any other
 *     fails the send.
 */
@ConfigurationProperties("outbox.kafka")
public record KafkaSendProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue List<String> topics,
    @DefaultValue("auto") OutsideTransaction outsideTransaction,
    @Nullable Boolean keepEventId) {
  /**
   * What to do with a send outside a writable transaction. Such a send is still a dual write,
   * because it does not commit together with the application's data.
   */
  public enum OutsideTransaction {
    /** Act as {@link #FAIL} if the application's caller gets the exception, and else as WARN. */
    AUTO,
    /** Store the record in a transaction of its own, and log the call site once. */
    WARN,
    /** Fail the send. */
    FAIL
  }
}
