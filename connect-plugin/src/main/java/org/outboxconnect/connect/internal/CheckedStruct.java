package org.outboxconnect.connect.internal;

import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;

/**
 * A struct that skips validation as a whole, because each put has already validated its value. A
 * plain struct is validated again when it is put into another.
 */
public final class CheckedStruct extends Struct {

  /** Creates a struct without values. */
  public CheckedStruct(Schema schema) {
    super(schema);
  }

  @Override
  public void validate() {}
}
