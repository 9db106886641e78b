package org.outboxconnect.quarkus;

import io.quarkus.runtime.Startup;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.util.Map;
import org.eclipse.microprofile.config.Config;
import org.outboxconnect.relay.OutboxRelay;

// sample: relay
class Relay {

  @Produces
  @Singleton
  @Startup
  OutboxRelay start(Config config) {
    return OutboxRelay.builder()
        .url(
            config.getValue("quarkus.datasource.jdbc.url", String.class),
            config.getValue("quarkus.datasource.username", String.class),
            config.getValue("quarkus.datasource.password", String.class))
        .kafka(
            Map.of("bootstrap.servers", config.getValue("kafka.bootstrap.servers", String.class)))
        .start();
  }

  void stop(@Disposes OutboxRelay relay) {
    relay.close();
  }
}
// sample: end
