{{/* The selector and pod template of a workload. Takes (list $ "component"). */}}
{{- define "shop.pods" -}}
{{- $root := index . 0 -}}
{{- $component := index . 1 -}}
selector:
  matchLabels: {app: {{ $root.Release.Name }}, component: {{ $component }}}
template:
  metadata:
    labels: {app: {{ $root.Release.Name }}, component: {{ $component }}}
  spec:
    serviceAccountName: {{ $root.Release.Name }}
    automountServiceAccountToken: false
    terminationGracePeriodSeconds: 0
    containers:
      - name: {{ $component }}
        image: {{ $root.Values.image }}
        ports:
          - {name: http, containerPort: 8080}
{{- end }}
