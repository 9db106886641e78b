package org.outboxconnect.monitor.internal.run;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;
import org.outboxconnect.diagnosis.internal.history.HistoryFile;

/**
 * The directory of the history files, one per server, which keep the monitor's WAL measurements
 * across restarts. This object locks the directory against other monitors until {@link #close} is
 * called.
 */
final class HistoryFolder implements AutoCloseable {

  /**
   * The name of the lock file. The file is never deleted. If it were deleted and created again, two
   * monitors could each lock a different file of this name.
   */
  static final String LOCK = "monitor.lock";

  private static final int LONGEST_NAME = 100;
  private static final Pattern NOT_PLAIN = Pattern.compile("[^a-zA-Z0-9_-]+");
  private static final HexFormat ESCAPED = HexFormat.of().withPrefix("%");

  private final Path folder;
  private final FileChannel lock;

  private HistoryFolder(Path folder, FileChannel lock) {
    this.folder = folder;
    this.lock = lock;
  }

  /**
   * Creates the directory if needed and tests that it is writable, so that a problem shows at
   * startup instead of as lost history after the next restart.
   *
   * @throws StartException if the directory cannot be created or written, or if another monitor
   *     uses it
   */
  static HistoryFolder at(Path folder) {
    try {
      Files.createDirectories(folder);
      tryOut(folder);
      return new HistoryFolder(folder, lock(folder));
    } catch (IOException | SecurityException refused) {
      throw unwritable(folder, refused);
    }
  }

  /**
   * Tests that the directory can be created and written, like {@link #at}, but leaves nothing
   * behind. It takes no lock, so another monitor may be using the directory.
   *
   * @throws StartException if the directory cannot be created or written
   */
  static void check(Path folder) {
    List<Path> made = new ArrayList<>();
    try {
      for (Path above = folder.toAbsolutePath();
          above != null && Files.notExists(above);
          above = above.getParent()) {
        made.add(above);
      }
      Files.createDirectories(folder);
      tryOut(folder);
      for (Path one : made) {
        // Delete each directory that this check has created. If such a directory stayed, it would
        // belong to the user who runs this check instead of the user who runs the monitor.
        Files.delete(one);
      }
    } catch (IOException | SecurityException refused) {
      throw unwritable(folder, refused);
    }
  }

  /**
   * Locks the directory against other monitors. The lock lasts until the channel is closed or the
   * process exits.
   */
  private static FileChannel lock(Path folder) throws IOException {
    FileChannel channel =
        FileChannel.open(folder.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    boolean locked = false;
    try {
      locked = channel.tryLock() != null;
    } catch (OverlappingFileLockException ofThisProcess) {
      // This process already holds the lock. The code below reports that in the same way as a lock
      // that another process holds.
    } finally {
      if (!locked) {
        channel.close();
      }
    }
    if (!locked) {
      throw new StartException(
          "Another monitor is using history-directory [%s]. [Hint: stop it, or give each monitor its own directory]"
              .formatted(folder),
          null);
    }
    return channel;
  }

  private static void tryOut(Path folder) throws IOException {
    Files.delete(Files.createTempFile(folder, "try-", ".next"));
  }

  private static StartException unwritable(Path folder, Exception refused) {
    return new StartException(
        "Cannot write to history-directory [%s]: %s. [Hint: give the monitor's user write permission, or remove the setting to start without history each time]"
            .formatted(folder, FileTrouble.text(refused)),
        refused);
  }

  /** Releases the lock. */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException atTheEnd) {
      // Ignore the failure. The operating system releases the lock when the process ends.
    }
  }

  HistoryFile fileOf(String server) {
    return new HistoryFile(folder.resolve(fileName(server)));
  }

  /** Maps any server name to a distinct file name that cannot escape the directory. */
  static String fileName(String server) {
    String whole =
        NOT_PLAIN
            .matcher(server)
            .replaceAll(run -> ESCAPED.formatHex(run.group().getBytes(StandardCharsets.UTF_8)));
    return whole.length() <= LONGEST_NAME
        ? whole + ".history"
        : whole.substring(0, LONGEST_NAME) + "%" + checksum(server) + ".history";
  }

  private static String checksum(String server) {
    CRC32 sum = new CRC32();
    sum.update(server.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits(sum.getValue());
  }
}
