<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.outboxconnect</groupId>
    <artifactId>outbox-runtimes</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>outbox-runtime-connect-4.3</artifactId>
  <packaging>pom</packaging>

  <name>Outbox Connect: runtime connect-4.3</name>

  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-runtime</artifactId>
      <version>4.3.2</version>
      <scope>runtime</scope>
    </dependency>
  </dependencies>
</project>
