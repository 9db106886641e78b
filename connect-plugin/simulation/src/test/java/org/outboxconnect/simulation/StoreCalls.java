package org.outboxconnect.simulation;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;

/** Wraps a store, so that anything can happen before and after each call to the database. */
final class StoreCalls {
  /** A call that a {@link Defect} can change. */
  @SuppressWarnings("ArrayRecordComponent")
  record Call(Object target, Method method, Object[] arguments) {
    boolean is(Class<?> port, String name) {
      return method.getName().equals(name) && port.isInstance(target);
    }

    Object proceedWith(int index, Object argument) throws Throwable {
      arguments[index] = argument;
      return proceed();
    }

    Object proceed() throws Throwable {
      try {
        return method.invoke(target, arguments);
      } catch (InvocationTargetException failure) {
        throw failure.getCause();
      }
    }
  }

  private static final List<Class<?>> PORTS =
      List.of(
          SlotStore.class,
          PendingStore.class,
          SettleStore.class,
          HeldStore.class,
          RunStore.class,
          LiveChanges.class);

  /** What a defect keeps between two calls. */
  final Map<String, Object> notes = new HashMap<>();

  final MemoryStore store;
  private final Map<List<Object>, Object> wrapped = new HashMap<>();
  private final Runnable interleave;

  StoreCalls(MemoryStore store, Runnable interleave) {
    this.store = store;
    this.interleave = interleave;
  }

  /** Gives the others many chances to act. */
  void pause() {
    for (int chance = 0; chance < 50; chance++) {
      interleave.run();
    }
  }

  CdcStore wrap() {
    return wrap(CdcStore.class, store);
  }

  private <T> T wrap(Class<T> port, Object target) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, arguments) -> invoke(new Call(target, method, arguments))));
  }

  private Object invoke(Call call) throws Throwable {
    boolean reachesServer =
        call.method.getExceptionTypes().length > 0
            && !call.is(CdcStore.class, "throwIfShutDown")
            && !call.is(CdcStore.class, "runUnlessLocked");
    if (reachesServer) {
      interleave.run();
    }
    Object result = store.server.defect.apply(call, this);
    if (reachesServer) {
      interleave.run();
    }
    Class<?> type = call.method.getReturnType();
    return PORTS.contains(type)
        ? wrapped.computeIfAbsent(List.of(type, result), first -> wrap(type, result))
        : result;
  }
}
