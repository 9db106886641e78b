{{- if and (.Values.spill).enabled (eq .Values.outbox.relay "cdc") }}
{{- $command := list "outboxctl" "spill" "--yes"
      (print "--outbox=" (include "outbox.table" .))
      (print "--above=" .Values.spill.above) }}
{{- with .Values.outbox.schema }}
{{- $command = append $command (print "--schema=" .) }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "outbox.name" . }}-spill
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
spec:
  schedule: {{ toJson .Values.spill.schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0 # the next run is the retry
      activeDeadlineSeconds: {{ int .Values.spill.activeDeadlineSeconds }}
      template:
        {{- include "outbox.pod" (dict "root" . "component" "spill" "command" (concat $command .Values.spill.extraArgs)) | nindent 8 }}
{{- end }}
