{{- if not .Values.priorityClassName }}
# Pods that are created before the webhook is running are not protected, so our pods are scheduled first. They never preempt other pods.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ include "fleet-reload.name" . }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
value: 1000000
preemptionPolicy: Never
description: The pods of Fleet Reload are scheduled before those of apps, and preempt none.
{{- end }}
