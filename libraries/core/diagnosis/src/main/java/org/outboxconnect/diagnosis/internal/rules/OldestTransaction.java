package org.outboxconnect.diagnosis.internal.rules;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions.Oldest;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;

/** Finds the oldest open write transaction. */
final class OldestTransaction {

  private OldestTransaction() {}

  /**
   * Returns the oldest transaction, which may be open in a session or be a prepared transaction;
   * empty if none exists or none is visible.
   */
  static Optional<Oldest> of(Surroundings around) {
    return Stream.of(around.writers(), around.prepared())
        .flatMap(reading -> reading.value().stream())
        .map(OpenTransactions::oldest)
        .flatMap(oldest -> Optional.ofNullable(oldest).stream())
        .max(Comparator.comparing(Oldest::age));
  }

  /**
   * Describes the transaction for a message. The text gives its session, or its name if it is a
   * prepared transaction, followed by its database if it has one.
   */
  static String named(Oldest oldest) {
    String database = oldest.database();
    return database == null
        ? "[%s]".formatted(oldest.who())
        : "[%s] in database [%s]".formatted(oldest.who(), database);
  }
}
