{{- if .Values.networkPolicy }}
# Without peer certificates, any pod that reaches the peer port can impersonate a member.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "conclave.name" . }}
  labels: {{- include "conclave.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "conclave.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2381 }]
    - ports: [{ port: 2380 }]
      from:
        - podSelector:
            matchLabels: {{- include "conclave.selector" . | nindent 14 }}
{{- end }}
