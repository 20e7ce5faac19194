# For clients: the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "conclave.name" . }}
  labels: {{- include "conclave.labels" . | nindent 4 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  ipFamilyPolicy: PreferDualStack
  selector: {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# Gives each member a host name. Members must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "conclave.name" . }}-members
  labels: {{- include "conclave.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
