<?xml version="1.0" encoding="UTF-8"?>
<!-- What both archives contain besides the dependencies. -->
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/component-2.2.0.xsd">
  <files>
    <file>
      <source>${project.build.directory}/archive/${project.artifactId}-${project.version}-metrics-api.jar</source>
      <destName>outbox-kafka-metrics-api-${project.version}.jar</destName>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${outbox.root}/smt-extensions/target/outbox-smt-extensions-${project.version}-plugin.jar</source>
      <destName>outbox-smt-extensions-${project.version}.jar</destName>
      <fileMode>0644</fileMode>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <directory>${project.basedir}/..</directory>
      <outputDirectory/>
      <includes>
        <include>LICENSE</include>
        <include>NOTICE</include>
        <include>CHANGELOG.md</include>
        <!-- Under the same paths as in the repository, so that the guides apply to both. -->
        <include>schema/one-table/*.sql</include>
        <include>schema/install/*.sql</include>
        <include>schema/migrations/**/*.sql</include>
        <include>schema/admin/**/*.sql</include>
        <include>schema/upgrade/**/*.sql</include>
        <include>connector-configs/outbox-*.json</include>
        <include>connector-configs/*.properties</include>
      </includes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>src/main/archive</directory>
      <outputDirectory/>
      <filtered>true</filtered>
      <includes>
        <include>README.md</include>
        <include>manifest.json</include>
      </includes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</component>
