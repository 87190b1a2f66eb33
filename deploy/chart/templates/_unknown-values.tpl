{{/* A misspelt value, such as archive.keysecret, would leave a protection off. Helm lets a template read neither values.yaml nor the schema. */}}
{{- define "pintle.rejectUnknownValues" -}}
{{- $sections := dict
  "image" (list "repository" "tag" "downgradeFrom" "pullPolicy" "pullSecrets")
  "storage" (list "size" "className")
  "archive" (list "url" "retention" "credentialsSecret" "keySecret")
  "restore" (list "from" "at" "series" "allowUnencrypted" "acceptDataLoss")
  "podMonitor" (list "enabled" "interval" "labels")
  "networkPolicy" (list "enabled" "clients" "monitoring")
  "resources" (list "requests" "limits" "claims") }}
{{- /* A parent chart sets the first two. */}}
{{- $others := list "global" "enabled" "replicas" "keyringSecret" "insecure" "kubernetesApi" "bootstrap" "recoverFrom"
  "extraVolumes" "extraVolumeMounts" "settings" "nodeSelector" "tolerations" "affinity" }}
{{- $unknown := list }}
{{- range $name, $value := .Values }}
  {{- if not (hasKey $sections $name) }}
    {{- if not (has $name $others) }}{{ $unknown = append $unknown (quote $name) }}{{ end }}
  {{- else if kindIs "map" $value }}
    {{- range keys $value | sortAlpha }}
      {{- if not (has . (get $sections $name)) }}{{ $unknown = append $unknown (printf "%s.%s" $name . | quote) }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $unknown }}{{ fail (printf "unknown values: %s; correct or remove them (see values.yaml)" (join ", " .)) }}{{ end }}
{{- end }}
