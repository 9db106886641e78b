package org.outboxconnect.quarkus;

import io.agroal.api.AgroalDataSource;
import io.quarkus.agroal.DataSource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.QuarkusTestProfile;
import io.quarkus.test.junit.TestProfile;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.Tag;

@Tag("extended")
@QuarkusTest
@TestProfile(QuarkusXaIT.Xa.class)
class QuarkusXaIT extends QuarkusIT {

  public static class Xa implements QuarkusTestProfile {
    @Override
    public Map<String, String> getConfigOverrides() {
      return Map.of("quarkus.datasource.jdbc.transactions", "xa");
    }
  }

  @DataSource("other")
  AgroalDataSource other;

  @Override
  void alsoWrite() throws SQLException {
    try (Connection connection = other.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE elsewhere (id int)");
    }
  }
}
