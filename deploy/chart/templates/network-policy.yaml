{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "pintle.name" . }}
  labels: {{- include "pintle.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pintle.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  # A member that replaces itself also uses the others' client port.
  - from:
    - podSelector:
        matchLabels: {{- include "pintle.labels" . | nindent 10 }}
  {{- if (.Values.backup | default dict).schedule }}
  - from:
    - podSelector:
        matchLabels: {{- include "pintle.taskLabels" (list . "backup") | nindent 10 }}
    ports:
    - {port: 2379}
  {{- end }}
  {{- /* An empty list would admit everyone. */}}
  {{- $namespace := list (dict "podSelector" dict) }}
  - from: {{ toJson ($policy.clients | default $namespace) }}
    ports:
    - {port: 2379}
    {{- if .Values.kubernetesApi }}
    - {port: 6443}
    {{- end }}
  - from: {{ toJson ($policy.monitoring | default $namespace) }}
    ports:
    - {port: 2381}
{{- end }}
