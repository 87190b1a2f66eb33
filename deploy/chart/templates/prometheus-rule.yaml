{{- $rule := .Values.prometheusRule | default dict }}
{{- if $rule.enabled }}
{{- $own := printf `namespace=%q, pod=~"%s-[0-9]+"` .Release.Namespace (include "pintle.name" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "pintle.name" . }}
  labels: {{ toJson (merge (include "pintle.labels" . | fromYaml) ($rule.labels | default dict)) }}
# Limited to this release's pods, or every release would repeat the others' alerts.
spec: {{ regexReplaceAllLiteral `job=~"[^"]*"` (.Files.Get "rules.yaml") $own | fromYaml | toJson }}
{{- end }}
