package org.outboxconnect.connect.internal;

import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;

/**
 * A struct whose method {@code validate} does nothing, because each call of {@code put} has already
 * validated its value. This saves work, because an ordinary {@code Struct} validates all its fields
 * again when it is put into another struct.
 */
public final class CheckedStruct extends Struct {

  /** Creates a struct without values. */
  public CheckedStruct(Schema schema) {
    super(schema);
  }

  @Override
  public void validate() {}
}
