package org.outboxconnect.spring.it;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Skips a test on Spring Boot 3. Use it where the starter takes the same path on both versions. */
@Retention(RetentionPolicy.RUNTIME)
@DisabledIfSystemProperty(
    named = "outbox.test.springBoot",
    matches = "3\\..*",
    disabledReason = "runs on Spring Boot 4")
public @interface LatestBootOnly {}
