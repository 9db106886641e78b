package org.outboxconnect.client;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A list of checked events that needs only a few megabytes of heap, however long it grows. It moves
 * the older events to a temporary file, which only this process can read.
 */
final class EventSpool implements AutoCloseable {
  private static final long MAX_BYTES_IN_MEMORY = 4_000_000;

  /** The approximate heap that an event needs apart from its payload and headers. */
  private static final int BYTES_PER_EVENT = 600;

  private final List<EventColumns> recent = new ArrayList<>();
  private final List<Page> pages = new ArrayList<>();
  private @Nullable SeekableByteChannel file;
  private long recentBytes;
  private int size;

  /** A part of the file that holds one serialized array of entries, up to the index end. */
  private record Page(long position, int length, int end) {}

  /** Receives the entries. */
  interface Reader {
    void accept(int index, EventColumns entry) throws SQLException;
  }

  int size() {
    return size;
  }

  /** Adds an entry. If this method throws, the list is unchanged. */
  void add(EventColumns entry) {
    if (recentBytes >= MAX_BYTES_IN_MEMORY) {
      try {
        pages.add(store(recent));
      } catch (IOException e) {
        throw failure(e);
      }
      recent.clear();
      recentBytes = 0;
    }
    recent.add(entry);
    recentBytes += entry.characters() + (long) BYTES_PER_EVENT * entry.size();
    size++;
  }

  private Page store(List<EventColumns> entries) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream objects = new ObjectOutputStream(bytes)) {
      objects.writeObject(entries.toArray(new EventColumns[0]));
    }
    if (file == null) {
      file = Files.newByteChannel(Files.createTempFile("outbox", ""), READ, WRITE, DELETE_ON_CLOSE);
    }
    Page page = new Page(file.position(), bytes.size(), size);
    bytes.writeTo(Channels.newOutputStream(file));
    return page;
  }

  /** Passes the entries from an index on to the reader, in the order in which they were added. */
  void read(int from, Reader reader) throws SQLException {
    for (Page page : pages) {
      if (page.end > from) {
        read(List.of(load(page)), page.end, from, reader);
      }
    }
    read(recent, size, from, reader);
  }

  private static void read(List<EventColumns> part, int end, int from, Reader reader)
      throws SQLException {
    int start = end - part.size();
    for (int index = Math.max(start, from); index < end; index++) {
      reader.accept(index, part.get(index - start));
    }
  }

  private EventColumns[] load(Page page) {
    try {
      SeekableByteChannel start = requireNonNull(file).position(page.position);
      byte[] bytes = Channels.newInputStream(start).readNBytes(page.length);
      return (EventColumns[]) new ObjectInputStream(new ByteArrayInputStream(bytes)).readObject();
    } catch (IOException e) {
      throw failure(e);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private static UncheckedIOException failure(IOException cause) {
    return new UncheckedIOException(
        "Cannot keep the transaction's events in a temporary file, which it needs beyond 4 MB of events. [Hint: make the folder java.io.tmpdir writable, and give it enough space; or send in smaller transactions]",
        cause);
  }

  @Override
  public void close() {
    recent.clear();
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException unneeded) {
      // Ignore the failure, because nobody reads the file again.
    }
  }
}
