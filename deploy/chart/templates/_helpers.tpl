{{/*
With --reuse-values, the values that are newer than the installed chart are absent. So a template gives each of those its
default again. No template may depend on the cluster, the time or a random number.
*/}}

{{- define "pintle.name" -}}
{{- $suffixed := ternary .Release.Name (printf "%s-%s" .Release.Name (.Values.nameOverride | default "")) (empty .Values.nameOverride) }}
{{- .Values.fullnameOverride | default $suffixed }}
{{- end }}

{{/* They are the StatefulSet's selector, which cannot change. */}}
{{- define "pintle.labels" -}}
app.kubernetes.io/name: pintle
app.kubernetes.io/instance: {{ include "pintle.name" . | quote }}
{{- end }}

{{/* Takes the root and a task's name. No Service or disruption budget must select these pods. */}}
{{- define "pintle.taskLabels" -}}
app.kubernetes.io/name: pintle-{{ last . }}
app.kubernetes.io/instance: {{ include "pintle.name" (first .) | quote }}
{{- end }}

{{- define "pintle.replicas" -}}
{{ .Values.replicas | default 3 | int }}
{{- end }}

{{/* What follows a pod's name in its host name. */}}
{{- define "pintle.domain" -}}
{{ include "pintle.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "pintle.scheme" -}}
{{ ternary "http" "https" .Values.insecure }}
{{- end }}

{{/* The Secret with ready certificates. Empty: there is none. */}}
{{- define "pintle.tlsSecret" -}}
{{- $tls := .Values.tls | default dict }}
{{- if $tls.issuerRef }}{{ include "pintle.name" . }}-tls{{ else }}{{ $tls.secret | default "" }}{{ end }}
{{- end }}

{{/* Empty: the members have no keyring. */}}
{{- define "pintle.keyringSecret" -}}
{{- if not (or .Values.insecure (include "pintle.tlsSecret" .)) }}
{{- .Values.keyringSecret | default (printf "%s-keyrings" (include "pintle.name" .)) }}
{{- end }}
{{- end }}

{{- define "pintle.keyringKey" -}}
{{ .Values.keyringKey | default (printf "%s-0.keyring" (include "pintle.name" .)) }}
{{- end }}

{{/*
The file with the keys of the archive and the backups. Empty: there is none.
Only a keyring that was generated after release 1.3.0 holds such a key, so an upgraded installation keeps its archive as it is.
*/}}
{{- define "pintle.archiveKeyFile" -}}
{{- $settings := .Values.settings | default dict }}
{{- if hasKey $settings "archive-key-file" }}{{ get $settings "archive-key-file" | default "" }}
{{- else if (.Values.archive | default dict).keySecret }}/etc/pintle-archive/key
{{- else if include "pintle.keyringSecret" . }}{{ $settings.keyring | default "/etc/pintle/$(POD_NAME).keyring" }}
{{- end }}
{{- end }}

{{- define "pintle.serviceAccount" -}}
{{ (.Values.serviceAccount | default dict).name | default (printf "%s-members" (include "pintle.name" .)) }}
{{- end }}

{{/* Of the Job that generates the keyring, and the start of that Job's own name. Empty: there is no such Job. */}}
{{- define "pintle.keyringAccount" -}}
{{- if and (include "pintle.keyringSecret" .) (not .Values.keyringSecret) }}{{ include "pintle.name" . }}-keyring{{ end }}
{{- end }}

{{/* The names under which clients reach any member, separated by commas. */}}
{{- define "pintle.serviceNames" -}}
{{- $name := include "pintle.name" . }}
{{- $inNamespace := printf "%s.%s" $name .Release.Namespace }}
{{- $names := list $name $inNamespace (printf "%s.svc" $inNamespace) (printf "%s.svc.%s" $inNamespace (include "pintle.clusterDomain" .)) }}
{{- concat $names ((.Values.tls | default dict).extraNames | default list) | join "," }}
{{- end }}

{{- define "pintle.clusterDomain" -}}
{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{/* Whether pods with empty volumes may found a cluster. The pod to recover from must have data. */}}
{{- define "pintle.mayFound" -}}
{{ and .Values.bootstrap (not .Values.recoverFrom) }}
{{- end }}

{{/* Helm would print a large number with an exponent. */}}
{{- define "pintle.text" -}}
{{ ternary . (toJson .) (kindIs "string" .) }}
{{- end }}
