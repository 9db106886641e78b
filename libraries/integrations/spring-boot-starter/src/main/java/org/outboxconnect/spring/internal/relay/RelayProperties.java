package org.outboxconnect.spring.internal.relay;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/** The {@code outbox.relay.*} properties. */
@ConfigurationProperties("outbox.relay")
public class RelayProperties {

  /** Whether this application polls the outbox and publishes its events. */
  private boolean enabled;

  /**
   * The relay's own JDBC URL, to bypass a transaction pooler. By default it uses the DataSource.
   */
  private @Nullable String url;

  /** The user for that URL. The default is spring.datasource.username. */
  private @Nullable String username;

  /** The password for that URL. The default is spring.datasource.password. */
  private @Nullable String password;

  /** The name that outboxctl status shows. The default is the host name and process ID. */
  private @Nullable String instanceName;

  /** Whether to relay the other targets of a routing DataSource too, and report those that wait. */
  private boolean tenants = true;

  /** Keys of the polling connector, such as park.policy. */
  private Map<String, String> properties = new HashMap<>();

  public boolean isEnabled() {
    return enabled;
  }

  public void setEnabled(boolean enabled) {
    this.enabled = enabled;
  }

  public @Nullable String getUrl() {
    return url;
  }

  public void setUrl(@Nullable String url) {
    this.url = url;
  }

  public @Nullable String getUsername() {
    return username;
  }

  public void setUsername(@Nullable String username) {
    this.username = username;
  }

  public @Nullable String getPassword() {
    return password;
  }

  public void setPassword(@Nullable String password) {
    this.password = password;
  }

  public @Nullable String getInstanceName() {
    return instanceName;
  }

  public void setInstanceName(@Nullable String instanceName) {
    this.instanceName = instanceName;
  }

  public boolean isTenants() {
    return tenants;
  }

  public void setTenants(boolean tenants) {
    this.tenants = tenants;
  }

  public Map<String, String> getProperties() {
    return properties;
  }

  public void setProperties(Map<String, String> properties) {
    this.properties = properties;
  }
}
