package org.outboxconnect.client;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A payload store whose objects a test can see and change. */
public record MemoryStore(Map<String, byte[]> objects) implements PayloadStore {

  public MemoryStore() {
    this(new ConcurrentHashMap<>());
  }

  @Override
  public String put(String name, byte[] payload) {
    objects.put("memory:" + name, payload.clone());
    return "memory:" + name;
  }

  @Override
  public InputStream open(String location) {
    byte[] object = objects.get(location);
    if (object == null) {
      throw new UnreadablePayloadException("no such object");
    }
    return new ByteArrayInputStream(object);
  }
}
