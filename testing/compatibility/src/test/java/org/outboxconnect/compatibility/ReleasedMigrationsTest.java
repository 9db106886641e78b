package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Needs no git history. {@link ReleasedFilesIT} checks the checksums against the release. */
class ReleasedMigrationsTest {

  private static final String HINT =
      "Existing databases have already run it. [Hint: restore the file and add a new migration]";

  /** SHA-256 by path below schema/migrations. */
  static Map<String, String> checksums() throws IOException {
    Map<String, String> checksums = new TreeMap<>();
    Path list = Current.path("testing/compatibility/src/test/resources/released-migrations.sha256");
    for (String line : Files.readAllLines(list)) {
      String[] columns = line.split(" +", 2);
      checksums.put(columns[1], columns[0]);
    }
    return checksums;
  }

  /** Ignores CRLF conversion by git, as Flyway does. */
  static String sha256(Path file) throws IOException, NoSuchAlgorithmException {
    byte[] content = Files.readString(file).replace("\r\n", "\n").getBytes(StandardCharsets.UTF_8);
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
  }

  static Set<String> migrations() throws IOException {
    return checksums().keySet();
  }

  @ParameterizedTest
  @MethodSource("migrations")
  void should_keep_a_released_migration_unchanged(String migration) throws Exception {
    Path file = Current.path("schema/migrations").resolve(migration);

    assertThat(file)
        .withFailMessage("Released migration %s was renamed or deleted. %s", migration, HINT)
        .isRegularFile();
    assertThat(sha256(file))
        .withFailMessage("Released migration %s was edited. %s", migration, HINT)
        .isEqualTo(checksums().get(migration));
  }
}
