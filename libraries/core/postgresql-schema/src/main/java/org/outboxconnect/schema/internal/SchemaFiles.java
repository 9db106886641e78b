package org.outboxconnect.schema.internal;

import org.outboxconnect.contract.internal.Resources;
import org.outboxconnect.schema.SchemaScripts;

/** Reads the resources of this jar. */
public final class SchemaFiles {

  private SchemaFiles() {}

  /** Reads a file such as {@code install/outbox.sql}. */
  public static String read(String path) {
    return Resources.text(SchemaScripts.class, path);
  }
}
