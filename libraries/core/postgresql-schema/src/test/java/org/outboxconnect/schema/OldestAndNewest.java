package org.outboxconnect.schema;

import java.sql.SQLException;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** Runs a class on each of the {@link PostgresVersions}, each time with an empty database. */
@ParameterizedClass(name = "PostgreSQL {0}")
@PostgresVersions
abstract class OldestAndNewest {

  static TestDatabase database;

  @Parameter int major;

  @BeforeParameterizedClassInvocation
  static void createDatabase(int major) throws SQLException {
    database = TestDatabase.empty(major);
  }

  @AfterParameterizedClassInvocation
  static void dropDatabase() throws SQLException {
    database.close();
  }
}
