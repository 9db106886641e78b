package org.outboxconnect.spring.internal.relay;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.Switches;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;

/**
 * The {@code outbox.relay.*} properties.
 *
 * @param enabled Whether this application polls the outbox and publishes its events.
 * @param embedded Overrides outbox.relay.enabled, for an application that reads that property for a
 *     relay of its own.
 * @param url The relay's own database URL, for MongoDB, or to bypass a transaction pooler. By
 *     default it uses the DataSource, or else the database of R2DBC.
 * @param username The user for outbox.relay.url. The default is spring.datasource.username.
 * @param password The password for outbox.relay.url. The default is spring.datasource.password.
 * @param instanceName The name that outboxctl status shows. The default is the host name and
 *     process ID.
 * @param tenants Whether to run a relay for each tenant database of a routing DataSource, and to
 *     report any database that has events but no relay.
 * @param drainTimeout How long the relay keeps publishing waiting events when the application
 *     exits, if no other instance is running.
 * @param kafka Producer settings that only the relay has, as in
 *     outbox.relay.kafka.sasl.jaas.config.
 * @param properties Keys of the polling connector, as in outbox.relay.properties.park.policy=pass.
 */
@ConfigurationProperties("outbox.relay")
public record RelayProperties(
    @DefaultValue("false") boolean enabled,
    @Nullable Boolean embedded,
    @Nullable String url,
    @Nullable String username,
    @Nullable String password,
    @Nullable String instanceName,
    @DefaultValue("true") boolean tenants,
    @DefaultValue("10s") Duration drainTimeout,
    @DefaultValue Map<String, String> kafka,
    @DefaultValue Map<String, String> properties) {

  /** Whether the properties switch the starter's relay on. */
  public static boolean isEmbedded(Environment environment) {
    boolean isEnabled = Switches.isOn(environment, "outbox.relay.enabled", false);
    return Switches.isOn(environment, "outbox.relay.embedded", isEnabled);
  }

  /** Omits the values, which may contain passwords. */
  @Override
  public String toString() {
    return "RelayProperties";
  }
}
