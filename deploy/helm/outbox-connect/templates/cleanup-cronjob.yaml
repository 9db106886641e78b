{{- if .Values.cleanup.enabled }}
{{- $command := list "outboxctl" "cleanup" "--yes"
      (print "--outbox=" (include "outbox.table" .))
      (print "--keep=" .Values.cleanup.keep) }}
{{- with .Values.outbox.schema }}
{{- $command = append $command (print "--schema=" .) }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "outbox.name" . }}-cleanup
  labels:
    {{- include "outbox.labels" . | nindent 4 }}
spec:
  schedule: {{ toJson .Values.cleanup.schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0 # the next run is the retry
      activeDeadlineSeconds: {{ int .Values.cleanup.activeDeadlineSeconds }}
      template:
        {{- include "outbox.pod" (dict "root" . "component" "cleanup" "command" (concat $command .Values.cleanup.extraArgs)) | nindent 8 }}
{{- end }}
