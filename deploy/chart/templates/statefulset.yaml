{{- $replicas := include "pintle.replicas" . | int }}
{{- $running := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) | int }}
{{- if lt $replicas $running }}{{ fail "replicas cannot be lowered: the removed members would still count for the quorum" }}{{ end }}
{{- $restores := and (include "pintle.mayFound" . | eq "true") (.Values.restore | default dict).from -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "pintle.labels" . | nindent 4 }}
spec:
  {{- if .Values.recoverFrom }}
  {{- $ordinal := trimPrefix (printf "%s-" .Release.Name) (toString .Values.recoverFrom) }}
  {{- if not (has $ordinal (until $replicas | toStrings)) }}{{ fail "recoverFrom must be the name of one of the pods" }}{{ end }}
  replicas: 1
  ordinals: {start: {{ $ordinal }}}
  {{- else }}
  replicas: {{ $replicas }}
  {{- end }}
  serviceName: {{ .Release.Name }}-members
  podManagementPolicy: Parallel  # no member is ready before a second one runs
  selector:
    matchLabels: {{- include "pintle.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pintle.labels" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90  # thousands of API clients are sent to the other members over up to a minute
      enableServiceLinks: false  # a Service named etcd would add ETCD_* variables
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if $restores }}
      initContainers:
      - name: restore
        command: {{ include "pintle.restoreCommand" . }}
        {{- include "pintle.container" (dict "waitsForMembers" true "Values" .Values "Release" .Release "Chart" .Chart) | nindent 8 }}
      {{- end }}
      containers:
      - name: pintle
        command: [pintle, member, run]  # a member that has lost its volume replaces itself
        {{- include "pintle.container" . | nindent 8 }}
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
      {{- if not .Values.insecure }}
      - {name: keyrings, secret: {secretName: {{ include "pintle.keyringSecret" . | quote }}, defaultMode: 0440}}
      {{- end }}
      {{- with (.Values.archive | default dict).keySecret }}
      - {name: archive-key, secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}}
      {{- end }}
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
