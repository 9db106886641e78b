package org.outboxconnect.schema;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.params.provider.MethodSource;

/** Supplies the newest PostgreSQL major version, and in tier {@code ci} also the oldest. */
@Retention(RetentionPolicy.RUNTIME)
@MethodSource("org.outboxconnect.schema.SharedPostgres#majors")
@interface PostgresVersions {}
