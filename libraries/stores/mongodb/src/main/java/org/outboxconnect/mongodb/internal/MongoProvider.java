package org.outboxconnect.mongodb.internal;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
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
import com.mongodb.spi.dns.DnsClient;
import com.mongodb.spi.dns.DnsException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.document.internal.Address;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.DocumentProvider;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** Provides the store for URLs that begin with {@code mongodb://} or {@code mongodb+srv://}. */
public final class MongoProvider extends DocumentProvider {

  /**
   * MongoDB's error codes for a query hint that names a missing index (2), and for a missing
   * collection (26).
   */
  private static final Set<Integer> MISSING = Set.of(2, 26);

  private static final int NO_REPLICA_SET = 123;
  private static final Pattern LAST_CAUSE =
      Pattern.compile("(?s).*(?:caused by |exception=)\\{[\\w.]+: ([^{}]+)}.*");

  private final @Nullable DnsClient dns;

  /** Called by {@link java.util.ServiceLoader}. */
  public MongoProvider() {
    this(null);
  }

  /**
   * Creates a provider with this DNS client, or with the driver's own client if {@code dns} is
   * null.
   */
  MongoProvider(@Nullable DnsClient dns) {
    super("mongodb", "mongodb+srv");
    this.dns = dns;
  }

  @Override
  protected Supplier<DocumentDatabase> clients(Address address, Duration timeout) {
    String database = parse(address.url(), (name, type) -> List.of()).getDatabase();
    if (database == null) {
      throw new InvalidInputException(
          "The MongoDB URL names no database", "use the form mongodb://host:27017/shop");
    }
    return () ->
        new MongoStore(
            MongoClients.create(settings(parse(address.url(), dns), timeout.toMillis())), database);
  }

  private MongoClientSettings settings(ConnectionString url, long millis) {
    return MongoClientSettings.builder()
        .dnsClient(dns)
        .applicationName("outbox-connect")
        .applyToClusterSettings(cluster ->
            cluster.serverSelectionTimeout(Math.min(millis, 15_000), TimeUnit.MILLISECONDS))
        .applyToSocketSettings(socket -> socket.readTimeout(millis, TimeUnit.MILLISECONDS))
        .applyConnectionString(url)
        .readPreference(ReadPreference.primary())
        .readConcern(ReadConcern.MAJORITY)
        .writeConcern(WriteConcern.MAJORITY)
        .build();
  }

  /**
   * Inserts the user name and password into the URL, and parses the result. For a {@code
   * mongodb+srv} URL, the driver looks up further options in DNS while it parses, so parsing can
   * also fail because DNS is unavailable.
   *
   * <p>The driver's error message about an invalid URL can quote that URL. If the message may
   * contain a secret, this method leaves it out of the exception that it throws.
   */
  private static ConnectionString parse(StoreUrl url, @Nullable DnsClient dns) {
    String login =
        url.user() == null
            ? ""
            : encode(url.user())
                + (url.password() == null ? "" : ":" + encode(url.password()))
                + "@";
    try {
      return new ConnectionString(url.url().replaceFirst("//", "//" + login), dns);
    } catch (IllegalArgumentException | MongoException e) {
      if (e.getCause() instanceof DnsException lookup) {
        throw new Failure.Known(
            Failure.UNAVAILABLE,
            "DNS has not resolved the MongoDB URL: " + lookup.getMessage(),
            "if this repeats, check the host name and the DNS servers");
      }
      String reason = String.valueOf(e.getMessage());
      throw new InvalidInputException(
          "The MongoDB URL is invalid%s"
              .formatted(
                  reason.contains("://") || url.url().matches("(?is).*(passw|secret|token).*")
                      ? ""
                      : ": " + reason),
          "use the form mongodb://user:password@host:27017/shop?replicaSet=rs0; the tools also read OUTBOX_STORE_PASSWORD");
    }
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Describes a failure briefly. The driver's own messages are too long, because they include the
   * server's whole answer, or the state of the cluster.
   */
  @Override
  protected Hinted describe(RuntimeException failure) {
    if (failure instanceof MongoCommandException refused) {
      return refused.getCode() == NO_REPLICA_SET
          ? new Hinted(
              "The MongoDB server is standalone", "start it with --replSet, and run rs.initiate()")
          : new Hinted(
              refused
                  .getErrorMessage()
                  .replaceFirst("(?s)( to execute command) \\{ (\\w+).*", "$1 $2"),
              "");
    } else if (failure instanceof MongoTimeoutException) {
      Matcher cause = LAST_CAUSE.matcher(String.valueOf(failure.getMessage()));
      return new Hinted(
          "No primary has answered in time" + (cause.matches() ? " (" + cause.group(1) + ")" : ""),
          "check that the server runs, and its address in the URL; a replica set has no primary unless most of its members run");
    }
    return super.describe(failure);
  }

  @Override
  protected Failure classify(RuntimeException failure) {
    // Check the exception's cause first, so that a network failure during a login does not count as
    // a refused login.
    if (failure.getCause() instanceof MongoSocketException) {
      return Failure.UNAVAILABLE;
    } else if (failure instanceof MongoSecurityException
        || (failure instanceof MongoServerException
            && String.valueOf(failure.getMessage()).contains("requires authentication"))) {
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
