{{- $service := .Values.service | default dict -}}
# For clients: the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pintle.name" . }}
  labels: {{- include "pintle.labels" . | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "pintle.labels" . | nindent 4 }}
  ports:
  - {name: client, port: 2379}
  {{- if .Values.kubernetesApi }}
  - {name: https, port: 6443}
  {{- end }}
---
# A host name for each member, which the others need before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pintle.name" . }}-members
  labels: {{- include "pintle.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "pintle.labels" . | nindent 4 }}
  ports:
  - {name: client, port: 2379}
  - {name: peer, port: 2380}
  - {name: metrics, port: 2381}
