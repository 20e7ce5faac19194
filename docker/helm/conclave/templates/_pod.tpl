{{/* The rule of spreadAcrossNodes is added to the operator's, so that these cannot put two members on one node. */}}
{{- define "conclave.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- if .Values.spreadAcrossNodes -}}
{{- $key := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "conclave.selector" . | fromYaml)) -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $key (append (get $anti $key | default list) $rule)) -}}
{{- end -}}
{{- toYaml $affinity -}}
{{- end }}

{{- define "conclave.pod" -}}
metadata:
  labels: {{- include "conclave.selector" . | nindent 4 }}
    {{- range $key, $value := .Values.podLabels }}
    {{- if hasKey (include "conclave.selector" $ | fromYaml) $key }}{{ fail (printf "podLabels cannot set %s, which selects the members" $key) }}{{ end }}
    {{ quote $key }}: {{ quote $value }}
    {{- end }}
  annotations: {{- toYaml .Values.podAnnotations | nindent 4 }}
spec:
  # Members need none of the variables that Kubernetes sets for each Service.
  enableServiceLinks: false
  automountServiceAccountToken: false
  {{- with .Values.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  # A member needs up to 30 s to transfer leadership and flush. An idle pod ignores SIGTERM.
  terminationGracePeriodSeconds: {{ ternary 1 40 .Values.maintenance }}
  securityContext: {{- include "conclave.override" (list (include "conclave.podSecurityDefaults" .) .Values.podSecurityContext) | nindent 4 }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  nodeSelector: {{- toYaml .Values.nodeSelector | nindent 4 }}
  tolerations: {{- toYaml .Values.tolerations | nindent 4 }}
  {{- if or .Values.affinity .Values.spreadAcrossNodes }}
  affinity: {{- include "conclave.affinity" . | nindent 4 }}
  {{- end }}
  {{- if .Values.spreadAcrossNodes }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "conclave.selector" . | nindent 10 }}
  {{- end }}
  {{- if and .Values.restore.file (not .Values.maintenance) }}
  initContainers:
    - name: restore
      {{- include "conclave.container" . | nindent 6 }}
      command: [conclave, snapshot, restore]
      args:
        - {{ printf "/var/backups/conclave/%s" .Values.restore.file | quote }}
        - --once
        {{- include "conclave.identityArgs" . | nindent 8 }}
        {{- range .Values.restore.extraArgs }}
        - {{ quote . }}
        {{- end }}
  {{- end }}
  containers:
    - name: conclave
      {{- include "conclave.container" . | nindent 6 }}
      {{- if .Values.maintenance }}
      command: [sleep, infinity]
      {{- else }}
      command: [conclave, server]
      args: {{- include "conclave.serverArgs" . | nindent 8 }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # Probes use the metrics port, which needs no client certificate.
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 300
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 3
      {{- end }}
    {{- with .Values.extraContainers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  volumes:
    # `conclave snapshot status` unpacks a snapshot here.
    - name: temporary
      emptyDir: {}
    {{- range $name, $secret := dict "client-tls" .Values.tls.clientSecret "peer-tls" .Values.tls.peerSecret "keyring" .Values.keyringSecret }}
    {{- if $secret }}
    - name: {{ $name }}
      secret:
        secretName: {{ quote $secret }}
        defaultMode: 288 # 0440
    {{- end }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
