{{- include "pintle.checks" . }}
{{- $name := include "pintle.name" . }}
{{- $replicas := include "pintle.replicas" . | int }}
{{- $restore := .Values.restore | default dict }}
{{- $command := list "pintle" "member" "run" }}
{{- $variables := dict "PINTLE_STATEFUL_SET" $name }}
{{- if (.Values.auth | default dict).rootPasswordSecret }}{{ $_ := set $variables "PINTLE_ENABLE_AUTH" "true" }}{{ end }}
{{- if and (or $restore.id $restore.automatic) (not .Values.recoverFrom) }}
{{- $command = concat (list "pintle" "chart" "restore") (include "pintle.restoreFlags" . | fromJsonArray) }}
{{- with $restore.from }}{{ $command = append $command (printf "--from=%s" .) }}{{ end }}
{{- if $restore.automatic }}{{ $command = append $command "--automatic" }}{{ end }}
{{- with $restore.id }}{{ $_ := set $variables "PINTLE_RESTORE_ID" (include "pintle.text" .) }}{{ end }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "pintle.labels" . | nindent 4 }}
  annotations:
    pintle.dev/members: {{ quote $replicas }}  # a pod that stops removes the members above this number
spec:
  {{- if .Values.recoverFrom }}
  {{- $ordinal := trimPrefix (printf "%s-" $name) (toString .Values.recoverFrom) }}
  {{- if not (has $ordinal (until $replicas | toStrings)) }}{{ fail "recoverFrom must be the name of one of the pods" }}{{ end }}
  replicas: 1
  ordinals: {start: {{ $ordinal }}}
  {{- else }}
  replicas: {{ $replicas }}
  {{- end }}
  serviceName: {{ $name }}-members
  podManagementPolicy: Parallel  # no member is ready before a second one runs
  selector:
    matchLabels: {{- include "pintle.labels" . | nindent 6 }}
  template:
    metadata: {{- include "pintle.podMetadata" (list . (include "pintle.labels" .)) | nindent 6 }}
    spec:
      {{- include "pintle.podSpec" . | nindent 6 }}
      serviceAccountName: {{ include "pintle.serviceAccount" . }}
      serviceAccount: {{ include "pintle.serviceAccount" . }}  # the server adds this alias, and a rollback would otherwise keep it
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 90  # thousands of API clients are sent to the other members over up to a minute
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "pintle.labels" . | nindent 18 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
      {{- range . }}
      - {{ include "pintle.merged" (list (dict "labelSelector" (dict "matchLabels" (include "pintle.labels" $ | fromYaml))) .) }}
      {{- end }}
      {{- end }}
      {{- if and (include "pintle.mayFound" . | eq "true") $restore.from (not $restore.id) }}
      initContainers:
      - name: restore
        command: {{ concat (list "pintle" "snapshot" "restore" $restore.from "--if-new" "--wait-for-members") (include "pintle.restoreFlags" . | fromJsonArray) | toJson }}
        {{- include "pintle.memberContainer" (list . (dict "PINTLE_STATEFUL_SET" $name)) | nindent 8 }}
      {{- end }}
      containers:
      - name: pintle
        command: {{ toJson $command }}  # a member that has lost its volume replaces itself
        {{- include "pintle.memberContainer" (list . $variables) | nindent 8 }}
        lifecycle:
          preStop: {exec: {command: {{ list "pintle" "chart" "stop" $name "--namespace" .Release.Namespace | toJson }}}}
        ports:
        - {name: client, containerPort: 2379}
        - {name: peer, containerPort: 2380}
        - {name: metrics, containerPort: 2381}
        # Ready means caught up and voting, so a rolling update never takes a second member away.
        readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 5}
        startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 900}
        livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 8}
      volumes:
      - {name: tmp, emptyDir: {}}
      {{- include "pintle.tlsVolume" . | indent 6 }}
      {{- include "pintle.archiveKeyVolume" . | indent 6 }}
      {{- range .Values.extraVolumes | default list }}
      - {{ toJson . }}
      {{- end }}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: {{ .Values.storage.size | quote }}}}
      {{- with .Values.storage.className }}
      storageClassName: {{ quote . }}
      {{- end }}
