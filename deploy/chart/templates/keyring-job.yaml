{{- define "pintle.keyringPod" -}}
metadata: {{- include "pintle.podMetadata" (list . (include "pintle.taskLabels" (list . "keyring"))) | nindent 2 }}
spec:
  {{- include "pintle.podSpec" . | nindent 2 }}
  serviceAccountName: {{ include "pintle.keyringAccount" . }}
  restartPolicy: OnFailure
  containers:
  - name: keyring
    command: {{ list "pintle" "chart" "keyring" (include "pintle.name" .) (include "pintle.keyringSecret" .) (include "pintle.keyringKey" .) "--namespace" .Release.Namespace | toJson }}
    {{- include "pintle.container" . | nindent 4 }}
    {{- include "pintle.taskResources" . | nindent 4 }}
{{- end }}

{{- with include "pintle.keyringAccount" . }}
{{- $pod := include "pintle.keyringPod" $ }}
# It is no hook, since `helm template` has none. A Job's pod cannot be changed, so its name has the pod's hash.
# The Secret is not part of the release: like the volumes, it outlives `helm uninstall`.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 54 . | trimSuffix "-" }}-{{ sha256sum $pod | trunc 8 }}
  labels: {{- include "pintle.labels" $ | nindent 4 }}
spec:
  backoffLimit: 1000  # the same values would never start it again
  template: {{- $pod | nindent 4 }}
{{- end }}
