{{- if not (.Values.relay).enabled }}
{{- $name := include "outbox.name" . }}
{{- $own := .Values.connector }}
{{- $cdc := eq .Values.outbox.relay "cdc" }}
{{- if and (not $cdc) (or .Values.outbox.slot .Values.outbox.publication) }}
{{- fail "The polling relay has no slot or publication. [Hint: remove outbox.slot and outbox.publication]" }}
{{- else if not (has $own.preset (list "" "exactly-once" "no-overrides")) }}
{{- fail (printf "The connector.preset %s is unknown. [Hint: remove it, or choose exactly-once or no-overrides. CHANGELOG.md has the keys of each removed preset, which you can put into connector.config]" $own.preset) }}
{{- else if and (not $cdc) (not (has $own.preset (list "" "no-overrides"))) }}
{{- fail "The polling relay has only the connector.preset no-overrides" }}
{{- end }}

{{- /* The packaged file, then the preset, then this release's names, then connector.config. */}}
{{- $config := (.Files.Get (printf "files/outbox-%s.json" .Values.outbox.relay) | fromJson).config }}
{{- $config = required "The chart's files/ holds symbolic links that were not followed. [Hint: use the chart of a release, or check out with core.symlinks=true]" $config }}
{{- if $own.preset }}
{{- range $key, $value := get (.Files.Get "files/variants.json" | fromJson) (printf "outbox-cdc-%s.json" $own.preset) }}
{{- if or $cdc (not (regexMatch "^(transforms|topic\\.creation\\.heartbeat)\\." $key)) }}
{{- $_ := set $config $key $value }}
{{- end }}
{{- end }}
{{- end }}
{{- with $own.topicPattern }}
{{- $_ := set $config ($cdc | ternary "transforms.guard.topic.pattern" "topic.pattern") . }}
{{- if $cdc }}
{{- $_ := set $config "transforms.outbox.route.topic.replacement" (replace "${aggregate_type}" "${routedByValue}" .) }}
{{- end }}
{{- end }}
{{- $names := dict
      "database.hostname" (required "database.host is required" .Values.database.host)
      "database.port" (int .Values.database.port | toString)
      "database.dbname" (required "database.name is required" .Values.database.name)
      "database.sslmode" .Values.database.sslmode
      "database.user" (include "outbox.user" .)
      "database.password" ($own.passwordReference | default (printf "${dir:/mnt/outbox/secrets:%s}" $own.passwordKey)) }}
{{- if $cdc }}
{{- $_ := set $config "topic.prefix" $name }}
{{- $_ := set $names "slot.name" (include "outbox.slot" .) }}
{{- $_ := set $names "publication.name" (include "outbox.publication" .) }}
{{- else }}
{{- $_ := set $names "table" (include "outbox.table" .) }}
{{- end }}
{{- range $key, $value := include "outbox.driver" (dict "database" .Values.database "passwordless" $own.passwordless) | fromJson }}
{{- $_ := set $config (print (has $key (list "sslrootcert" "sslcert" "sslkey") | ternary "database." "driver.") $key) $value }}
{{- end }}
{{- $config = mergeOverwrite $config $names }}
{{- if $own.passwordless }}
{{- $_ := unset $config "database.password" }}
{{- end }}
{{- range $key, $value := $own.config }}
{{- $text := kindIs "string" $value | ternary $value (toJson $value) }}
{{- if or (hasKey $names $key) (has $key (list "name" "connector.class" "tasks.max")) }}
{{- fail (printf "connector.config cannot set %s. [Hint: the chart derives it from other values; see values.yaml]" $key) }}
{{- else if and $text (regexMatch "(?i)(password|secret|token|jaas\\.config|user\\.info|keystore\\.key)$" $key) (not (contains "${" $text)) }}
{{- fail (printf "connector.config has a credential in %s. [Hint: use a config provider reference]" $key) }}
{{- end }}
{{- $_ := set $config $key $text }}
{{- end }}
{{- $policy := "transforms.guard.on.violation" }}
{{- if and $cdc (not (hasKey $own.config $policy)) (include "outbox.cannotPark" $config) }}
{{- $_ := set $config $policy "fail" }}
{{- end }}
apiVersion: kafka.strimzi.io/v1
kind: KafkaConnector
metadata:
  name: {{ quote $name }}
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
    strimzi.io/cluster: {{ quote $own.cluster }}
  annotations:
    # "helm uninstall" leaves the connector running and reports that. A slot that nothing reads fills the disk.
    helm.sh/resource-policy: keep
spec:
  class: {{ get $config "connector.class" }}
  tasksMax: {{ $own.tasksMax | default (get $config "tasks.max") | int }}
  autoRestart:
    enabled: true
  config:
    {{- range $key, $value := omit $config "connector.class" "tasks.max" }}
    {{- if $value }}
    {{ toJson $key }}: {{ toJson $value }}
    {{- end }}
    {{- end }}
{{- end }}
