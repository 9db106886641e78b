package org.outboxconnect.schema.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.outboxconnect.schema.SchemaScripts;

/** Reads the resources of this jar. */
public final class SchemaFiles {

  private SchemaFiles() {}

  /** Reads a file such as {@code install/outbox.sql}. */
  public static String read(String path) {
    try (InputStream resource = SchemaScripts.class.getResourceAsStream(path)) {
      if (resource == null) {
        throw new IllegalStateException(
            "Script [%s] is missing beside [%s]. [Hint: the jar is incomplete]"
                .formatted(path, SchemaScripts.class.getName()));
      }
      return new String(resource.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read script [%s]".formatted(path), e);
    }
  }
}
