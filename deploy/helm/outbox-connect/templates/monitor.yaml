{{- if .Values.monitor.enabled }}
{{- $name := include "outbox.name" . }}
{{- $database := deepCopy .Values.database }}
{{- if and $database.authenticationPlugin (not (or ($database.parameters).socketFactory .Values.monitor.user)) }}
{{- /* Without the plugin, the monitor would refuse its parameters. */}}
{{- range $key, $_ := .Values.database.parameters }}
{{- if not (hasPrefix "ssl" $key) }}{{ $_ := unset $database.parameters $key }}{{ end }}
{{- end }}
{{- end }}
{{- /* The PG* variables complete the URL. */}}
{{- $url := include "outbox.url" (dict "database" $database "passwordless" .Values.monitor.user) | default "postgres://" }}
{{- $server := merge (deepCopy .Values.monitor.server) (dict "name" (print .Release.Namespace "/" $name) "url" $url) }}
{{- $connect := dict
      "name" (print .Release.Namespace "/" .Values.connector.cluster)
      "urls" (list (include "outbox.connectUrl" .))
      "connectors" (list (dict "name" $name)) }}
{{- $fixed := dict "listen" "0.0.0.0:9188" "history-directory" "/tmp" "servers" (list $server) }}
{{- if not (.Values.relay).enabled }}
{{- $_ := set $fixed "connect-clusters" (list $connect) }}
{{- end }}
{{- $config := merge $fixed .Values.monitor.config | toPrettyJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-monitor
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
data:
  monitor.yaml: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-monitor
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy:
    type: Recreate # two monitors would send each webhook twice
  selector:
    matchLabels:
      {{- include "outbox.selector" . | nindent 6 }}
      app.kubernetes.io/component: monitor
  template:
    {{- $command := list "replication-slot-monitor" "run" "--config" "/etc/outbox/monitor/monitor.yaml" }}
    {{- include "outbox.pod" (dict "root" . "component" "monitor" "command" $command "config" $config) | nindent 4 }}
            # For "kubectl exec ... -- outboxctl status".
            {{- if not (.Values.relay).enabled }}
            - {name: OUTBOXCTL_CONNECT, value: {{ include "outbox.connectUrl" . | quote }}}
            - {name: OUTBOXCTL_CONNECTOR, value: {{ quote $name }}}
            {{- end }}
            {{- with .Values.outbox.schema }}
            - {name: OUTBOXCTL_SCHEMA, value: {{ include "outbox.literal" . }}}
            {{- end }}
          ports:
            - {name: http, containerPort: 9188}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            timeoutSeconds: 5
          # Not /health/ready: the status page and the metrics must stay reachable while the database is down.
          readinessProbe:
            httpGet: {path: /health/live, port: http}
            timeoutSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-monitor
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "outbox.selector" . | nindent 4 }}
    app.kubernetes.io/component: monitor
  ports:
    - {name: http, port: 9188, targetPort: http}
{{- end }}
