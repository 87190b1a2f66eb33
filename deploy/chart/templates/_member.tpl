{{/* The members' flags, as YAML. They are passed as environment variables, which commands run with kubectl exec also read. */}}
{{- define "pintle.settings" -}}
{{- $name := include "pintle.name" . }}
{{- $scheme := include "pintle.scheme" . }}
{{- $domain := include "pintle.domain" . }}
{{- $auth := .Values.auth | default dict }}
{{- $members := list }}
{{- range until (include "pintle.replicas" . | int) }}
{{- $members = append $members (printf "%[1]s-%[2]d=%[3]s://%[1]s-%[2]d.%[4]s:2380" $name . $scheme $domain) }}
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
{{- end }}
{{- end }}
{{- if or (.Values.archive | default dict).url (.Values.settings | default dict).archive }}
{{- with include "pintle.archiveKeyFile" . }}
archive-key-file: {{ quote . }}
{{- end }}
{{- end }}
{{- if .Values.recoverFrom }}
force-new-cluster: true
raise-revision: true
{{- end }}
{{- if not .Values.insecure }}
client-cert-auth: true
{{- end }}
{{- if and $auth.rootPasswordSecret (not $auth.requireClientCertificates) }}
client-cert-optional: true
{{- end }}
{{- if include "pintle.tlsSecret" . }}
{{- range list "" "peer-" }}
{{ . }}cert-file: /etc/pintle/tls.crt
{{ . }}key-file: /etc/pintle/tls.key
{{ . }}trusted-ca-file: /etc/pintle/ca.crt
{{- end }}
{{- /* The CA may also issue the clients' certificates, and a new pod's address is not in DNS yet. */}}
peer-client-cert-auth: true
peer-cert-allowed-hostname: {{ $name }}-0.{{ $domain }}
peer-skip-client-san-verification: true
{{- if .Values.tls.issuerRef }}
{{- /* cert-manager writes the root of the chain to ca.crt, and the root may have other issuers. */}}
trust-only-issuer: true
{{- end }}
{{- end }}
{{- if include "pintle.keyringSecret" . }}
keyring: /etc/pintle/$(POD_NAME).keyring
tls-san: {{ printf "%s,$(POD_NAME).%s.%s" (include "pintle.serviceNames" .) $domain (include "pintle.clusterDomain" .) | quote }}
api-listen-url: https://{{ ternary "0.0.0.0" "127.0.0.1" .Values.kubernetesApi }}:6443
{{- if not .Values.kubernetesApi }}
{{- /* The objects may belong to a kube-apiserver that uses the store. The first setting counts if `settings` turns the API on. */}}
api-endpoint-reconciler-type: none
{{- if not (hasKey (.Values.settings | default dict) "api-listen-url") }}
api-enabled: false
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* What the member's container shares with the one that restores its data. Takes the root, and more variables by name. */}}
{{- define "pintle.memberContainer" -}}
{{- $variables := last . }}
{{- with first . }}
{{- $archive := .Values.archive | default dict }}
{{- include "pintle.container" . }}
{{- with $archive.credentialsSecret }}
envFrom:
- secretRef: {name: {{ quote . }}, optional: true}
{{- end }}
env:
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: TMPDIR, value: /tmp}
{{- /* The chart cannot see whether the keyring has a key for the archive. One from release 1.3.0 has none. */}}
{{- $settings := .Values.settings | default dict }}
{{- $namesKey := or $archive.url $settings.archive (get $settings "archive-key-file") (.Values.restore | default dict).from }}
{{- if and $namesKey (include "pintle.archiveKeyFile" .) }}
- {name: PINTLE_ARCHIVE_KEY_OPTIONAL, value: "true"}
{{- end }}
{{- /* A backup that is taken in the pod needs the key even if the member has no archive. */}}
{{- with and (.Values.backup | default dict).url (include "pintle.archiveKeyFile" .) }}
- {name: PINTLE_ARCHIVE_KEY_FILE, value: {{ quote . }}}
{{- end }}
{{- range $name, $value := $variables }}
- {name: {{ $name }}, value: {{ quote $value }}}
{{- end }}
{{- range $flag, $value := mergeOverwrite (include "pintle.settings" . | fromYaml) .Values.settings }}
- name: ETCD_{{ $flag | upper | replace "-" "_" }}
  value: {{ ternary (join "," $value) (include "pintle.text" $value) (kindIs "slice" $value) | quote }}
{{- end }}
{{- include "pintle.clientEnv" . }}
resources: {{ toJson .Values.resources }}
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
{{- end }}

{{/* The flags that describe the state to restore, as a list in JSON. */}}
{{- define "pintle.restoreFlags" -}}
{{- $restore := .Values.restore }}
{{- $flags := list }}
{{- $archive := .Values.archive | default dict }}
{{- $keyFile := include "pintle.archiveKeyFile" . }}
{{- /* A key that the operator has not chosen says nothing about another cluster's archive. */}}
{{- $isForeign := and $restore.from (ne $restore.from ($archive.url | default "")) (hasSuffix ".keyring" $keyFile) }}
{{- if or $restore.allowUnencrypted $isForeign }}{{ $flags = append $flags "--allow-unencrypted" }}{{ end }}
{{- if $restore.acceptDataLoss }}{{ $flags = append $flags "--accept-data-loss" }}{{ end }}
{{- with $restore.at }}{{ $flags = append $flags (printf "--at=%s" (include "pintle.text" .)) }}{{ end }}
{{- with $restore.series }}{{ $flags = append $flags (printf "--series=%s" .) }}{{ end }}
{{- with $keyFile }}{{ $flags = append $flags (printf "--archive-key-file=%s" .) }}{{ end }}
{{- toJson $flags }}
{{- end }}
