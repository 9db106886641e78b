package org.outboxconnect.document.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSettings;

class DocumentStoreTest {
  private final AtomicBoolean acceptsLogin = new AtomicBoolean();

  private final class Provider extends DocumentProvider {
    Provider() {
      super("fake");
    }

    @Override
    protected Supplier<DocumentDatabase> clients(Address address, Duration timeout) {
      return () -> {
        if (!acceptsLogin.get()) {
          throw new SecurityException("refused");
        }
        return fake(DocumentDatabase.class);
      };
    }

    @Override
    protected Failure classify(RuntimeException failure) {
      return failure instanceof SecurityException ? Failure.LOGIN : Failure.OTHER;
    }
  }

  private static <T> T fake(Class<T> type) {
    InvocationHandler answers =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "outbox" -> fake(EventCollection.class);
              case "state" -> Optional.of(new EventCollection.Versioned(0, ""));
              case "check" -> List.of();
              default -> true;
            };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, answers));
  }

  @Test
  void should_retry_a_refused_login_only_after_it_has_worked() throws Exception {
    StoreSettings settings =
        new StoreSettings(
            "outbox", Duration.ofSeconds(25), false, false, 1_000, Long.MAX_VALUE, List.of());
    try (OutboxStore store =
        new Provider().forUrl("fake://host/shop", null, null, "relay", settings).orElseThrow()) {
      assertThat(assertThrows(StoreException.class, store::open).kind())
          .isEqualTo(StoreException.Kind.PERMANENT);

      acceptsLogin.set(true);
      store.open().close();
      acceptsLogin.set(false);

      StoreException later = assertThrows(StoreException.class, store::open);
      assertThat(later.kind()).isEqualTo(StoreException.Kind.TRANSIENT);
      assertThat(later).hasMessageContainingAll("refused", "credentials");
    }
  }
}
