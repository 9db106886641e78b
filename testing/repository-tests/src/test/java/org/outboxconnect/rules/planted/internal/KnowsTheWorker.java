package org.outboxconnect.rules.planted.internal;

import java.lang.management.ManagementFactory;

/** Each nested class makes one kind of assumption about Connect's implementation. */
public final class KnowsTheWorker {

  private KnowsTheWorker() {}

  public static final class ByMbean {
    final Object server = ManagementFactory.getPlatformMBeanServer();
  }

  public static final class ByStack {
    final int depth = Thread.currentThread().getStackTrace().length;
  }

  public static final class ByThreadName {
    final String name = Thread.currentThread().getName();
  }

  public static final class ByClassName {
    final String name = "org.apache.kafka.connect.runtime.WorkerSourceTask";
  }

  public static final class ByLoading {
    Class<?> load(String name) throws ClassNotFoundException {
      return Class.forName(name);
    }
  }

  public static final class ByField {
    Object read(Object context) throws ReflectiveOperationException {
      return context.getClass().getDeclaredField("task").get(context);
    }
  }
}
