{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "pintle.name" . }}
  labels: {{ toJson (merge (include "pintle.labels" . | fromYaml) ($monitor.labels | default dict)) }}
spec:
  jobLabel: app.kubernetes.io/name  # the alerts select jobs that are named after pintle or etcd
  selector:
    matchLabels: {{- include "pintle.labels" . | nindent 6 }}
  podMetricsEndpoints:
  - port: metrics
    {{- with $monitor.interval }}
    interval: {{ quote . }}
    {{- end }}
{{- end }}
