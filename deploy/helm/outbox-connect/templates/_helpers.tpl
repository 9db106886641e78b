{{/* A CronJob's name has at most 52 characters, and a Service's name starts with a letter. */}}
{{- define "outbox.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,43}$" .Release.Name) -}}
{{- fail "The release name is not valid for this chart. [Hint: use up to 44 of a-z, 0-9 and -, starting with a letter]" -}}
{{- end -}}
{{- .Release.Name -}}
{{- end -}}

{{- define "outbox.selector" -}}
app.kubernetes.io/name: outbox-connect
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "outbox.labels" -}}
{{ include "outbox.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* The names that the install Job and the connector must agree on. */}}
{{- define "outbox.slot" -}}
{{- .Values.outbox.slot | default (replace "-" "_" .Release.Name) -}}
{{- end -}}

{{- define "outbox.publication" -}}
{{- .Values.outbox.publication | default (replace "-" "_" .Release.Name) -}}
{{- end -}}

{{- define "outbox.user" -}}
{{- .Values.connector.user | default (printf "%s_connector" (replace "-" "_" .Release.Name)) -}}
{{- end -}}

{{- define "outbox.table" -}}
{{- $schema := .Values.outbox.schema -}}
{{- if and $schema (not (regexMatch "^[a-z_][a-z0-9_]*$" $schema)) -}}
{{- $schema = printf "\"%s\"" (replace "\"" "\"\"" $schema) -}}
{{- end -}}
{{- .Values.outbox.table | default (list $schema "outbox" | compact | join ".") -}}
{{- end -}}

{{- define "outbox.connectUrl" -}}
http://{{ .Values.connector.cluster }}-connect-api:8083
{{- end -}}

{{/* Takes root and component. Empty for the namespace's default account. */}}
{{- define "outbox.serviceAccount" -}}
{{- $account := .root.Values.serviceAccount | default dict -}}
{{- $install := eq .component "install" -}}
{{- if and $install .root.Values.install.serviceAccountName -}}
{{- .root.Values.install.serviceAccountName -}}
{{- else if $account.create -}}
{{- $account.name | default (include "outbox.name" .root) }}{{ if $install }}-install{{ end -}}
{{- else -}}
{{- $account.name | default "" -}}
{{- end -}}
{{- end -}}

{{/* The pgjdbc properties of a login, as JSON. Takes database and passwordless. */}}
{{- define "outbox.driver" -}}
{{- $all := deepCopy (.database.parameters | default dict) -}}
{{- range $key, $_ := $all -}}
{{- if regexMatch "^(options|ApplicationName|(connect|login|socket)Timeout|tcpKeepAlive|targetServerType)$" $key -}}
{{- fail (printf "database.parameters cannot set %s, which the monitor or the relay sets. [Hint: remove it]" $key) -}}
{{- end -}}
{{- if regexMatch "(?i)(password|secret|secret.*key|token|^user|^sslmode)$" $key -}}
{{- fail (printf "database.parameters cannot set %s. [Hint: logins and sslmode have their own values; pass other credentials from a Secret, in pod.extraEnv]" $key) -}}
{{- end -}}
{{- end -}}
{{- if and .passwordless .database.authenticationPlugin -}}
{{- $_ := set $all "authenticationPluginClassName" .database.authenticationPlugin -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* A URL with those properties, which have no PG* variables. Empty if there are none. */}}
{{- define "outbox.url" -}}
{{- $query := list -}}
{{- range $key, $value := include "outbox.driver" . | fromJson -}}
{{- $query = append $query (print (urlquery $key) "=" (urlquery $value)) -}}
{{- end -}}
{{- if $query -}}
{{- $host := contains ":" .database.host | ternary (printf "[%s]" .database.host) .database.host -}}
jdbc:postgresql://{{ $host }}:{{ int .database.port }}/{{ urlquery .database.name }}?{{ join "&" $query }}
{{- end -}}
{{- end -}}

{{/* A string for args or env, in which Kubernetes would expand $(NAME) and reduce $$ to $. */}}
{{- define "outbox.literal" -}}
{{- replace "$" "$$" . | toJson -}}
{{- end -}}

{{/*
Not empty if a CDC connector with these settings cannot park. It has the rules of Routing.parkingObstacle, which
ReleasedChartIT compares it with.
*/}}
{{- define "outbox.cannotPark" -}}
{{- $config := . -}}
{{- if not (contains "OutboxInterceptor" (get $config "producer.override.interceptor.classes" | default "")) }}interceptor {{ end -}}
{{- if eq (get $config "transaction.boundary" | default "" | trim | lower) "interval" }}boundary {{ end -}}
{{- $isBeforeGuard := true -}}
{{- range $alias := get $config "transforms" | default "" | nospace | splitList "," | compact -}}
{{- $class := get $config (printf "transforms.%s.type" $alias) | default "" | trim -}}
{{- $type := regexMatch "\\$\\{[^}:]+:[^}]*\\}" $class | ternary "" (splitList "." $class | last) -}}
{{- if eq $type "OutboxGuard" -}}
{{- $isBeforeGuard = false -}}
{{- else if eq $type "EventRouter" -}}
{{- $placement := get $config (printf "transforms.%s.table.fields.additional.placement" $alias) | default "" -}}
{{- if regexMatch "(?i):\\s*partition\\b" $placement }}partition {{ end -}}
{{- else if regexMatch "Rout(er|ing)|ExtractTopic" $type }}router {{ else if and $isBeforeGuard (not (has $type (list "OutboxHeaders" "OutboxRecord"))) }}order {{ end -}}
{{- end -}}
{{- end -}}

{{/* Whether Strimzi has a NetworkPolicy for the workers: present, absent or unknown. */}}
{{- define "outbox.strimziPolicy" -}}
{{- $cluster := .Values.connector.cluster -}}
{{- if lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace (printf "%s-connect" $cluster) -}}
present
{{- else if lookup "kafka.strimzi.io/v1" "KafkaConnect" .Release.Namespace $cluster | dig "status" "url" "" -}}
absent
{{- else -}}
unknown
{{- end -}}
{{- end -}}

{{/*
A pod template up to its container's last variable, so that the caller can append variables and container fields.
Takes root, component (a key of the values), command (a list), and optionally config (the monitor's file).
*/}}
{{- define "outbox.pod" -}}
{{- $values := .root.Values -}}
{{- $own := get $values .component -}}
{{- $annotations := deepCopy $values.pod.annotations -}}
{{- with .config }}{{ $_ := set $annotations "checksum/config" (sha256sum .) }}{{ end -}}
{{- $labels := set (include "outbox.labels" .root | fromYaml) "app.kubernetes.io/component" .component -}}
{{- range $key, $value := $values.pod.labels -}}
{{- if hasKey $labels $key }}{{ fail (printf "pod.labels cannot set %s, which the chart sets. [Hint: use another label]" $key) }}{{ end -}}
{{- $_ := set $labels $key $value -}}
{{- end -}}
{{- if and $own.user $own.secret -}}
{{- fail (printf "%s has both a user and a secret. [Hint: set user only for a login without a password]" .component) -}}
{{- end -}}
{{- $asConnector := and (has .component (list "relay" "spill")) (not $own.secret) (not $own.user) -}}
{{- $passwordless := or $own.user (and $asConnector $values.connector.passwordless) -}}
metadata:
  labels: {{ toJson $labels }}
  annotations: {{ toJson $annotations }}
spec:
  restartPolicy: {{ has .component (list "monitor" "relay") | ternary "Always" "Never" }}
  {{- with include "outbox.serviceAccount" . }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: {{ ($values.serviceAccount).automount | default false }}
  {{- /* A Service named outbox-monitor would add OUTBOX_MONITOR_* variables, which the monitor rejects. */}}
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
  nodeSelector: {{ toJson $values.pod.nodeSelector }}
  tolerations: {{ toJson $values.pod.tolerations }}
  {{- with $values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ toJson . }}
    {{- end }}
  {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if .config }}
    - {name: config, configMap: {name: {{ include "outbox.name" .root }}-monitor}}
    {{- end }}
    {{- with $values.database.caSecret }}
    - {name: ca, secret: {secretName: {{ toJson . }}, items: [{key: ca.crt, path: ca.crt}]}}
    {{- end }}
    {{- with $own.filesSecret }}
    - {name: files, secret: {secretName: {{ toJson . }}}}
    {{- end }}
    {{- range $values.pod.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
  {{- with $values.pod.sidecars }}
  {{- /* An ordinary container would keep a Job from completing. */}}
  initContainers:
    {{- range . }}
    - {{ set (deepCopy .) "restartPolicy" "Always" | toJson }}
    {{- end }}
  {{- end }}
  containers:
    - name: {{ .component }}
      {{- $repository := required "image.repository is required: build the target tools of deploy/Dockerfile and push it" $values.image.repository }}
      image: {{ printf "%s:%s" $repository ($values.image.tag | default .root.Chart.AppVersion) | toJson }}
      imagePullPolicy: {{ $values.image.pullPolicy }}
      command:
        {{- range .command }}
        - {{ include "outbox.literal" . }}
        {{- end }}
      resources: {{ toJson $own.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- if .config }}
        - {name: config, mountPath: /etc/outbox/monitor, readOnly: true}
        {{- end }}
        {{- if $values.database.caSecret }}
        - {name: ca, mountPath: /etc/outbox/tls, readOnly: true}
        {{- end }}
        {{- if $own.filesSecret }}
        - {name: files, mountPath: /etc/outbox/secrets, readOnly: true}
        {{- end }}
        {{- range $values.pod.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
      env:
        - {name: PGHOST, value: {{ include "outbox.literal" $values.database.host }}}
        - {name: PGPORT, value: {{ int $values.database.port | quote }}}
        - {name: PGDATABASE, value: {{ include "outbox.literal" $values.database.name }}}
        - {name: PGSSLMODE, value: {{ $values.database.sslmode }}}
        {{- if $values.database.caSecret }}
        - {name: PGSSLROOTCERT, value: /etc/outbox/tls/ca.crt}
        {{- end }}
        {{- with include "outbox.url" (dict "database" $values.database "passwordless" $passwordless) }}
        - {name: OUTBOXCTL_URL, value: {{ include "outbox.literal" . }}}
        {{- end }}
        {{- if $passwordless }}
        - {name: PGUSER, value: {{ include "outbox.literal" ($own.user | default (include "outbox.user" .root)) }}}
        {{- else if $asConnector }}
        - {name: PGUSER, value: {{ include "outbox.literal" (include "outbox.user" .root) }}}
        - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: {{ toJson $values.connector.passwordSecret }}, key: {{ toJson $values.connector.passwordKey }}}}}
        {{- else }}
        {{- $secret := required (printf "%s.secret is required: name a Secret with the keys username and password, or set %s.user for a login without a password" .component .component) $own.secret }}
        - {name: PGUSER, valueFrom: {secretKeyRef: {name: {{ toJson $secret }}, key: username}}}
        - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: {{ toJson $secret }}, key: password}}}
        {{- end }}
        {{- range $values.pod.extraEnv }}
        - {{ toJson . }}
        {{- end }}
{{- end -}}
