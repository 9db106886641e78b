<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>slim</id>
  <formats>
    <format>zip</format>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>outbox-connect-slim-${project.version}</baseDirectory>
  <componentDescriptors>
    <componentDescriptor>src/main/assembly/documents.xml</componentDescriptor>
  </componentDescriptors>
  <dependencySets>
    <dependencySet>
      <outputDirectory/>
      <includes>
        <include>org.outboxconnect:*</include>
      </includes>
      <excludes>
        <!-- The SMT jar of documents.xml contains them. -->
        <exclude>org.outboxconnect:outbox-smt-extensions</exclude>
        <exclude>org.outboxconnect:outbox-event-*</exclude>
      </excludes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </dependencySet>
  </dependencySets>
</assembly>
