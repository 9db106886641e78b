package org.outboxconnect.connect.internal.delivery.worker;

import java.util.stream.Stream;

/** Loads and calls the worker's other plugins in the way that Connect does. */
public final class WorkerPlugins {

  private WorkerPlugins() {}

  /**
   * Creates an instance of an SMT, a predicate or a converter. The class loader of Outbox Connect
   * is enough for that, because its parent class loader finds the worker's other plugins, by class
   * name or by alias.
   */
  public static Object create(String type) throws ReflectiveOperationException {
    Class<?> plugin = WorkerPlugins.class.getClassLoader().loadClass(type);
    if (!plugin.getName().matches("(org\\.outboxconnect|io\\.debezium)\\..*")
        && Stream.of(plugin.getMethods()).anyMatch(m -> m.getName().equals("withPluginMetrics"))) {
      // Do not copy a third-party plugin that uses plugin metrics. Only the worker can supply those
      // metrics, and without them the copy could fail for every record.
      throw new InstantiationException(type);
    }
    Thread.currentThread().setContextClassLoader(plugin.getClassLoader());
    return plugin.getConstructor().newInstance();
  }

  /**
   * Gives the calling thread the plugin's class loader, as Connect does, and returns the plugin.
   */
  public static <T> T enter(T plugin) {
    Thread.currentThread().setContextClassLoader(plugin.getClass().getClassLoader());
    return plugin;
  }
}
