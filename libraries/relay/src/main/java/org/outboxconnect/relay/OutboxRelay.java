package org.outboxconnect.relay;

import static java.util.Objects.requireNonNull;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.relay.internal.embedded.EmbeddedSettings;
import org.outboxconnect.relay.internal.embedded.RelayLoop;
import org.outboxconnect.relay.internal.engine.Stores;
import org.outboxconnect.relay.internal.kafka.ProducerSettings;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * Polls an outbox and publishes its events to Kafka, on a thread of its own. Any number of
 * instances can run: they share the outbox, and take over from each other. Thread-safe.
 *
 * <p>Once started, it retries every failure until it is closed. While events cannot be published,
 * {@link #health} reports the reason.
 */
public final class OutboxRelay implements AutoCloseable {

  private final RelayLoop loop;

  private OutboxRelay(RelayLoop loop) {
    this.loop = loop;
  }

  /**
   * Returns a builder with the default settings. Before you start the relay, set its database, and
   * its Kafka settings with {@link Builder#kafka}.
   */
  public static Builder builder() {
    return new Builder();
  }

  /** Makes the relay read without waiting for its next poll. Call it after a commit. */
  public void wakeUp() {
    loop.wakeUp();
  }

  /** Returns the relay's current state, without contacting a server. */
  public RelayHealth health() {
    return loop.health();
  }

  /**
   * Stops the relay. If no other instance is running, the relay first publishes the waiting events,
   * for up to {@link Builder#drainTimeout}, and logs a warning about any events that it could not
   * publish. Whether or not other instances are running, the relay then waits up to 3 seconds for
   * the events in flight. Finally, it releases its share of the aggregates, so that other instances
   * can take over.
   *
   * <p>If the database or Kafka is hanging when this method is called, the relay stops waiting
   * early. With the default drain timeout, this method then returns within 10 seconds.
   */
  @Override
  public void close() {
    loop.close();
  }

  /** Collects the settings of a relay. Not thread-safe. */
  public static final class Builder {

    private final Map<String, String> settings = new HashMap<>();
    private final Map<String, Object> kafka = new HashMap<>();
    private Supplier<? extends Map<String, ?>> changingKafka = Map::of;
    private Duration drainTimeout = Duration.ofSeconds(10);
    private @Nullable DataSource dataSource;
    private @Nullable String url;
    private @Nullable String user;
    private @Nullable String password;
    private @Nullable String instance;
    private RelayListener listener = new RelayListener() {};

    private Builder() {}

    /**
     * Sets the application's data source. On PostgreSQL with HikariCP, the relay opens its own
     * connection outside the pool, with the pool's settings. On PostgreSQL with any other pool, it
     * borrows one connection and never returns it. On other databases it borrows connections only
     * briefly.
     */
    public Builder dataSource(DataSource dataSource) {
      this.dataSource = requireNonNull(dataSource, "dataSource");
      return this;
    }

    /**
     * Sets the relay's own database URL, in any form that {@code outboxctl --url} accepts. It takes
     * precedence over the data source, and can bypass a transaction pooler.
     *
     * @param user the database user; null if the URL or the driver supplies the user
     * @param password the user's password; null if the URL or the driver supplies the password
     */
    public Builder url(String url, @Nullable String user, @Nullable String password) {
      this.url = requireNonNull(url, "url");
      this.user = user;
      this.password = password;
      return this;
    }

    /**
     * Adds producer settings, such as {@code bootstrap.servers}, TLS, SASL and compression. The
     * relay overrides any setting that affects the delivery guarantee, the order of the records or
     * their serialized bytes.
     */
    public Builder kafka(Map<String, ?> producerSettings) {
      kafka.putAll(producerSettings);
      return this;
    }

    /**
     * Sets a supplier of producer settings that can change, such as rotated credentials. The
     * supplied settings override those of {@link #kafka}. The relay calls the supplier before each
     * poll, so the supplier must be fast and thread-safe. The relay reconnects to Kafka when the
     * settings differ from the previous result.
     */
    public Builder changingKafka(Supplier<? extends Map<String, ?>> producerSettings) {
      this.changingKafka = requireNonNull(producerSettings, "producerSettings");
      return this;
    }

    /**
     * Sets how long {@link OutboxRelay#close} publishes waiting events if no other relay runs; 10
     * seconds by default. The relay gives up earlier if the database or Kafka fails, or if it stops
     * making progress. It waits for progress for half of this timeout, but for at least 5 seconds.
     */
    public Builder drainTimeout(Duration timeout) {
      if (timeout.isNegative() || timeout.toDays() > 0) {
        throw new IllegalArgumentException(
            "The drain timeout is invalid. [Hint: use at least zero, and less than a day]");
      }
      this.drainTimeout = timeout;
      return this;
    }

    /**
     * Sets a relay setting, such as {@code table} or {@code topic.pattern}. The keys are those of
     * the polling connector's configuration.
     */
    public Builder setting(String key, String value) {
      settings.put(requireNonNull(key, "key"), requireNonNull(value, "value"));
      return this;
    }

    /**
     * The name that {@code outboxctl status} shows. The default is the host name and process ID.
     */
    public Builder instanceName(String name) {
      if (!name.matches("[!-~]{1,48}")) {
        throw new IllegalArgumentException(
            "The instance name is invalid. [Hint: use 1 to 48 ASCII characters without spaces]");
      }
      this.instance = name;
      return this;
    }

    /** Sets the listener that is notified of the relay's activity. */
    public Builder listener(RelayListener listener) {
      this.listener = requireNonNull(listener, "listener");
      return this;
    }

    /**
     * Checks the outbox and starts relaying. If the database or Kafka is down, the relay starts and
     * waits for it.
     *
     * @throws IllegalArgumentException if a setting is missing or invalid
     * @throws IllegalStateException if the database refuses the login, if the outbox is unusable or
     *     is registered for a CDC relay, if another running relay sends the outbox's events to
     *     other topics or another Kafka cluster, or if the connection goes through a transaction
     *     pooler
     */
    public OutboxRelay start() {
      String name = instance == null ? defaultInstanceName() : instance;
      EmbeddedSettings parsed = EmbeddedSettings.parse(settings);
      OutboxStore store = store(name, parsed.forStore());
      ProducerSettings producer =
          new ProducerSettings(kafka, changingKafka, RuleSettings.maxBytes(parsed));
      return new OutboxRelay(
          new RelayLoop(name, parsed, store, producer, listener, drainTimeout).start());
    }

    private OutboxStore store(String name, StoreSettings storeSettings) {
      if (url == null && dataSource == null) {
        throw new IllegalArgumentException(
            "The relay has no database. [Hint: call dataSource or url]");
      }
      return url == null
          ? Stores.forDataSource(requireNonNull(dataSource), name, storeSettings)
          : Stores.forUrl(url, user, password, name, storeSettings);
    }

    private static String defaultInstanceName() {
      String host = System.getenv().getOrDefault("HOSTNAME", "");
      try {
        host = host.isBlank() ? InetAddress.getLocalHost().getHostName() : host;
      } catch (UnknownHostException e) {
        host = "localhost";
      }
      // Keep the end of a long name, because that is what distinguishes one pod from another.
      host = host.replaceAll("[^!-~]", "?");
      return host.substring(Math.max(0, host.length() - 40)) + ":" + ProcessHandle.current().pid();
    }
  }
}
