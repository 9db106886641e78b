package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreProvider;
import org.outboxconnect.relay.store.StoreSettings;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminProvider;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * The base class through which the relay and administration tools such as {@code outboxctl} open
 * one kind of document store.
 */
public abstract class DocumentProvider implements StoreProvider, StoreAdminProvider {

  private static final Duration RELAY_TIMEOUT = Duration.ofSeconds(20);

  private final Set<String> schemes;

  /** Creates a provider for the URLs of these schemes. */
  protected DocumentProvider(String... schemes) {
    this.schemes = Set.of(schemes);
  }

  /**
   * Returns a supplier that creates database clients for the given address.
   *
   * @param timeout the time limit of one operation
   * @throws IllegalArgumentException if the address is invalid
   */
  protected abstract Supplier<DocumentDatabase> clients(Address address, Duration timeout);

  /** Determines the kind of failure that an exception of the database vendor's SDK stands for. */
  protected abstract Failure classify(RuntimeException failure);

  /** Returns the message and the hint that users see for an exception of the vendor's SDK. */
  protected Hinted describe(RuntimeException failure) {
    return failure instanceof Hinted.Failure known
        ? known.hinted()
        : new Hinted(
            "%.600s"
                .formatted(requireNonNullElse(failure.getMessage(), failure.toString()).strip()),
            "");
  }

  final Failure failureOf(RuntimeException failure) {
    return failure instanceof Failure.Known known ? known.failure : classify(failure);
  }

  @Override
  public final Optional<OutboxStore> forUrl(
      String url,
      @Nullable String user,
      @Nullable String password,
      String instance,
      StoreSettings settings) {
    if (!schemes.contains(url.strip().split("://", 2)[0])) {
      return Optional.empty();
    }
    Address address = Address.of(StoreUrl.parse(url, user, password));
    return Optional.of(
        new DocumentStore(this, address, clients(address, RELAY_TIMEOUT), instance, settings));
  }

  @Override
  public final Optional<StoreAdmin> forUrl(StoreUrl url, Duration timeout) {
    if (!schemes.contains(url.scheme())) {
      return Optional.empty();
    }
    Address address = Address.of(url);
    return Optional.of(new DocumentAdmin(this, address, clients(address, timeout)));
  }
}
