{{- define "pintle.labels" -}}
app.kubernetes.io/name: pintle
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "pintle.keyringSecret" -}}
{{ .Values.keyringSecret | default (printf "%s-keyrings" .Release.Name) }}
{{- end }}

{{/* What follows a pod's name in its host name. */}}
{{- define "pintle.domain" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The members' flags, as YAML. They are passed as environment variables, which commands run with kubectl exec also read. */}}
{{- define "pintle.settings" -}}
{{- $scheme := ternary "http" "https" .Values.insecure }}
{{- $domain := include "pintle.domain" . }}
{{- $members := list }}
{{- range until 3 }}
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
initial-cluster-state: {{ ternary "new" "existing" .Values.bootstrap }}
{{- if .Values.recoverFrom }}
{{- if .Values.bootstrap }}{{ fail "recoverFrom needs bootstrap=false" }}{{ end }}
force-new-cluster: true
raise-revision: true
{{- end }}
{{- if not .Values.insecure }}
keyring: /etc/pintle/$(POD_NAME).keyring
client-cert-auth: true
api-listen-url: https://{{ ternary "0.0.0.0" "127.0.0.1" .Values.kubernetesApi }}:6443
{{- else if .Values.kubernetesApi }}
{{- fail "kubernetesApi needs keyrings: do not set insecure" }}
{{- end }}
{{- end }}
