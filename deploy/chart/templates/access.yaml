{{- $name := include "pintle.name" . }}
{{- $account := .Values.serviceAccount | default dict }}
{{- $readsSet := dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $name) "verbs" (list "get") }}
{{- $roles := list (dict "name" (printf "%s-members" $name) "account" (include "pintle.serviceAccount" .) "rules" (list $readsSet)) }}
{{- if not $account.name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-members
  labels: {{- include "pintle.labels" . | nindent 4 }}
  {{- with $account.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- with include "pintle.keyringAccount" . }}
{{- /* The Job creates the Secret with server-side apply, for which `create` can be limited to one name. */}}
{{- $createsSecret := dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" (list (include "pintle.keyringSecret" $)) "verbs" (list "get" "create" "patch") }}
{{- $roles = append $roles (dict "name" . "account" . "rules" (list $readsSet $createsSecret)) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ . }}
  labels: {{- include "pintle.labels" $ | nindent 4 }}
{{- end }}
{{- range ternary $roles list (dig "create" true (.Values.rbac | default dict)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name }}
  labels: {{- include "pintle.labels" $ | nindent 4 }}
rules: {{ toJson .rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}
  labels: {{- include "pintle.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
- {kind: ServiceAccount, name: {{ .account }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
