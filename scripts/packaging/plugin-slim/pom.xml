<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.outboxconnect</groupId>
    <artifactId>outbox-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>outbox-connect-slim</artifactId>
  <packaging>pom</packaging>
  <name>Outbox Connect: slim plugin archive</name>

  <!-- Only for the SBOM: connect-plugin builds the archive. testing/verify-release.sh compares the two. -->
  <dependencies>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-connect-plugin</artifactId>
      <exclusions>
        <exclusion>
          <groupId>org.postgresql</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.checkerframework</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.outboxconnect</groupId>
          <artifactId>outbox-smt-extensions</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-smt-extensions</artifactId>
      <version>${project.version}</version>
      <classifier>plugin</classifier>
    </dependency>
    <dependency>
      <groupId>org.outboxconnect</groupId>
      <artifactId>outbox-connect-plugin</artifactId>
      <version>${project.version}</version>
      <classifier>metrics-api</classifier>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
