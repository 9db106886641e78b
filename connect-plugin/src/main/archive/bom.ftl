{
  "bomFormat": "CycloneDX",
  "specVersion": "1.6",
  "version": 1,
  "components": [
<#-- The plugin doesn't list the project itself, whose version the assembly fills in. -->
<#assign self = r"pkg:maven/${project.groupId}/${project.artifactId}@${project.version}"/>
    {
      "type": "library",
      "bom-ref": "${self}",
      "group": "${r"${project.groupId}"}",
      "name": "${r"${project.artifactId}"}",
      "version": "${r"${project.version}"}",
      "licenses": [{"license": {"id": "Apache-2.0"}}],
      "purl": "${self}"
    },
    {
      "type": "library",
      "bom-ref": "outbox-kafka-metrics-api",
      "name": "outbox-kafka-metrics-api",
      "version": "${r"${project.version}"}",
      "description": "The interfaces Monitorable and PluginMetrics of Apache Kafka ${r"${kafka.version}"}, unmodified",
      "licenses": [{"license": {"id": "Apache-2.0"}}]
    },
<#list dependencyMap as entry>
<#assign project = entry.getKey()/>
<#assign purl = "pkg:maven/" + project.groupId + "/" + project.artifactId + "@" + project.version/>
    {
      "type": "library",
      "bom-ref": "${purl}",
      "group": "${project.groupId}",
      "name": "${project.artifactId}",
      "version": "${project.version}",
      "licenses": [<#list entry.getValue() as name>{"license": {"id": "${name}"}}<#sep>, </#list>],
      "purl": "${purl}"
    }<#sep>,</#sep>
</#list>
  ]
}
