{{- $backup := .Values.backup | default dict }}
{{- if $backup.schedule }}
{{- $name := include "pintle.name" . }}
{{- $endpoints := list }}
{{- range until (include "pintle.replicas" . | int) }}
{{- $endpoints = append $endpoints (printf "%s://%s-%d.%s:2379" (include "pintle.scheme" $) $name . (include "pintle.domain" $)) }}
{{- end }}
{{- $command := list "pintle" "snapshot" "save" ($backup.url | default "/backups/") (printf "--keep=%d" ($backup.keep | default 24 | int)) (printf "--endpoints=%s" (join "," $endpoints)) }}
{{- if include "pintle.keyringSecret" . }}
{{- $command = append $command (printf "--keyring=/etc/pintle/%s-0.keyring" $name) }}
{{- else if include "pintle.tlsSecret" . }}
{{- $command = concat $command (list "--cacert=/etc/pintle/ca.crt" "--cert=/etc/pintle/tls.crt" "--key=/etc/pintle/tls.key") }}
{{- if .Values.tls.issuerRef }}{{ $command = append $command "--trust-only-issuer" }}{{ end }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ trunc 45 $name | trimSuffix "-" }}-backup
  labels: {{- include "pintle.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # One that hangs would hold up all later ones. This allows an hour for the upload, and six for S3 to join the parts.
      activeDeadlineSeconds: 25200
      template:
        metadata: {{- include "pintle.podMetadata" (list . (include "pintle.taskLabels" (list . "backup"))) | nindent 10 }}
        spec:
          {{- include "pintle.podSpec" . | nindent 10 }}
          serviceAccountName: {{ include "pintle.serviceAccount" . }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
          - name: backup
            command: {{ toJson $command }}
            {{- include "pintle.container" . | nindent 12 }}
            {{- include "pintle.taskResources" . | nindent 12 }}
            {{- with and $backup.url ($backup.credentialsSecret | default (.Values.archive | default dict).credentialsSecret) }}
            envFrom:
            - secretRef: {name: {{ quote . }}}
            {{- end }}
            env:
            - {name: TMPDIR, value: /tmp}
            {{- with and $backup.url (include "pintle.archiveKeyFile" .) }}
            - {name: PINTLE_ARCHIVE_KEY_FILE, value: {{ replace "$(POD_NAME)" (printf "%s-0" $name) . | quote }}}
            {{- end }}
            {{- include "pintle.clientEnv" . | indent 12 }}
            volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if not .Values.insecure }}
            - {name: keyrings, mountPath: /etc/pintle, readOnly: true}
            {{- end }}
            {{- if (.Values.archive | default dict).keySecret }}
            - {name: archive-key, mountPath: /etc/pintle-archive, readOnly: true}
            {{- end }}
            {{- if $backup.claim }}
            - {name: backup-claim, mountPath: /backups}
            {{- else }}
            {{- range .Values.extraVolumeMounts | default list }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
          volumes:
          - {name: tmp, emptyDir: {}}
          {{- include "pintle.tlsVolume" . | indent 10 }}
          {{- include "pintle.archiveKeyVolume" . | indent 10 }}
          {{- with $backup.claim }}
          - {name: backup-claim, persistentVolumeClaim: {claimName: {{ quote . }}}}
          {{- else }}
          {{- range $.Values.extraVolumes | default list }}
          - {{ toJson . }}
          {{- end }}
          {{- end }}
{{- end }}
