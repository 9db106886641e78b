package org.outboxconnect.mongodb.internal;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.MongoNodeIsRecoveringException;
import com.mongodb.MongoNotPrimaryException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoServerException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClients;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.outboxconnect.document.internal.Address;
import org.outboxconnect.document.internal.Database;
import org.outboxconnect.document.internal.DocumentProvider;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.storeadmin.StoreUrl;

/** Claims {@code mongodb://} and {@code mongodb+srv://}. */
public final class MongoProvider extends DocumentProvider {

  /** A collection, or the index of a hint. */
  private static final Set<Integer> MISSING = Set.of(2, 26);

  /** Called by {@link java.util.ServiceLoader}. */
  public MongoProvider() {
    super("mongodb", "mongodb+srv");
  }

  @Override
  protected Supplier<Database> clients(Address address, Duration timeout) {
    ConnectionString url = parse(address.url());
    String database = url.getDatabase();
    if (database == null) {
      throw new IllegalArgumentException(
          "The MongoDB URL names no database. [Hint: use the form mongodb://host:27017/shop]");
    }
    long millis = timeout.toMillis();
    MongoClientSettings settings =
        MongoClientSettings.builder()
            .applicationName("outbox-connect")
            .applyToClusterSettings(
                cluster ->
                    cluster.serverSelectionTimeout(Math.min(millis, 15_000), TimeUnit.MILLISECONDS))
            .applyToSocketSettings(socket -> socket.readTimeout(millis, TimeUnit.MILLISECONDS))
            .applyConnectionString(url)
            .readPreference(ReadPreference.primary())
            .readConcern(ReadConcern.MAJORITY)
            .writeConcern(WriteConcern.MAJORITY)
            .build();
    return () -> new MongoStore(MongoClients.create(settings), database);
  }

  /** The driver's errors can quote the text. */
  private static ConnectionString parse(StoreUrl url) {
    String login =
        url.user() == null
            ? ""
            : encode(url.user())
                + (url.password() == null ? "" : ":" + encode(url.password()))
                + "@";
    try {
      return new ConnectionString(url.url().replaceFirst("//", "//" + login));
    } catch (IllegalArgumentException | MongoException e) {
      String reason = String.valueOf(e.getMessage());
      throw new IllegalArgumentException(
          "The MongoDB URL is invalid%s. [Hint: use the form mongodb://user:password@host:27017/shop?replicaSet=rs0]"
              .formatted(
                  reason.contains("://") || url.url().matches("(?is).*(passw|secret|token).*")
                      ? ""
                      : ": " + reason));
    }
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  @Override
  protected Failure classify(RuntimeException failure) {
    if (failure instanceof MongoSecurityException) {
      return Failure.LOGIN;
    } else if (failure instanceof MongoSocketException
        || failure instanceof MongoTimeoutException
        || failure instanceof MongoNotPrimaryException
        || failure instanceof MongoNodeIsRecoveringException) {
      return Failure.UNAVAILABLE;
    } else if (failure instanceof MongoServerException refused) {
      return MongoStore.DENIED.contains(refused.getCode())
          ? Failure.DENIED
          : MISSING.contains(refused.getCode()) ? Failure.MISSING : Failure.OTHER;
    }
    return Failure.OTHER;
  }
}
