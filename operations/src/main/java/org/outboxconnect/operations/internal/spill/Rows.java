package org.outboxconnect.operations.internal.spill;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the changes that have been read from a slot and not yet stored. What does not fit in
 * memory goes to a temporary file, which the system removes even if the process is killed.
 */
final class Rows implements AutoCloseable {

  private static final long BATCH_BYTES = 2 << 20;

  /** The approximate bytes of WAL for a stored row's header and index entries. */
  private static final int ROW_BYTES = 320;

  /** A change, with the ID and the commit time of its transaction. */
  record Row(Changes.Change change, long lsn, long transactionId, long micros) {

    /** Returns the approximate bytes of WAL that storing this row writes. */
    long walBytes() {
      return (long) change.message().length + change.relation().length + ROW_BYTES;
    }
  }

  /** Processes the buffered rows, in batches of a few megabytes each. */
  interface BatchAction {
    void accept(List<Row> batch) throws SQLException, IOException;
  }

  private final List<Row> batch = new ArrayList<>();
  private @Nullable FileChannel file;
  private int batchesInFile;
  private long batchBytes;
  private long walBytes;

  void add(Row row) throws IOException {
    batch.add(row);
    batchBytes += row.walBytes();
    walBytes += row.walBytes();
    if (batchBytes >= BATCH_BYTES) {
      writeBatch();
    }
  }

  long walBytes() {
    return walBytes;
  }

  /** Passes all rows to the action in their order, and empties the buffer. */
  void drain(BatchAction action) throws SQLException, IOException {
    if (file != null) {
      DataInputStream in =
          new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0))));
      for (int i = 0; i < batchesInFile; i++) {
        action.accept(readBatch(in));
      }
    }
    if (!batch.isEmpty()) {
      action.accept(batch);
    }
    close();
  }

  private void writeBatch() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              Files.createTempFile("outbox-spill", null), READ, WRITE, DELETE_ON_CLOSE);
    }
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
    out.writeInt(batch.size());
    for (Row row : batch) {
      out.writeLong(row.change.outbox());
      out.writeUTF(row.change.id());
      out.writeBoolean(row.change.isEvent());
      for (byte[] bytes : List.of(row.change.relation(), row.change.message())) {
        out.writeInt(bytes.length);
        out.write(bytes);
      }
      out.writeLong(row.lsn);
      out.writeLong(row.transactionId);
      out.writeLong(row.micros);
    }
    out.flush();
    batchesInFile++;
    batch.clear();
    batchBytes = 0;
  }

  private static List<Row> readBatch(DataInputStream in) throws IOException {
    List<Row> rows = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      Changes.Change change =
          new Changes.Change(
              in.readLong(),
              in.readUTF(),
              in.readBoolean(),
              in.readNBytes(in.readInt()),
              in.readNBytes(in.readInt()));
      rows.add(new Row(change, in.readLong(), in.readLong(), in.readLong()));
    }
    return rows;
  }

  /** Discards all rows. The buffer can be used again afterwards. */
  @Override
  public void close() throws IOException {
    batch.clear();
    batchesInFile = 0;
    batchBytes = 0;
    walBytes = 0;
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
