package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.util.UUID;

/**
 * Converts event IDs that are not UUIDs into the UUIDs that the {@link Inbox} needs. Such IDs come
 * from other outbox implementations, for example from a {@code bigserial} column.
 */
public final class MessageIds {

  private MessageIds() {}

  /**
   * Returns a name-based UUID, which is always the same for the same arguments.
   *
   * @param source a fixed name for the table that issues the IDs, such as {@code orders}. If two
   *     tables used the same name, their equal IDs would get the same UUID, and the inbox would
   *     skip events as duplicates
   * @param id the record's header {@code id}
   * @throws IllegalArgumentException if the source is blank
   */
  public static UUID of(String source, String id) {
    requireNonNull(id, "id");
    if (requireNonNull(source, "source").isBlank()) {
      throw new IllegalArgumentException(
          "The source of message IDs is blank. [Hint: use a short fixed name, for example orders]");
    }
    return UUID.nameUUIDFromBytes((source + '\0' + id).getBytes(UTF_8));
  }
}
