<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.outboxconnect</groupId>
    <artifactId>outbox-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>outbox-diagnosis</artifactId>
  <name>Outbox Connect: diagnosis</name>

  <properties>
    <module.name>org.outboxconnect.diagnosis</module.name>
    <publish.skip>false</publish.skip>
    <!-- All its packages are internal. -->
    <javadoc.excluded>none</javadoc.excluded>
  </properties>

  <!-- Its tests are in replication-slot-monitor, whose simulated servers they share. -->
  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-event-contract</artifactId>
    </dependency>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-store-admin</artifactId>
    </dependency>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-schema</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <!-- Annotations of pgjdbc's classes, in the version that it asks for; javac warns without them. -->
    <dependency>
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <version>3.55.1</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
