package org.outboxconnect.simulation;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;

/** Wraps a store, so that anything can happen before and after each call to the database. */
record StoreCalls(Runnable interleave, Schedule schedule, Defect defect) {

  /** A call that a {@link Defect} can change. */
  @SuppressWarnings("ArrayRecordComponent")
  record Call(Object target, Method method, Object[] arguments) {

    boolean is(Class<?> port, String name) {
      return port.isInstance(target) && method.getName().equals(name);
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
          ChangeStream.class);

  private static final Set<String> NOTED = Set.of("parkRefused", "reportGap");

  <T> T wrap(Class<T> port, Object target) {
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
    Object result = defect.apply(call);
    if (reachesServer) {
      note(call, result);
      interleave.run();
    }
    Class<?> type = call.method.getReturnType();
    return PORTS.contains(type) ? wrap(type, result) : result;
  }

  /** Only the calls that explain a failure. */
  private void note(Call call, Object result) {
    String name = call.method.getName();
    if (name.equals("append") && call.arguments[0] instanceof List<?> rows) {
      schedule.note(
          "hold "
              + rows.stream().map(row -> Event.numberOf(((HeldStore.NewRow) row).id())).toList()
              + " from "
              + result);
    } else if (name.equals("settle") && call.arguments[0] instanceof List<?> rows) {
      schedule.note(
          "settle "
              + rows.stream()
                  .map(row -> ((SettleStore.Acknowledged) row).key().position())
                  .toList());
    } else if (name.equals("confirm")) {
      schedule.note("confirm " + ((Position) call.arguments[0]).commitLsn());
    } else if (name.equals("stream")) {
      schedule.note("stream from " + ((Position.Origin) call.arguments[0]).startLsn());
    } else if (NOTED.contains(name)
        || (name.equals("delete") && !List.of().equals(call.arguments[0]))) {
      schedule.note(
          call.method.getDeclaringClass().getSimpleName()
              + "."
              + name
              + Arrays.toString(call.arguments));
    }
  }
}
