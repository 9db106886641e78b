package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import java.lang.ref.Cleaner;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.publish.StatementGate.Phase;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Keeps the statements of one R2DBC transaction on PostgreSQL from following its ROLLBACK.
 *
 * <p>Spring rolls a cancelled transaction back on the cancelling thread, while another thread may
 * be starting the next statement. That statement would commit alone, or in the transaction of the
 * connection's next user. With this class, the statement is either sent before the ROLLBACK, or
 * refused.
 *
 * <p>The driver sends a statement without parameters when its execution is subscribed to, and one
 * with parameters when its result is. Both subscriptions therefore pass the {@link StatementGate}.
 * The proxies have all the public interfaces of the driver's objects, so casts keep working.
 */
final class GuardedConnection {

  private static final ClassValue<Class<?>[]> INTERFACES =
      new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
          return Stream.of(ClassUtils.getAllInterfacesForClass(type, type.getClassLoader()))
              .filter(each -> Modifier.isPublic(each.getModifiers()))
              .toArray(Class<?>[]::new);
        }
      };

  /**
   * Closes the connections of transactions that Spring has dropped. That happens, without any
   * signal, if a cancellation arrives just as Spring hands a new transaction to its subscriber.
   */
  private static final Cleaner DROPPED = Cleaner.create();

  private final StatementGate gate = new StatementGate();

  /** The connection, until somebody has taken it in order to close it. */
  private final AtomicReference<@Nullable Connection> unclosed = new AtomicReference<>();

  private volatile boolean hasCommitted;

  /** Whether the connection's transaction has committed, and no other has begun on it. */
  static boolean isAfterCommit(Connection connection) {
    return guards(connection)
        && ((Handler) Proxy.getInvocationHandler(connection)).isAfterCommit()
        && connection.isAutoCommit();
  }

  static boolean guards(Connection connection) {
    return Proxy.isProxyClass(connection.getClass())
        && Proxy.getInvocationHandler(connection) instanceof Handler;
  }

  /** Returns the proxy for the transaction's connection. */
  Connection wrap(Connection connection) {
    unclosed.set(connection);
    if (gate.phase() == Phase.CLOSED) {
      abandon();
    }
    Object proxy = proxy(connection, Phase.OPEN);
    DROPPED.register(proxy, this::abandon);
    return (Connection) proxy;
  }

  /**
   * Closes the connection of a transaction that Spring will not end, unless it is already closed.
   */
  void abandon() {
    close()
        .subscribe(
            null,
            failure ->
                LogFactory.getLog(GuardedConnection.class)
                    .debug("Cannot close the connection of a cancelled transaction", failure));
  }

  private Mono<Void> close() {
    return end(
        Phase.CLOSED,
        () ->
            Mono.justOrEmpty(unclosed.getAndSet(null))
                .flatMap(connection -> Mono.from(connection.close())));
  }

  /** Moves on to a phase, and runs a command after the statements that are already passing. */
  private Mono<Void> end(Phase phase, Supplier<Publisher<?>> command) {
    return Mono.defer(() -> {
      gate.advance(phase);
      return gate.whenIdle().thenMany(Flux.defer(() -> Flux.from(command.get()))).then();
    });
  }

  /**
   * Stays in the gate until the server has answered BEGIN, even after a cancellation. Until then,
   * the driver would skip a ROLLBACK, and the pool would hand out an open transaction.
   */
  private Mono<Void> begin(Supplier<Publisher<?>> command) {
    return Mono.defer(() ->
        gate.enter(Phase.OPEN)
            ? Flux.defer(() -> Flux.from(command.get())).then().doOnTerminate(gate::leave).cache()
            : refusal().then());
  }

  /** Returns a Flux that subscribes to the source inside the gate, or else refuses. */
  private Flux<Object> gated(Publisher<?> source, Phase created, Runnable whenRefused) {
    return new Flux<>() {
      @Override
      public void subscribe(CoreSubscriber<? super Object> subscriber) {
        if (!gate.enter(created)) {
          whenRefused.run();
          refusal().subscribe(subscriber);
          return;
        }
        try {
          Flux.from(source).subscribe(subscriber);
        } finally {
          gate.leave();
        }
      }
    };
  }

  private static Flux<Object> refusal() {
    return unlessCancelled(
        Mono.error(() ->
            new IllegalTransactionStateException(
                "The statement was not sent, because its transaction has ended. [Hint: a cancellation may have rolled it back; return the statement as a part of the transaction's chain]")));
  }

  /** Subscribes to the source only if the subscriber has not cancelled already. */
  private static Flux<Object> unlessCancelled(Publisher<?> source) {
    return Mono.just(source).hide().flatMapMany(same -> same);
  }

  private Object proxy(Object target, Phase created) {
    return Proxy.newProxyInstance(
        target.getClass().getClassLoader(),
        INTERFACES.get(target.getClass()),
        new Handler(target, created));
  }

  /** Handles the calls on a connection, a statement, a batch or a result. */
  private final class Handler implements InvocationHandler {
    private final Object target;
    private final Phase created;

    Handler(Object target, Phase created) {
      this.target = target;
      this.created = created;
    }

    boolean isAfterCommit() {
      return hasCommitted && gate.phase() == Phase.OPEN;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) {
      if (method.getName().equals("equals")) {
        return proxy == requireNonNull(arguments)[0];
      }
      Object[] given = arguments == null ? new Object[0] : arguments;
      Supplier<@Nullable Object> call = () -> ReflectionUtils.invokeMethod(method, target, given);
      if (target instanceof Connection) {
        return onConnection(method, call);
      }
      Object returned = call.get();
      if (returned == target) {
        return proxy;
      } else if (returned instanceof Publisher<?> publisher) {
        return target instanceof Result ? consumption(publisher) : execution(publisher);
      }
      return returned instanceof Result ? proxy(returned, created) : returned;
    }

    private @Nullable Object onConnection(Method method, Supplier<@Nullable Object> call) {
      Supplier<Publisher<?>> command = () -> (Publisher<?>) requireNonNull(call.get());
      return switch (method.getName()) {
        case "beginTransaction" -> gate.phase() == Phase.ROLLED_BACK ? call.get() : begin(command);
        case "createSavepoint" ->
            begin(command); // The driver sends BEGIN if no transaction is open.
        case "commitTransaction" ->
            Mono.from(command.get()).doOnSuccess(none -> hasCommitted = true);
        case "rollbackTransaction" ->
            end(Phase.ROLLING_BACK, command).doOnTerminate(() -> gate.advance(Phase.ROLLED_BACK));
        case "rollbackTransactionToSavepoint" -> end(Phase.OPEN, command);
        case "close" -> close();
        default -> {
          Object returned = call.get();
          boolean isStatement = returned instanceof Statement || returned instanceof Batch;
          yield isStatement ? proxy(requireNonNull(returned), gate.phase()) : returned;
        }
      };
    }

    /** The driver would send a statement without parameters even for a cancelled subscriber. */
    private Flux<Object> execution(Publisher<?> results) {
      return gated(
          unlessCancelled(results).map(result -> proxy(result, created)), created, () -> {});
    }

    /**
     * A refused result is still subscribed to and cancelled at once. That sends nothing, and makes
     * the driver discard the rows of a statement that it has already sent.
     */
    private Publisher<Object> consumption(Publisher<?> rows) {
      Flux<Object> guarded = gated(rows, created, () -> Flux.from(rows).subscribe(new Discard()));
      return rows instanceof Mono ? Mono.fromDirect(guarded) : guarded;
    }
  }

  private static final class Discard extends BaseSubscriber<Object> {
    @Override
    protected void hookOnSubscribe(Subscription subscription) {
      cancel();
    }
  }
}
