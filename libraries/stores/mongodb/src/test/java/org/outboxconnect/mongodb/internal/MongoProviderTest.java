package org.outboxconnect.mongodb.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.mongodb.MongoCredential;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoSocketReadException;
import com.mongodb.ServerAddress;
import com.mongodb.spi.dns.DnsException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSettings;

class MongoProviderTest {
  private final MongoProvider provider =
      new MongoProvider((name, type) -> {
        throw new DnsException("SERVFAIL", null);
      });

  @Test
  void should_retry_when_dns_fails_at_the_start() {
    StoreSettings settings =
        new StoreSettings(
            "outbox", Duration.ofSeconds(25), false, false, 1_000, Long.MAX_VALUE, List.of());
    try (OutboxStore store =
        provider
            .forUrl("mongodb+srv://db.example.invalid/shop", null, null, "relay", settings)
            .orElseThrow()) {
      StoreException failure = assertThrows(StoreException.class, store::open);

      assertThat(failure.kind()).isEqualTo(StoreException.Kind.TRANSIENT);
      assertThat(failure).hasMessageContaining("SERVFAIL");
    }
  }

  @Test
  void should_not_blame_the_credentials_for_a_connection_that_closes_during_the_login() {
    MongoCredential user = MongoCredential.createCredential("user", "admin", new char[] {'x'});
    Exception closed = new MongoSocketReadException("closed", new ServerAddress());

    assertThat(provider.classify(new MongoSecurityException(user, "login", closed)))
        .isEqualTo(Failure.UNAVAILABLE);
    assertThat(provider.classify(new MongoSecurityException(user, "login")))
        .isEqualTo(Failure.LOGIN);
  }
}
