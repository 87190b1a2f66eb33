{{- define "pintle.labels" -}}
app.kubernetes.io/name: pintle
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "pintle.keyringSecret" -}}
{{ .Values.keyringSecret | default (printf "%s-keyrings" .Release.Name) }}
{{- end }}

{{/* With --reuse-values, the values that are newer than the installed chart are absent. */}}
{{- define "pintle.replicas" -}}
{{ .Values.replicas | default 3 | int }}
{{- end }}

{{/* What follows a pod's name in its host name. */}}
{{- define "pintle.domain" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Whether pods with empty volumes may found a cluster. The pod to recover from must have data. */}}
{{- define "pintle.mayFound" -}}
{{ and .Values.bootstrap (not .Values.recoverFrom) }}
{{- end }}

{{/* The members' flags, as YAML. They are passed as environment variables, which commands run with kubectl exec also read. */}}
{{- define "pintle.settings" -}}
{{- $scheme := ternary "http" "https" .Values.insecure }}
{{- $domain := include "pintle.domain" . }}
{{- $members := list }}
{{- range until (include "pintle.replicas" . | int) }}
{{- $members = append $members (printf "%[1]s-%[2]d=%[3]s://%[1]s-%[2]d.%[4]s:2380" $.Release.Name . $scheme $domain) }}
{{- end }}
name: $(POD_NAME)
data-dir: /var/lib/etcd/data
listen-client-urls: {{ $scheme }}://0.0.0.0:2379
listen-peer-urls: {{ $scheme }}://0.0.0.0:2380
listen-metrics-urls: http://0.0.0.0:2381
advertise-client-urls: {{ $scheme }}://$(POD_NAME).{{ $domain }}:2379
initial-advertise-peer-urls: {{ $scheme }}://$(POD_NAME).{{ $domain }}:2380
initial-cluster: {{ join "," $members }}
initial-cluster-state: {{ ternary "new" "existing" (include "pintle.mayFound" . | eq "true") }}
{{- with .Values.archive }}
{{- if .url }}
archive: {{ quote .url }}
{{- if ne (toString (ternary .retention "" (hasKey . "retention"))) "" }}
archive-retention: {{ quote .retention }}
{{- end }}
{{- if .keySecret }}
archive-key-file: /etc/pintle-archive/key
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.recoverFrom }}
force-new-cluster: true
raise-revision: true
{{- end }}
{{- if not .Values.insecure }}
keyring: /etc/pintle/$(POD_NAME).keyring
client-cert-auth: true
api-listen-url: https://{{ ternary "0.0.0.0" "127.0.0.1" .Values.kubernetesApi }}:6443
{{- if not .Values.kubernetesApi }}
{{- /* The objects may belong to a kube-apiserver that uses the store. The first setting counts if `settings` turns the API on. */}}
api-endpoint-reconciler-type: none
{{- if not (hasKey (.Values.settings | default dict) "api-listen-url") }}
api-enabled: false
{{- end }}
{{- end }}
{{- else if .Values.kubernetesApi }}
{{- fail "kubernetesApi needs keyrings: do not set insecure" }}
{{- end }}
{{- end }}

{{/* What the member's container shares with the one that restores its data. */}}
{{- define "pintle.container" -}}
{{- $archive := .Values.archive | default dict -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- with $archive.credentialsSecret }}
envFrom:
- secretRef: {name: {{ quote . }}, optional: true}
{{- end }}
env:
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: TMPDIR, value: /tmp}
{{- if .waitsForMembers }}
- {name: PINTLE_WAIT_FOR_MEMBERS, value: "true"}
{{- end }}
{{- range $flag, $value := mergeOverwrite (include "pintle.settings" . | fromYaml) .Values.settings }}
- name: ETCD_{{ $flag | upper | replace "-" "_" }}
  {{- /* toJson, as Helm would print a large number with an exponent. */}}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
{{- end }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
- {name: data, mountPath: /var/lib/etcd}
- {name: tmp, mountPath: /tmp}
{{- if not .Values.insecure }}
- {name: keyrings, mountPath: /etc/pintle, readOnly: true}
{{- end }}
{{- if $archive.keySecret }}
- {name: archive-key, mountPath: /etc/pintle-archive, readOnly: true}
{{- end }}
{{- range .Values.extraVolumeMounts | default list }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "pintle.restoreCommand" -}}
{{- $restore := .Values.restore }}
{{- $command := list "pintle" "snapshot" "restore" $restore.from "--if-new" }}
{{- if and (eq (toString ($restore.at | default (ternary "latest" "" (contains "://" $restore.from)))) "latest") (ne (include "pintle.replicas" .) "1") }}
{{- fail "restore.at must be a revision or a time, so that all members restore the same state" }}
{{- end }}
{{- if $restore.allowUnencrypted }}{{ $command = append $command "--allow-unencrypted" }}{{ end }}
{{- if $restore.acceptDataLoss }}{{ $command = append $command "--accept-data-loss" }}{{ end }}
{{- with $restore.at }}
{{- $command = append $command (printf "--at=%s" (ternary . (toJson .) (kindIs "string" .))) }}
{{- end }}
{{- with $restore.series }}{{ $command = append $command (printf "--series=%s" .) }}{{ end }}
{{- if (.Values.archive | default dict).keySecret }}
{{- $command = append $command "--archive-key-file=/etc/pintle-archive/key" }}
{{- end }}
{{- toJson $command }}
{{- end }}
