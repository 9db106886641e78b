package org.outboxconnect.relay.internal.engine;

import java.util.Objects;
import java.util.function.BiConsumer;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.HeaderSet;

/**
 * A valid event, with everything that its record consists of.
 *
 * @param payload as it is stored, which the format decodes
 */
public record Message(
    Outcomes.Receipt receipt, String key, String payload, PayloadFormat format, HeaderSet headers) {

  /** The record's topic. */
  public String topic() {
    return receipt.topic();
  }

  /** Passes the record's headers in order. The last is {@code id}, as with EventRouter. */
  public void forEachHeader(BiConsumer<String, String> action) {
    headers.forEach(action);
    action.accept(
        HeaderNames.ID, Objects.requireNonNullElse(headers.adoptedId(), receipt.event().id()));
  }

  /** Without content. */
  @Override
  public String toString() {
    return receipt.event().toString();
  }
}
