{{- $name := include "fleet-reload.name" . }}
# Sidecars connect to this Service. It selects only the leader, which has the label while it holds the Lease.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "fleet-reload.selector" . | nindent 4 }}
    fleetreload.dev/leader: "true"
  # The leader of a new install becomes Ready only after the webhook has reached it.
  publishNotReadyAddresses: true
  ports:
    - { name: link, port: 8443, targetPort: link }
    # The webhook uses this port to ask the leader which revision a new pod should start with.
    - { name: slots, port: 9443, targetPort: slots }
---
# Exposes metrics from all operator and webhook replicas. The `fleetreload_leader` metric identifies the active one.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
spec:
  selector:
    app.kubernetes.io/part-of: fleet-reload
    app.kubernetes.io/instance: {{ .Release.Name }}
  ports:
    - { name: http, port: 9090, targetPort: http }
