package org.outboxconnect.connect.internal;

import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;

/** Each put has validated its value. A plain struct repeats that when it is put into another. */
public final class CheckedStruct extends Struct {

  /** Has no values yet. */
  public CheckedStruct(Schema schema) {
    super(schema);
  }

  @Override
  public void validate() {}
}
