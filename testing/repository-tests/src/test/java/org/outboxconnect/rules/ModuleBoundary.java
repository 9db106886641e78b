package org.outboxconnect.rules;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.lang.ArchRule;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the main code of one module may know: docs/development/architecture.md as a rule.
 *
 * @param module path of the module in the repository
 * @param own its own packages, separated by spaces; no other module has classes there
 * @param known packages of others that it may use; the JDK, JSpecify and the event contract are
 *     always allowed
 */
record ModuleBoundary(String module, String own, List<String> known) {

  private static final String CONTRACT = "org.outboxconnect.contract..";
  private static final String RECORDS = "org.outboxconnect.records..";
  private static final String URLS = "org.outboxconnect.internal..";
  private static final String STORE_SPI = "org.outboxconnect.relay..store";
  private static final List<String> PLUGIN_API =
      List.of(
          CONTRACT,
          RECORDS,
          "org.apache.kafka.connect..",
          "org.apache.kafka.common..",
          "org.slf4j..");

  private static final String RELAY = "org.outboxconnect.relay..";
  private static final String POSTGRESQL_STORE = "org.outboxconnect.postgresql..";
  private static final String SQL = "org.outboxconnect.sql..";
  private static final String STORE_ADMIN = "org.outboxconnect.storeadmin..";
  private static final String DOCUMENT = "org.outboxconnect.document..";
  private static final String DIAGNOSIS = "org.outboxconnect.diagnosis..";
  private static final String JACKSON = "com.fasterxml.jackson..";
  private static final String EVERYTHING = "*..";

  static final List<ModuleBoundary> ALL =
      List.of(
          of(
              "testing/test-support",
              "org.outboxconnect.testing..",
              "org.junit..",
              JACKSON,
              "org.apache.kafka.common.config.."),
          of(
              "testing/suite-queue",
              "org.outboxconnect.queue..",
              "org.junit.platform..",
              "com.sun.management.."),
          of(
              "testing/embedded-stack",
              "org.outboxconnect.stack..",
              "org.apache.kafka.clients..",
              "org.apache.kafka.common..",
              "org.postgresql..",
              "org.apache.commons.compress..", // with xz: unpacks PostgreSQL's binaries
              "org.tukaani.xz..",
              "com.mongodb..",
              "org.bson..",
              "com.sun.net.httpserver..",
              JACKSON,
              "org.junit.jupiter.api.."),
          // Kafka is provided, and only for the rule by which topics are created.
          of(
              "libraries/core/event-contract",
              CONTRACT,
              "org.apache.kafka.clients.admin",
              "org.apache.kafka.common",
              "org.apache.kafka.common.errors"),
          of(
              "libraries/core/event-records",
              RECORDS,
              "org.apache.kafka.common.config..",
              "com.fasterxml.jackson.core.."),
          // Neither Kafka Connect nor SQL; see CodeRulesTest.
          of(
              "libraries/relay",
              RELAY,
              RECORDS,
              STORE_ADMIN,
              "org.apache.kafka.clients..",
              "org.apache.kafka.common..",
              "org.slf4j.."),
          of(
              "libraries/stores/postgresql",
              POSTGRESQL_STORE,
              STORE_ADMIN,
              STORE_SPI,
              "org.outboxconnect.internal.standby",
              "org.postgresql..",
              "com.zaxxer.hikari",
              "javax.net",
              "org.slf4j.."),
          of(
              "testing/stores/store-contract",
              "org.outboxconnect.storecontract..",
              "org.outboxconnect.client",
              "org.apache.kafka..",
              "org.junit.jupiter.api..",
              "org.assertj..",
              "org.awaitility.."),
          of("libraries/core/store-admin", STORE_ADMIN + " " + URLS),
          of("libraries/core/sql-dialects", SQL, STORE_ADMIN),
          of(
              "libraries/stores/sql",
              "org.outboxconnect.sqlstore..",
              STORE_SPI,
              SQL,
              STORE_ADMIN,
              "org.slf4j.."),
          of(
              "libraries/stores/document",
              DOCUMENT,
              "org.outboxconnect.client",
              STORE_SPI,
              STORE_ADMIN,
              "org.slf4j.."),
          documentStore("mongodb", "com.mongodb..", "org.bson.."),
          documentStore("dynamodb", "software.amazon.awssdk.."),
          documentStore("firestore", "com.google..", "io.grpc"),
          of("libraries/core/postgresql-schema", "org.outboxconnect.schema..", SQL, STORE_ADMIN),
          // All but jackson-core is optional: the classes that need it stand apart.
          of(
              "libraries/client",
              "org.outboxconnect.client..",
              JACKSON,
              SQL,
              STORE_ADMIN,
              "tools.jackson..",
              "io.opentelemetry.api..",
              "io.opentelemetry.context..",
              "org.apache.kafka.clients..",
              "org.apache.kafka.common..",
              "org.postgresql.."),
          of(
              "libraries/integrations/client-micrometer",
              "org.outboxconnect.micrometer..",
              "org.outboxconnect.client.consumer..",
              "io.micrometer.core.instrument.."),
          of(
              "libraries/integrations/rds-iam",
              "org.outboxconnect.rds..",
              "org.postgresql..",
              "software.amazon.awssdk.."),
          of(
              "libraries/integrations/s3-store",
              "org.outboxconnect.s3..",
              "org.outboxconnect.client",
              "software.amazon.awssdk.."),
          of(
              "libraries/integrations/spring-boot-starter",
              "org.outboxconnect.spring..",
              "org.outboxconnect.client..",
              "org.outboxconnect.micrometer..",
              DIAGNOSIS,
              "org.outboxconnect.mongodb..",
              "com.mongodb..",
              "org.outboxconnect.relay",
              "org.outboxconnect.relay.internal.kafka", // the replicas of a dead-letter topic
              "org.outboxconnect.schema..",
              "org.springframework..",
              SQL,
              STORE_ADMIN,
              "org.aopalliance..",
              "org.apache.commons.logging..",
              "org.apache.kafka.clients..",
              "org.apache.kafka.common..",
              "org.postgresql..",
              "jakarta.persistence..",
              "org.hibernate..",
              "javax.net.ssl..",
              "io.micrometer..",
              "io.r2dbc.spi..",
              "org.reactivestreams..",
              "reactor..",
              JACKSON,
              "tools.jackson.."),
          of(
              "libraries/integrations/test-kit",
              "org.outboxconnect.test..",
              RECORDS,
              "org.outboxconnect.client..",
              "org.outboxconnect.schema..",
              "org.outboxconnect.spring..",
              "org.postgresql..",
              SQL,
              "com.fasterxml.jackson.core..",
              "org.apache.kafka.clients.consumer",
              "org.apache.kafka.common.header",
              "org.opentest4j..",
              "org.testcontainers..",
              "com.github.dockerjava.api..",
              "org.springframework.."),
          new ModuleBoundary("smt-extensions", "org.outboxconnect.smt..", PLUGIN_API),
          new ModuleBoundary(
              "connect-plugin",
              "org.outboxconnect.connect..",
              Stream.concat(
                      PLUGIN_API.stream(),
                      Stream.of(
                          "org.apache.kafka.clients.producer..",
                          "org.apache.kafka.clients.admin", // a task creates its topics
                          "org.postgresql..",
                          "io.debezium.config..", // these five only in the fast path, see CodeRules
                          "io.debezium.connector..",
                          "io.debezium.pipeline..",
                          "io.debezium.service..",
                          "io.debezium.spi.schema",
                          "io.debezium.jdbc", // only for the connection factory, see CodeRules
                          "javax.management", // a task reads its producer's metrics
                          "javax.net", // it closes the sockets of a Debezium that cannot stop
                          "org.outboxconnect.internal.standby",
                          "org.outboxconnect.smt",
                          "org.outboxconnect.smt.internal.row", // the task applies the rules
                          "org.outboxconnect.smt.internal.plugin",
                          POSTGRESQL_STORE,
                          RELAY))
                  .toList()),
          of(
              "libraries/core/diagnosis",
              DIAGNOSIS,
              "com.fasterxml.jackson.core..", // optional: only for the responses of Connect
              URLS,
              STORE_ADMIN,
              "org.postgresql..",
              "javax.net.ssl..",
              "org.outboxconnect.schema.internal.."),
          of(
              "operations/scan",
              "org.outboxconnect.scan..",
              "org.outboxconnect.contract..",
              "com.github.javaparser..",
              "org.snakeyaml.engine.."),
          of(
              "operations",
              "org.outboxconnect.operations..",
              "org.outboxconnect.client..",
              "org.outboxconnect.connect..",
              "org.outboxconnect.internal..",
              STORE_ADMIN,
              "org.outboxconnect.schema..",
              "org.outboxconnect.smt", // without its internal packages
              RECORDS,
              RELAY,
              "org.apache.kafka.clients..",
              "org.apache.kafka.common..",
              "org.apache.kafka.connect..",
              "org.postgresql..",
              "org.snakeyaml.engine..",
              "org.outboxconnect.scan..",
              DIAGNOSIS,
              "me.tongfei.progressbar..",
              "org.apache.commons.codec.digest..",
              "picocli..",
              "com.sun.net.httpserver..",
              POSTGRESQL_STORE,
              JACKSON),
          // Of the driver only java.sql. Connect is spoken to over HTTP; the one class that reads
          // from
          // Kafka is loaded only if there is a client in lib/.
          of(
              "replication-slot-monitor",
              "org.outboxconnect.monitor..",
              DIAGNOSIS,
              "org.postgresql..",
              "org.outboxconnect.internal..",
              STORE_ADMIN,
              "org.outboxconnect.schema.internal..",
              "picocli..",
              "org.snakeyaml.engine..",
              "com.fasterxml.jackson.core..",
              "com.sun.net.httpserver..",
              "javax.net.ssl..",
              "io.prometheus.metrics..",
              "gg.jte..",
              "org.commonmark..",
              "org.apache.kafka.clients..",
              "org.apache.kafka.common.."),
          of("examples/demo", "org.outboxconnect.demo..", EVERYTHING),
          of("examples/document-stores", "org.outboxconnect.documentdemo..", EVERYTHING),
          of("testing/benchmarks", "org.outboxconnect.bench..", EVERYTHING));

  private static ModuleBoundary of(String module, String own, String... known) {
    return new ModuleBoundary(module, own, List.of(known));
  }

  private static ModuleBoundary documentStore(String name, String... sdk) {
    Stream<String> ours =
        Stream.of(
            DOCUMENT,
            "org.outboxconnect.client",
            "org.outboxconnect.client.internal", // what every inbox stores, and a replay's rules
            STORE_SPI,
            STORE_ADMIN);
    return new ModuleBoundary(
        "libraries/stores/" + name,
        "org.outboxconnect.%s..".formatted(name),
        Stream.concat(ours, Stream.of(sdk)).toList());
  }

  static ModuleBoundary of(String module) {
    return ALL.stream()
        .filter(boundary -> boundary.module.equals(module))
        .findFirst()
        .orElseThrow(() ->
            new AssertionError(
                ("Module [%s] has main code but no boundary. [Hint: add a line to"
                        + " ModuleBoundary.ALL that says what it may know]")
                    .formatted(module)));
  }

  ArchRule staysInItsPackages() {
    return classes()
        .should()
        .resideInAnyPackage(own.split(" "))
        .because(
            "a package that two modules share cannot be told apart by any rule or reader; move the"
                + " class into [%s], or to the module that owns its package".formatted(own));
  }

  ArchRule knowsOnlyItsNeighbours() {
    return classes()
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(allowed())
        .because(
            "[%s] is to know as little as it can; pass the value in instead, move the code to the"
                    .formatted(module)
                + " module that may know the class, or change ModuleBoundary.ALL and"
                + " docs/development/architecture.md");
  }

  private String[] allowed() {
    return Stream.of(
            Stream.of(own.split(" ")),
            Stream.of("java..", "javax.sql..", "org.jspecify.annotations..", CONTRACT),
            known.stream())
        .flatMap(packages -> packages)
        .toArray(String[]::new);
  }
}
