<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>slim</id>
  <formats>
    <format>zip</format>
    <format>tar.gz</format>
  </formats>
  <!--
    Connect loads a folder's jars in the order of their paths. This name comes before outbox-connect-slim-*, the
    folder up to version 0.4.0, so the classes that run are those that refuse two releases in one folder.
  -->
  <baseDirectory>outbox-connect-${project.version}-slim</baseDirectory>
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
