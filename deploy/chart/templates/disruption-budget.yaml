apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "pintle.name" . }}
  labels: {{- include "pintle.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "pintle.labels" . | nindent 6 }}
