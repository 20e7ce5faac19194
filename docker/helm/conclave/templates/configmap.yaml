# Outside the pod template, so that a change starts no rolling update while a member is down.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "conclave.name" . }}
  labels: {{- include "conclave.labels" . | nindent 4 }}
data:
  clusterState: {{ .Values.clusterState }}
