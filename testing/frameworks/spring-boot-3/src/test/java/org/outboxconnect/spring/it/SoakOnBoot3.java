package org.outboxconnect.spring.it;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * CI runs this test on Spring Boot 4, and the soak tier repeats it on Spring Boot 3. Use it with
 * the tag {@code ci}, where the starter takes the same path on both versions.
 */
@Retention(RetentionPolicy.RUNTIME)
@Tag("repeat")
@DisabledIfSystemProperty(
    named = "outbox.test.skipRepeats",
    matches = "true",
    disabledReason = "runs on Spring Boot 4")
public @interface SoakOnBoot3 {}
