{{/* Always contains "conclave", which the alert rules select. Kubernetes limits a StatefulSet's name to 52 characters. */}}
{{- define "conclave.name" -}}
{{- $name := ternary .Release.Name (printf "%s-conclave" .Release.Name) (contains "conclave" .Release.Name) -}}
{{- if gt (len $name) 52 }}{{ fail (printf "the name %s is longer than 52 characters; choose a shorter release name" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "conclave.selector" -}}
app.kubernetes.io/name: conclave
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "conclave.labels" -}}
{{ include "conclave.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* A member's host name is its pod's name in this domain. */}}
{{- define "conclave.domain" -}}
{{ include "conclave.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "conclave.clientScheme" -}}{{ if .Values.tls.clientSecret }}https{{ else }}http{{ end }}{{- end }}
{{- define "conclave.peerScheme" -}}{{ if .Values.tls.peerSecret }}https{{ else }}http{{ end }}{{- end }}

{{/* The flags that a restore and the restored member must agree on. The data directory is below the mount point, which may contain lost+found. */}}
{{- define "conclave.identityArgs" -}}
{{- $name := include "conclave.name" . -}}
{{- $scheme := include "conclave.peerScheme" . -}}
{{- $domain := include "conclave.domain" . -}}
{{- $members := list -}}
{{- range until (int .Values.replicas) -}}
{{- $members = append $members (printf "%s-%d=%s://%s-%d.%s:2380" $name . $scheme $name . $domain) -}}
{{- end -}}
- --name=$(POD_NAME)
- --data-dir=/var/lib/conclave/data
- --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2380
- --initial-cluster={{ join "," $members }}
- --initial-cluster-token={{ .Release.Namespace }}-{{ $name }}
{{- end }}

{{- define "conclave.serverArgs" -}}
{{- $client := include "conclave.clientScheme" . -}}
{{ include "conclave.identityArgs" . }}
- --listen-client-urls={{ $client }}://[::]:2379
- --advertise-client-urls={{ $client }}://$(POD_NAME).{{ include "conclave.domain" . }}:2379
- --listen-peer-urls={{ include "conclave.peerScheme" . }}://[::]:2380
- --listen-metrics-urls=http://[::]:2381
- --auto-compaction-retention={{ .Values.retention }}
- --backup-dir=/var/backups/conclave/scheduled
- --backup-interval={{ .Values.backup.interval }}
- --backup-keep={{ int .Values.backup.keep }}
- --require-auth={{ .Values.requireAuth }}
{{- if .Values.keyringSecret }}
- --center-keyring=/etc/conclave/keyring/master.keys
{{- end }}
{{- if .Values.tls.clientSecret }}
- --cert-file=/etc/conclave/client-tls/tls.crt
- --key-file=/etc/conclave/client-tls/tls.key
{{- end }}
{{- if .Values.tls.clientCertAuth }}
{{- $_ := required "tls.clientCertAuth needs tls.clientSecret" .Values.tls.clientSecret }}
- --trusted-ca-file=/etc/conclave/client-tls/ca.crt
{{- end }}
{{- if .Values.tls.clientCertOptional }}
{{- if .Values.tls.clientCertAuth }}{{ fail "set either tls.clientCertAuth or tls.clientCertOptional, not both" }}{{ end }}
{{- $_ := required "tls.clientCertOptional needs tls.clientSecret" .Values.tls.clientSecret }}
- --trusted-ca-file=/etc/conclave/client-tls/ca.crt
- --client-cert-optional
{{- end }}
{{- if .Values.tls.peerSecret }}
- --peer-cert-file=/etc/conclave/peer-tls/tls.crt
- --peer-key-file=/etc/conclave/peer-tls/tls.key
- --peer-trusted-ca-file=/etc/conclave/peer-tls/ca.crt
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{/* What the member and its restore container have in common. */}}
{{- define "conclave.container" -}}
{{- $repository := required "set image.repository to the image that you built from docker/Dockerfile" .Values.image.repository -}}
{{- /* A values file yields floats, which would print as 2.0260101e+07. */ -}}
{{- $tag := .Values.image.tag -}}
{{- if or (kindIs "float64" $tag) (kindIs "int64" $tag) }}{{ $tag = toString (int64 $tag) }}{{ end -}}
image: {{ printf "%s:%s" $repository ($tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- include "conclave.override" (list (include "conclave.containerSecurityDefaults" .) .Values.securityContext) | nindent 2 }}
resources: {{- toYaml .Values.resources | nindent 2 }}
env:
  - name: POD_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  - name: CONCLAVE_INITIAL_CLUSTER_STATE
    valueFrom:
      configMapKeyRef:
        name: {{ include "conclave.name" . }}
        key: clusterState
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
volumeMounts:
  - { name: data, mountPath: /var/lib/conclave }
  - { name: backups, mountPath: /var/backups/conclave }
  - { name: temporary, mountPath: /tmp }
  {{- if .Values.keyringSecret }}
  - { name: keyring, mountPath: /etc/conclave/keyring, readOnly: true }
  {{- end }}
  {{- if .Values.tls.clientSecret }}
  - { name: client-tls, mountPath: /etc/conclave/client-tls, readOnly: true }
  {{- end }}
  {{- if .Values.tls.peerSecret }}
  - { name: peer-tls, mountPath: /etc/conclave/peer-tls, readOnly: true }
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "conclave.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests:
    storage: {{ quote .size }}
{{- end }}
