package org.outboxconnect.spring.internal.producer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.spring.internal.KafkaClientSettings;
import org.outboxconnect.spring.internal.relay.RelayConnection;
import org.outboxconnect.spring.internal.relay.RelayProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.function.SingletonSupplier;

/**
 * Decides which of the application's Kafka producers supplies the brokers and the security settings
 * with which the relay connects. Thread-safe.
 *
 * <p>The <i>listed topics</i> are the topics in {@code outbox.kafka.topics}. When the application
 * sends a record to a listed topic, the record goes to the outbox, and the relay publishes it in
 * the producer's place. The relay can send to only one cluster. If the producers use several
 * clusters, {@code spring.kafka.bootstrap-servers} names the relay's cluster.
 *
 * <p>In this class, a producer's security settings are called its <i>login</i>.
 */
final class ReplacedProducer implements RelayConnection {
  private static final Log LOG = LogFactory.getLog(ReplacedProducer.class);
  private static final String HINT =
      "set spring.kafka.bootstrap-servers to the cluster of the listed topics; if that is the same one, use the same address in both";

  private final ApplicationContext context;
  private final SingletonSupplier<Connection> properties;
  private volatile @Nullable Connection chosen;
  private final RecordSizes sizes = new RecordSizes();

  /**
   * The most recent security settings of each producer, by the producer's name. The map has only
   * the producers that were known at startup.
   */
  private final Map<String, Map<String, String>> logins = new HashMap<>();

  /** Whether a producer with the chosen login has sent a record to a listed topic. */
  private boolean isConfirmed;

  ReplacedProducer(ApplicationContext context) {
    this.context = context;
    this.properties =
        SingletonSupplier.of(
            () -> new Connection("spring.kafka", KafkaClientSettings.ofProducer(context)));
  }

  /**
   * Whether a producer has no brokers, or only those that Boot assumes when none are configured.
   */
  boolean isPlaceholder(Connection producer) {
    Binder binder = Binder.get(context.getEnvironment());
    return producer.servers().isEmpty()
        || (producer.servers().equals(Set.of("localhost:9092"))
            && !binder.bind("spring.kafka.bootstrap-servers", String[].class).isBound()
            && !binder.bind("spring.kafka.producer.bootstrap-servers", String[].class).isBound());
  }

  boolean hasChosen() {
    return chosen != null;
  }

  /**
   * Chooses the producer whose connection settings the relay uses. Throws {@link
   * InvalidInputException} if the settings do not show to which Kafka cluster the outbox's events
   * should go.
   */
  void choose(List<Connection> producers) {
    Connection configured = properties.obtain();
    List<Connection> candidates = new ArrayList<>(producers);
    if (producers.stream().anyMatch(configured::sharesBrokerWith)) {
      candidates.removeIf(other -> !configured.sharesBrokerWith(other));
    } else if (!producers.stream().allMatch(other -> other.sharesBrokerWith(producers.get(0)))) {
      throw new InvalidInputException(
          "The relay can send to only one cluster, but the producers are " + producers, HINT);
    } else if (!producers.isEmpty() && !isPlaceholder(configured)) {
      reportOtherCluster(producers.get(0), configured);
    }
    candidates.sort(Comparator.comparing(other -> !other.security().equals(configured.security())));
    synchronized (this) {
      // If a bean has sent a record during startup, a producer may already have been chosen. Keep
      // only the candidates that use the same cluster as that producer.
      candidates.removeIf(other -> !isOnCluster(other));
      candidates.forEach(each -> logins.put(each.name(), each.security()));
      candidates.forEach(this::offer);
      // A producer that sends only to listed topics can work without a login, because its records
      // go to the outbox instead of Kafka. The relay, however, does connect to Kafka. So if the
      // chosen producer has no login, use the login from the spring.kafka properties.
      Connection best = chosen;
      if (best != null && best.sharesBrokerWith(configured) && !configured.security().isEmpty()) {
        chosen = best.security().isEmpty() ? configured : best;
        warnIfDifferent(best, configured);
      }
    }
  }

  /**
   * Reports a producer whose brokers differ from those of {@code spring.kafka}. The embedded relay
   * can switch to the producer's brokers, so with that relay this method only logs a warning. Any
   * other relay cannot switch, so this method throws.
   */
  private void reportOtherCluster(Connection producer, Connection configured) {
    String conflict = "The producer is %s, which differs from %s".formatted(producer, configured);
    if (!RelayProperties.isEmbedded(context.getEnvironment())) {
      throw new InvalidInputException(conflict, HINT);
    }
    LOG.warn(
        "%s. The relay sends all events to the producer's brokers, also those of Outbox.publish. [Hint: %s]"
            .formatted(conflict, HINT));
  }

  /**
   * Whether a producer uses the same Kafka cluster as the chosen producer. Returns true if no
   * producer has been chosen yet. The two producers need not list a common broker. It is enough
   * that each of them lists one of the brokers in the {@code spring.kafka} properties.
   */
  private boolean isOnCluster(Connection producer) {
    Connection current = chosen;
    Connection configured = properties.obtain();
    return current == null
        || current.sharesBrokerWith(producer)
        || (configured.sharesBrokerWith(current) && configured.sharesBrokerWith(producer));
  }

  /** Throws {@link InvalidInputException} unless the relay sends to this producer's cluster. */
  void requireCluster(Connection producer) {
    if (!isOnCluster(producer)) {
      throw new InvalidInputException(
          "The producer is %s, but the outbox belongs to %s".formatted(producer, chosen), HINT);
    }
  }

  /**
   * Updates the relay's connection settings from a producer that sends a record to a listed topic.
   * This is needed because the settings of the producer's factory, such as its credentials, may
   * have been refreshed or updated since startup.
   */
  synchronized void follow(Connection producer, Connection factory) {
    Connection current = chosen;
    Map<String, String> login = producer.security();
    if (current != null && producer.sharesBrokerWith(factory)) {
      boolean wasSame = current.security().equals(logins.replace(producer.name(), login));
      if (current.name().equals(producer.name())) {
        boolean isSame =
            current.servers().equals(producer.servers()) && current.security().equals(login);
        chosen = isSame ? current : producer;
      } else if (isOnCluster(producer) && !login.isEmpty() && !login.equals(current.security())) {
        if (wasSame) {
          chosen = producer;
        } else if (isGuess(current)) {
          chosen = producer;
          warnIfDifferent(producer, current);
        }
      }
    }
    requireCluster(producer);
    offer(producer);
    Connection result = chosen;
    isConfirmed |= result != null && result.security().equals(login);
  }

  /**
   * Whether the chosen login is only a guess: no producer with that login has sent to a listed
   * topic, and it is not the login of {@code spring.kafka}. Such a login may belong to a producer
   * that sends only to other topics, and so may lack the permission to write to the listed topics.
   */
  private boolean isGuess(Connection current) {
    return !isConfirmed && !current.security().equals(properties.obtain().security());
  }

  private void offer(Connection producer) {
    Connection current = chosen;
    sizes.add(producer);
    if (current == null) {
      chosen = producer;
    } else if (producer.security().size() > current.security().size()) {
      chosen = producer;
      warnIfDifferent(producer, current);
    } else {
      warnIfDifferent(current, producer);
    }
  }

  private static void warnIfDifferent(Connection used, Connection other) {
    if (!used.security().isEmpty()
        && !other.security().isEmpty()
        && !used.security().equals(other.security())) {
      LOG.warn(
          "The producers [%1$s] and [%2$s] have different security settings, and the relay sends all listed topics with those of [%1$s]. [Hint: let that login write to all of them, or set another in outbox.relay.kafka.*]"
              .formatted(used.name(), other.name()));
    }
  }

  @Override
  public Map<String, Object> settings() {
    Connection current = chosen;
    Map<String, Object> settings =
        new HashMap<>((current == null ? properties.obtain() : current).settings());
    settings.putIfAbsent(Connection.COMPRESSION, properties.obtain().codec());
    sizes.applyTo(settings);
    return settings;
  }
}
