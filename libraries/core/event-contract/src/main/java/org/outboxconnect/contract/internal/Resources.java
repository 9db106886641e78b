package org.outboxconnect.contract.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Reads the files that are packaged in our jars. */
public final class Resources {

  private Resources() {}

  /** Reads a UTF-8 resource. A relative path starts at the package of the given class. */
  public static String text(Class<?> owner, String path) {
    try (InputStream resource = owner.getResourceAsStream(path)) {
      if (resource == null) {
        throw new IllegalStateException(
            "Resource [%s] is missing beside [%s]. [Hint: the jar is incomplete]"
                .formatted(path, owner.getName()));
      }
      return new String(resource.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read resource [%s]".formatted(path), e);
    }
  }
}
