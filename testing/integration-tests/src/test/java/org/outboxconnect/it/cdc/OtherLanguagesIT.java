package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** Runs the examples for Node and Python, each with its real driver, against the CDC relay. */
@Tag("extended")
class OtherLanguagesIT {

  /** Debian's, which has Debian's packages. */
  private static final String PYTHON = "/usr/bin/python3";

  private static final String TRACEPARENT =
      "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline().inOwnSchema();

  @TempDir Path folder;

  @BeforeAll
  static void createShop() throws Exception {
    PIPELINE.run(
        "CREATE TABLE orders (id varchar(40) PRIMARY KEY, version bigint NOT NULL)",
        "CREATE TABLE shipments (event_id varchar(36), order_id varchar(40) NOT NULL)",
        "GRANT SELECT, INSERT ON orders, shipments, inbox TO " + CdcPipeline.SERVICE);
    PIPELINE.createConnector();
  }

  @Test
  @RequiredTool({"node", "npm"})
  void should_deliver_and_apply_once_with_node() throws Exception {
    copy("node");
    // Prisma's schema engine is a download that generating a client does not need.
    run(
        "npm install --ignore-scripts --no-audit --no-fund && CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/bin/false npx prisma generate");
    PIPELINE.run(
        "CREATE VIEW public.orders AS SELECT * FROM sales.orders",
        "GRANT SELECT, INSERT ON public.orders TO "
            + CdcPipeline.SERVICE); // Prisma names the schema

    run("node place-order.js pg 12.5 && node place-order-prisma.js prisma 12.5");
    // Its event is too large, so the order rolls back too.
    run("! TRACEPARENT=$(printf %70000s) node place-order.js refused 1 2>/dev/null");

    Files.writeString(
        folder.resolve("rollback.js"),
        """
        import pg from "pg";
        const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
        const write = "SELECT outbox_write('rollback', $1, 'Placed', '{}')";
        const client = await pool.connect();
        await client.query("BEGIN");
        await client.query(write, ["client"]);
        await pool.query(write, ["pool"]);
        await client.query("ROLLBACK");
        await client.query(write, ["last"]);
        client.release();
        await pool.end();
        """);
    run("node rollback.js");

    try (TopicReader reader = PIPELINE.reader("rollback.events")) {
      assertThat(reader.await(2))
          .as("only the transaction's own connection rolls back")
          .extracting(TopicReader::key)
          .containsExactlyInAnyOrder("pool", "last");
    }
    assertShippedOnce("node ship-orders.js", "pg", "prisma");
    assertThat(PIPELINE.texts("SELECT id FROM orders")).doesNotContain("refused");
  }

  @Test
  @RequiredTool("python3")
  void should_deliver_and_apply_once_with_python() throws Exception {
    Assumptions.assumeTrue(
        System.getenv("CI") != null
            || start(PYTHON + " -c 'import psycopg, psycopg2, confluent_kafka'").waitFor() == 0,
        "it needs Debian's python3-psycopg, python3-psycopg2 and python3-confluent-kafka");
    copy("python");

    run(PYTHON + " place_order.py psycopg 12.5");
    Files.writeString(
        folder.resolve("typed.py"),
        """
        import os, uuid, psycopg2, psycopg2.extras
        psycopg2.extras.register_uuid()
        with psycopg2.connect(os.environ["DATABASE_URL"]) as database, database.cursor() as cursor:
            for key in (42, uuid.UUID(int=1)):
                cursor.execute("SELECT outbox_write('typed', %s, 'Placed', %s)", [key, psycopg2.extras.Json({})])
            cursor.execute("SELECT outbox_write(%s, %s, %s, %s, %s, %s)", [[str(uuid.uuid4())], ["typed"], ["list"], ["Placed"], ["{}"], [None]])
        """);
    run(PYTHON + " typed.py");

    try (TopicReader reader = PIPELINE.reader("order.events")) {
      reader.await(1); // The example fails while its topic does not exist.
    }
    assertShippedOnce(PYTHON + " ship_orders.py", "psycopg");
    try (TopicReader reader = PIPELINE.reader("typed.events")) {
      assertThat(reader.await(3))
          .extracting(TopicReader::key)
          .containsExactlyInAnyOrder("42", new UUID(0, 1).toString(), "list");
    }
  }

  @Test
  @RequiredTool("django-admin")
  void should_give_djangos_test_database_an_outbox() throws Exception {
    copy("python/django-shop");
    PIPELINE.run("ALTER ROLE %s CREATEDB".formatted(CdcPipeline.SERVICE));
    String test =
        "OUTBOX_MIGRATIONS='%s' django-admin test --pythonpath=. --settings=settings --noinput"
            .formatted(CdcPipeline.root().resolve("schema/migrations"));

    run(test + " --keepdb");
    assertThat(output()).contains("Ran 2 tests");
    run(test + " --keepdb");
    run(test);
    run("sed -i 's/outbox_connect/public/' shop/*.py && " + test);
  }

  /** Each order's event is sent again with its ID, as after a relay's crash. */
  private void assertShippedOnce(String command, String... orders) throws Exception {
    PIPELINE.run("TRUNCATE shipments");
    Process consumer = start("exec " + command);
    try {
      for (String order : orders) {
        awaitOutput("Shipped %s %s".formatted(order, TRACEPARENT));
        PIPELINE.run(
            "SELECT outbox_write('order', order_id, 'OrderPlaced', '{}', id => event_id::uuid) FROM shipments WHERE order_id = '%s'"
                .formatted(order));
        awaitOutput("Duplicate " + order);
      }
      assertThat(PIPELINE.texts("SELECT order_id FROM shipments"))
          .contains(orders)
          .doesNotHaveDuplicates();
    } finally {
      consumer.destroyForcibly().waitFor();
    }
  }

  private void awaitOutput(String line) throws IOException {
    Wait.until(CdcPipeline.GENEROUS, () -> output().contains(line));
    assertThat(output()).contains(line);
  }

  private void copy(String example) throws Exception {
    run("cp -r '%s'/. .".formatted(CdcPipeline.root().resolve("examples").resolve(example)));
  }

  private void run(String command) throws Exception {
    int exitCode = start(command).waitFor();
    assertThat(exitCode).as(command + "\n" + output()).isZero();
  }

  private Process start(String command) throws IOException {
    PostgresServer server = PIPELINE.stack().postgres();
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "DATABASE_URL",
                    "postgres://%s:%s@%s:%d/%s"
                        .formatted(
                            CdcPipeline.SERVICE,
                            CdcPipeline.PASSWORD,
                            server.host(),
                            server.port(),
                            CdcPipeline.DATABASE),
                "BOOTSTRAP_SERVERS", PIPELINE.stack().broker().bootstrapServers(),
                "TRACEPARENT", TRACEPARENT));
    return builder.start();
  }

  private String output() throws IOException {
    return Files.readString(folder.resolve("output"));
  }
}
