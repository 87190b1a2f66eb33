{{/* Values that contradict each other, or that would have no effect. */}}
{{- define "pintle.checks" -}}
{{- $tls := .Values.tls | default dict }}
{{- $auth := .Values.auth | default dict }}
{{- $restore := .Values.restore | default dict }}
{{- $archive := .Values.archive | default dict }}
{{- $backup := .Values.backup | default dict }}
{{- $account := .Values.serviceAccount | default dict }}
{{- $service := .Values.service | default dict }}
{{- $labels := .Values.podLabels | default dict }}
{{- $hasKeyring := include "pintle.keyringSecret" . }}
{{- $at := include "pintle.text" ($restore.at | default "") }}
{{- $source := $restore.from | default (ternary ($archive.url | default "") "" (not (empty $restore.id))) }}
{{- $isArchive := and $source (or (not $restore.from) (and (contains "://" $source) (not (regexMatch "^[^?]*[.]db([?]|$)" $source)))) }}
{{- $rules := dict
  "the name must have at most 52 characters: set fullnameOverride"
    (gt (len (include "pintle.name" .)) 52)
  "set only one of insecure, keyringSecret, tls.secret and tls.issuerRef"
    (or (and $tls.secret $tls.issuerRef) (and (or $tls.secret $tls.issuerRef) (or .Values.insecure .Values.keyringSecret)))
  "tls.issuerRef needs a name"
    (and $tls.issuerRef (not $tls.issuerRef.name))
  "tls.extraNames needs a keyring or tls.issuerRef"
    (and $tls.extraNames (not $hasKeyring) (not $tls.issuerRef))
  "keyringKey needs keyringSecret"
    (and .Values.keyringKey (not .Values.keyringSecret))
  "kubernetesApi needs a keyring: do not set insecure, tls.secret or tls.issuerRef"
    (and .Values.kubernetesApi (not $hasKeyring))
  "auth.requireClientCertificates needs TLS: do not set insecure"
    (and $auth.requireClientCertificates .Values.insecure)
  "restore.id needs restore.from or archive.url"
    (and $restore.id (not $source))
  "restore.id needs restore.at as a revision or a time, so that all members restore the same state"
    (and $restore.id (or $isArchive $at) (not (regexMatch "^[0-9]+$|^[0-9]{4}-" $at)))
  "restore.at must be a revision or a time, so that all members restore the same state"
    (and $restore.from (not $restore.id) (include "pintle.mayFound" . | eq "true") (ne (include "pintle.replicas" .) "1")
      (or (eq $at "latest") (and $isArchive (not $at))))
  "restore.at and restore.series need restore.id or restore.from"
    (and (or $at $restore.series) (not $source))
  "restore.automatic needs archive.url and bootstrap=true"
    (and $restore.automatic (not (and $archive.url .Values.bootstrap)))
  "with restore.automatic, restore.from needs restore.id"
    (and $restore.automatic $restore.from (not $restore.id))
  "backup.schedule needs either backup.claim or backup.url"
    (and $backup.schedule (eq (empty $backup.claim) (empty $backup.url)))
  "backup.claim and backup.url need backup.schedule"
    (and (or $backup.claim $backup.url) (not $backup.schedule))
  "service.loadBalancerSourceRanges needs service.type=LoadBalancer"
    (and $service.loadBalancerSourceRanges (ne ($service.type | default "") "LoadBalancer"))
  "serviceAccount.annotations do not apply to an existing serviceAccount.name"
    (and $account.name $account.annotations)
  "podLabels cannot replace app.kubernetes.io/name or app.kubernetes.io/instance"
    (or (hasKey $labels "app.kubernetes.io/name") (hasKey $labels "app.kubernetes.io/instance"))
}}
{{- range $message, $isBroken := $rules }}{{ if $isBroken }}{{ fail $message }}{{ end }}{{ end }}
{{- end }}
