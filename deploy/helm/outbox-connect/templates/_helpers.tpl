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
{{- if not (regexMatch "^[a-z_][a-z0-9_]*$" $schema) -}}
{{- $schema = printf "\"%s\"" (replace "\"" "\"\"" $schema) -}}
{{- end -}}
{{- .Values.outbox.table | default (printf "%s.outbox" $schema) -}}
{{- end -}}

{{- define "outbox.connectUrl" -}}
http://{{ .Values.connector.cluster }}-connect-api:8083
{{- end -}}

{{/* A string for args or env, in which Kubernetes would expand $(NAME) and reduce $$ to $. */}}
{{- define "outbox.literal" -}}
{{- replace "$" "$$" . | toJson -}}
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
metadata:
  labels:
    {{- include "outbox.labels" .root | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
  annotations: {{ toJson $annotations }}
spec:
  restartPolicy: {{ has .component (list "monitor" "relay") | ternary "Always" "Never" }}
  automountServiceAccountToken: false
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
      env:
        - {name: PGHOST, value: {{ include "outbox.literal" $values.database.host }}}
        - {name: PGPORT, value: {{ int $values.database.port | quote }}}
        - {name: PGDATABASE, value: {{ include "outbox.literal" $values.database.name }}}
        - {name: PGSSLMODE, value: {{ $values.database.sslmode }}}
        {{- if $values.database.caSecret }}
        - {name: PGSSLROOTCERT, value: /etc/outbox/tls/ca.crt}
        {{- end }}
        {{- if and (has .component (list "relay" "spill")) (not $own.secret) }}
        - {name: PGUSER, value: {{ include "outbox.literal" (include "outbox.user" .root) }}}
        - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: {{ toJson $values.connector.passwordSecret }}, key: {{ toJson $values.connector.passwordKey }}}}}
        {{- else }}
        {{- $secret := required (printf "%s.secret is required: name a Secret with the keys username and password" .component) $own.secret }}
        - {name: PGUSER, valueFrom: {secretKeyRef: {name: {{ toJson $secret }}, key: username}}}
        - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: {{ toJson $secret }}, key: password}}}
        {{- end }}
{{- end -}}
