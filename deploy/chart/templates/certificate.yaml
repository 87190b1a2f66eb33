{{- with (.Values.tls | default dict).issuerRef }}
{{- $domain := include "pintle.domain" $ }}
{{- $names := list (printf "*.%s" $domain) (printf "*.%s.%s" $domain (include "pintle.clusterDomain" $)) "localhost" }}
{{- $addresses := list "127.0.0.1" }}
{{- range include "pintle.serviceNames" $ | splitList "," }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
# One for all members, however many there are. They read a renewed one without a restart.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "pintle.name" $ }}
  labels: {{- include "pintle.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "pintle.tlsSecret" $ }}
  issuerRef: {{ toJson . }}
  dnsNames: {{ toJson $names }}
  ipAddresses: {{ toJson $addresses }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
{{- end }}
