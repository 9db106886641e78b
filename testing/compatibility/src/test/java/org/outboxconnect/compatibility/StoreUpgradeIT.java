package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.cloud.firestore.Firestore;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.firestore.internal.FirestoreProvider;
import org.outboxconnect.stack.document.FirestoreEmulator;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.stack.document.MotoServer;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.testing.RequiredTool;
import org.postgresql.ds.PGSimpleDataSource;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/**
 * Runs a {@link StoreUpgrade} from each release, in each store; on PostgreSQL, only its takeover
 * from the latest. Two SQL products share each store, so CI gives each of them one release, and
 * compares all definitions.
 */
@Tag("extended")
class StoreUpgradeIT {

  private static final Map<Release, Store> RELEASED = new EnumMap<>(Release.class);

  @BeforeAll
  static void loadReleases() throws Exception {
    for (Release release : Release.since(Release.V0_3_0)) {
      release.assumeBuilt();
      RELEASED.put(release, Store.released(release));
    }
  }

  @Test
  void should_continue_on_h2() throws Exception {
    upgrade(SqlProduct.H2, Release.V0_3_0::equals);
  }

  @Test
  void should_continue_on_sqlite() throws Exception {
    upgrade(SqlProduct.SQLITE, release -> release.isAtLeast(Release.V0_4_0));
  }

  @Test
  @RequiredTool("mysqld")
  void should_continue_on_mysql() throws Exception {
    upgrade(SqlProduct.MYSQL, Release.V0_3_0::equals);
  }

  @Test
  @RequiredTool("mariadbd")
  void should_continue_on_mariadb() throws Exception {
    upgrade(SqlProduct.MARIADB, release -> release.isAtLeast(Release.V0_4_0));
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource
  @RequiredTool({"mysqld", "mariadbd"})
  void should_continue_from_every_release(SqlProduct product) throws Exception {
    upgrade(product, release -> true);
  }

  @Test
  void should_take_over_from_an_embedded_relay_on_postgresql() throws Exception {
    Release release = Release.LATEST;
    Store released = RELEASED.get(release);
    try (Topics topics = new Topics(Servers.kafka())) {
      new Database(Servers.postgres().dataSource())
          .execute(
              "CREATE ROLE %s LOGIN PASSWORD '%s'"
                  .formatted(SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD),
              "CREATE DATABASE shop OWNER " + SqlDatabaseServer.USER);
      PGSimpleDataSource client = new PGSimpleDataSource();
      String url =
          "jdbc:postgresql://%s:%d/shop"
              .formatted(Servers.postgres().host(), Servers.postgres().port());
      client.setUrl(url);
      client.setUser(SqlDatabaseServer.USER);
      client.setPassword(SqlDatabaseServer.PASSWORD);
      released.install(url);
      new Database(client).execute("SELECT outbox_create_polling('public.outbox')");

      new StoreUpgrade(release, released, new Store.Location("shop", url, client), topics)
          .runTakeover();
    } finally {
      Servers.clear();
    }
  }

  @Test
  @RequiredTool("mongod")
  void should_continue_on_mongodb() throws Exception {
    try (MongoServer server = MongoServer.start(1, "--wiredTigerCacheSizeGB", "0.25")) {
      forEachRelease((release, name) -> {
        try (MongoClient client = MongoClients.create(server.url(name))) {
          upgrade(release, new Store.Location(name, server.url(name), client));
        }
      });
    }
  }

  @Test
  @RequiredTool("moto_server")
  void should_continue_on_dynamodb() throws Exception {
    try (MotoServer server = MotoServer.start();
        DynamoDbClient client =
            DynamoDbClient.builder()
                .region(Region.of(MotoServer.REGION))
                .endpointOverride(MotoServer.endpoint(server.port()))
                .build()) {
      forEachRelease((release, name) ->
          upgrade(release, new Store.Location(name, MotoServer.url(name, server.port()), client)));
    }
  }

  @Test
  @SuppressWarnings("try") // Firestore.close() declares Exception
  void should_continue_on_firestore() throws Exception {
    assumeTrue(FirestoreEmulator.jar().isPresent(), FirestoreEmulator.MISSING);
    try (FirestoreEmulator server = FirestoreEmulator.start()) {
      forEachRelease((release, name) -> {
        try (Firestore client =
            FirestoreProvider.connect(
                name, "(default)", FirestoreEmulator.address(server.port()))) {
          upgrade(
              release,
              new Store.Location(name, FirestoreEmulator.url(name, server.port()), client));
        }
      });
    }
  }

  private static void upgrade(SqlProduct product, Predicate<Release> runs) throws Exception {
    try (SqlDatabaseServer server = SqlDatabaseServer.start(product)) {
      forEachRelease((release, name) -> {
        server.createDatabase(name);
        compareDefinitions(release, server.jdbcUrl(name));
        if (runs.test(release)) {
          upgradeSql(release, name, server.jdbcUrl(name));
        }
      });
    }
  }

  private static void compareDefinitions(Release release, String url) {
    List<String> definitions = RELEASED.get(release).definitions(url);
    assertThat(definitions).anyMatch(each -> each.startsWith("CREATE TABLE outbox ("));
    if (release.isAtLeast(Release.V0_4_0)) {
      assertThat(definitions).as("version 3").contains("ALTER TABLE outbox ADD held INTEGER");
    }
    assertThat(Store.current().definitions(url))
        .as("Existing databases have run these. [Hint: restore them, and add a new version]")
        .containsAll(definitions);
  }

  /** SQL databases also have dead letters. */
  private static void upgradeSql(Release release, String name, String url) throws Exception {
    try (StoreAdmin admin = StoreAdapter.admin(url)) {
      DataSource client = admin.inbox().dataSource().orElseThrow();
      Database database = new Database(client);
      database.execute("CREATE TABLE effects (id VARCHAR(36))");
      upgrade(release, new Store.Location(name, url, client));

      assertThat(Client.current().redrive(client, Servers.kafka())).isOne();
      assertThat(database.column("SELECT id FROM effects")).hasSize(2).doesNotHaveDuplicates();
    }
  }

  private static void upgrade(Release release, Store.Location store) throws Exception {
    try (Topics topics = new Topics(Servers.kafka())) {
      new StoreUpgrade(release, RELEASED.get(release), store, topics).run();
    }
  }

  /** The releases share the store's server, and each gets a name of its own in it. */
  private static void forEachRelease(Check check) throws Exception {
    for (Release release : RELEASED.keySet()) {
      try {
        check.run(release, "shop" + release.toString().replace(".", ""));
      } catch (Exception | AssertionError e) {
        throw new AssertionError("Upgrade from %s: %s".formatted(release, e), e);
      } finally {
        Servers.clear();
      }
    }
  }

  private interface Check {
    void run(Release release, String name) throws Exception;
  }
}
