{{/* What the pods of the members, the Job and the backups have in common. */}}

{{/* Takes the root, and the pod's own labels. */}}
{{- define "pintle.podMetadata" -}}
labels: {{ merge (last . | fromYaml) ((first .).Values.podLabels | default dict) | toJson }}
{{- with (first .).Values.podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes defaults, and values that replace them. Unlike with mergeOverwrite, a null removes one. */}}
{{- define "pintle.merged" -}}
{{- $result := first . }}
{{- range $key, $value := last . | default dict }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $result $key }}{{ else }}{{ $_ := set $result $key $value }}{{ end }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{- define "pintle.podSpec" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.platformAssignsUser }}
{{- $context = merge $context (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) }}
{{- end -}}
enableServiceLinks: false  # a Service named etcd would add ETCD_* variables
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext: {{ include "pintle.merged" (list $context .Values.podSecurityContext) }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "pintle.container" -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ include "pintle.merged" (list $context .Values.containerSecurityContext) }}
{{- end }}

{{/* A namespace with a quota admits no pod without these. */}}
{{- define "pintle.taskResources" -}}
resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {{ merge (dict "memory" "512Mi") ((.Values.resources | default dict).limits | default dict) | toJson }}}
{{- end }}

{{/* The last items of `env`, for a container that connects to the members. */}}
{{- define "pintle.clientEnv" -}}
{{- $auth := .Values.auth | default dict }}
{{- with $auth.rootPasswordSecret }}
- {name: ETCDCTL_USER, value: root}
- name: ETCDCTL_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ quote . }}, key: {{ $auth.rootPasswordKey | default "password" | quote }}}}
{{- end }}
{{- range .Values.extraEnv | default list }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The volume for /etc/pintle, as an item of `volumes`. */}}
{{- define "pintle.tlsVolume" -}}
{{- with include "pintle.tlsSecret" . }}
- {name: keyrings, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- with include "pintle.keyringSecret" . }}
- name: keyrings
  projected:
    defaultMode: 0440
    sources:  # every pod gets the same keyring, unless the second source has one with its name
    - secret:
        name: {{ quote . }}
        items:
        {{- range until (include "pintle.replicas" $ | int) }}
        - {key: {{ include "pintle.keyringKey" $ | quote }}, path: {{ include "pintle.name" $ }}-{{ . }}.keyring}
        {{- end }}
    - secret: {name: {{ quote . }}}
{{- end }}
{{- end }}

{{/* The volume for /etc/pintle-archive, likewise. */}}
{{- define "pintle.archiveKeyVolume" -}}
{{- with (.Values.archive | default dict).keySecret }}
- {name: archive-key, secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}}
{{- end }}
{{- end }}
