package org.outboxconnect.connect.internal.cdc.postgres;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyOut;

/**
 * The first rows of a binary {@code COPY}, whose first column is an ascending position.
 *
 * @param rows each row's columns, as a length and a value each
 */
record CopiedRows(List<ByteBuffer> rows, long bytes, long lastPosition) {

  /** The signature, the flags and the length of an empty extension, which precede the first row. */
  private static final int HEADER_BYTES = 19;

  /**
   * Keeps the rows until they have the given size, and discards the rest. Rows can share a position
   * after the sequence was reset, and those are never separated.
   */
  static CopiedRows read(CdcConnection database, String statement, long maxBytes)
      throws SQLException {
    List<ByteBuffer> rows = new ArrayList<>();
    long bytes = 0;
    long lastPosition = 0;
    CopyOut copy = database.jdbc().unwrap(PGConnection.class).getCopyAPI().copyOut(statement);
    try {
      for (byte[] message = copy.readFromCopy(); message != null; message = copy.readFromCopy()) {
        ByteBuffer row = ByteBuffer.wrap(message).position(bytes == 0 ? HEADER_BYTES : 0);
        if (row.getShort() < 0) {
          continue; // This is the trailer.
        }
        long position = row.getLong(row.position() + Integer.BYTES);
        if (bytes < maxBytes || position == lastPosition) {
          rows.add(row);
          bytes += message.length;
          lastPosition = position;
        }
      }
    } finally {
      if (copy.isActive()) {
        database.close(); // Any further statement would wait for the end of the copy.
      }
    }
    return new CopiedRows(rows, bytes, lastPosition);
  }

  /** Reads the first column of a row. */
  static long position(ByteBuffer row) {
    return row.position(row.position() + Integer.BYTES).getLong();
  }
}
