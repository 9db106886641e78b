{{- if .Values.install.enabled }}
{{- $command := list "outboxctl" "install" "--yes"
      (print "--relay=" .Values.outbox.relay)
      (print "--outbox=" (include "outbox.table" .))
      (print "--db-user=" (include "outbox.user" .)) }}
{{- with .Values.outbox.schema }}
{{- $command = append $command (print "--schema=" .) }}
{{- end }}
{{- if eq .Values.outbox.relay "cdc" }}
{{- $command = concat $command (list (print "--slot=" (include "outbox.slot" .)) (print "--publication=" (include "outbox.publication" .))) }}
{{- end }}
{{- range .Values.install.writers }}
{{- $command = append $command (print "--writer=" .) }}
{{- end }}
{{- range .Values.install.extraArgs }}
{{- if regexMatch "^--(connect|shards|url)(=|$)" . }}
{{- fail "install.extraArgs cannot contain --connect, --shards or --url: the chart defines the database and one connector" }}
{{- end }}
{{- $command = append $command . }}
{{- end }}
# A hook, so that the schema and the slot exist before the connector is created or changed.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "outbox.name" . }}-install
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 2
  activeDeadlineSeconds: {{ int .Values.install.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- include "outbox.pod" (dict "root" . "component" "install" "command" $command) | nindent 4 }}
            {{- if not .Values.connector.passwordless }}
            - name: OUTBOX_DB_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ required "connector.passwordSecret is required" .Values.connector.passwordSecret | toJson }}
                  key: {{ toJson .Values.connector.passwordKey }}
            {{- end }}
{{- end }}
