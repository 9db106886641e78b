package org.outboxconnect.spring.it;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.client.PayloadStore;
import reactor.core.scheduler.Schedulers;

/** A payload store that rejects uploads on an event loop. */
public final class MemoryStore implements PayloadStore {

  private final Map<String, byte[]> objects = new ConcurrentHashMap<>();

  public int size() {
    return objects.size();
  }

  @Override
  public String put(String name, byte[] payload) {
    if (Schedulers.isInNonBlockingThread()) {
      throw new IllegalStateException("An upload would block " + Thread.currentThread());
    }
    objects.put(name, payload);
    return name;
  }

  @Override
  public InputStream open(String location) {
    return new ByteArrayInputStream(objects.get(location));
  }
}
