{{- if ge (int .Values.replicas) 3 }}
# Node drains keep a quorum. With fewer than three members, a budget would block every drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "conclave.name" . }}
  labels: {{- include "conclave.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "conclave.selector" . | nindent 6 }}
{{- end }}
