package org.outboxconnect.spring.internal.operations;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurationImportEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationImportListener;

/**
 * Fails the application's start if Spring Boot is older than 3.5. The check runs before any bean is
 * created, so no migration has changed the database yet.
 */
public final class BootVersionCheck implements AutoConfigurationImportListener {

  /** Spring instantiates this class. */
  public BootVersionCheck() {}

  @Override
  public void onAutoConfigurationImportEvent(AutoConfigurationImportEvent event) {
    if (event.getCandidateConfigurations().stream()
        .anyMatch(name -> name.startsWith("org.outboxconnect."))) {
      check(SpringBootVersion.getVersion());
    }
  }

  static void check(@Nullable String version) {
    if (version != null && version.matches("(2|3\\.[0-4])\\..*")) {
      throw new IllegalStateException(
          "Spring Boot %s is too old for outbox-spring-boot-starter. Nothing was changed in the database. [Hint: use Spring Boot 3.5 or later, or outbox-client without the starter]"
              .formatted(version));
    }
  }
}
