Third-party software in this archive, one line each: artifact version: licence, project page.
The archive also contains two interfaces of Apache Kafka; see NOTICE.

<#list dependencyMap as entry>
<#assign project = entry.getKey()/>
${project.groupId}:${project.artifactId} ${project.version}: ${entry.getValue()?join(" or ")}, ${(project.url)!"-"}
</#list>
