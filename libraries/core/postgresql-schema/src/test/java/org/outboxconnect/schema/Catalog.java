package org.outboxconnect.schema;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The definitions, owners, privileges and rows in the current schema of a database. */
record Catalog(Set<String> facts) {

  static Catalog of(TestDatabase database) throws SQLException {
    return new Catalog(
        new TreeSet<>(
            database.texts(
                Readme.text("libraries/core/postgresql-schema/src/test/resources/catalog.sql"))));
  }

  /** The facts that only one of the two has. */
  List<String> differences(Catalog expected) {
    return Stream.concat(
            expected.without(this).stream().map(fact -> "missing: " + fact),
            without(expected).stream().map(fact -> "unexpected: " + fact))
        .toList();
  }

  List<String> without(Catalog other) {
    return facts.stream().filter(fact -> !other.facts.contains(fact)).toList();
  }
}
