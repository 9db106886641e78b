package org.outboxconnect.diagnosis.internal.history;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;

/**
 * Stores one server's history in a small file, so that a monitor restart does not lose the record
 * of how much WAL the server wrote during the last day. The file is rewritten in full and replaced
 * atomically. A file that is corrupt or has another version is ignored with a warning, and the
 * history starts empty.
 */
public final class HistoryFile {

  private static final Logger LOG = System.getLogger(HistoryFile.class.getName());
  private static final int VERSION = 2;
  private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;
  private static final long MAX_BYTES = 4L << 20;

  private final Path file;

  /** Uses the given file. Its directory must exist, but the file itself need not. */
  public HistoryFile(Path file) {
    this.file = file;
  }

  /**
   * Replaces the file with the current history. Does nothing if the monitor has not polled the
   * server yet.
   *
   * @throws IOException if the new file cannot be written; the old file is then left in place
   */
  public void save(ServerHistory history) throws IOException {
    Optional<SavedHistory> saved = history.saved();
    if (saved.isPresent()) {
      Path next = file.resolveSibling(file.getFileName() + ".next");
      try {
        Files.write(next, encoded(saved.get()));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      } finally {
        Files.deleteIfExists(next); // Removes the partial file that a full disk leaves.
      }
    }
  }

  /** Loads the history, or returns an empty one if there is no usable file. */
  public ServerHistory load() {
    try {
      long bytes = Files.size(file);
      if (bytes > MAX_BYTES) {
        throw new IOException("Expected at most %d bytes, found %d".formatted(MAX_BYTES, bytes));
      }
      return ServerHistory.restored(decoded(Files.readAllBytes(file)));
    } catch (NoSuchFileException first) {
      return new ServerHistory();
    } catch (IOException | RuntimeException damaged) {
      LOG.log(
          Level.WARNING,
          "Cannot use history file [{0}], so the history starts over: {1}",
          file,
          FileTrouble.text(damaged));
      return new ServerHistory();
    }
  }

  private static byte[] encoded(SavedHistory saved) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    saved.write(new DataOutputStream(body));
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(whole);
    out.writeInt(VERSION);
    out.writeLong(checksum(body.toByteArray()));
    out.write(body.toByteArray());
    return whole.toByteArray();
  }

  private static SavedHistory decoded(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    int version = in.readInt();
    if (version != VERSION) {
      throw new IOException("Expected version %d, found %d".formatted(VERSION, version));
    }
    if (in.readLong() != checksum(Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length))) {
      throw new IOException("Its checksum is wrong");
    }
    return SavedHistory.read(in);
  }

  private static long checksum(byte[] bytes) {
    CRC32 sum = new CRC32();
    sum.update(bytes);
    return sum.getValue();
  }
}
