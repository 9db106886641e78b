<?xml version="1.0" encoding="UTF-8"?>
<!--
  The SMTs implement Kafka's Monitorable, which workers before 4.1 lack. Connect takes classes of
  org.apache.kafka from the worker first, so only those workers load the copies in this jar.
-->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>metrics-api</id>
  <formats>
    <format>jar</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <dependencySets>
    <dependencySet>
      <outputDirectory/>
      <scope>provided</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <includes>
        <include>org.apache.kafka:kafka-clients</include>
      </includes>
      <unpack>true</unpack>
      <unpackOptions>
        <includes>
          <include>org/apache/kafka/common/metrics/Monitorable.class</include>
          <include>org/apache/kafka/common/metrics/PluginMetrics.class</include>
          <include>LICENSE</include>
          <include>NOTICE</include>
        </includes>
      </unpackOptions>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </dependencySet>
  </dependencySets>
</assembly>
