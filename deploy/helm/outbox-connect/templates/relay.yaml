{{- if (.Values.relay).enabled }}
{{- if ne .Values.outbox.relay "polling" }}
{{- fail "relay.enabled needs outbox.relay: polling. [Hint: to leave CDC, follow docs/operations/switching-relays.md first]" }}
{{- end }}
{{- $command := list "outboxctl" "relay" "--listen=0.0.0.0:9189"
      (print "--bootstrap-server=" (required "relay.bootstrapServer is required" .Values.relay.bootstrapServer))
      (print "--outbox=" (include "outbox.table" .)) }}
{{- with .Values.outbox.schema }}
{{- $command = append $command (print "--schema=" .) }}
{{- end }}
{{- with .Values.connector.topicPattern }}
{{- $command = append $command (print "--set=topic.pattern=" .) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "outbox.name" . }}-relay
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.relay.replicas }}
  selector:
    matchLabels:
      {{- include "outbox.selector" . | nindent 6 }}
      app.kubernetes.io/component: relay
  template:
    {{- include "outbox.pod" (dict "root" . "component" "relay" "command" (concat $command .Values.relay.extraArgs)) | nindent 4 }}
          ports:
            - {name: http, containerPort: 9189}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            timeoutSeconds: 5
{{- end }}
