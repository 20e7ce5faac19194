image:
  # If this is empty, build docker/Dockerfile and push it to your own registry.
  repository: ''
  # The default is the chart's appVersion. Quote a tag such as '1.0' or '007', which YAML would change.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of members. Changing it later does not change the membership: add or remove the member first.
replicas: 3
# Set this to `existing` after the first start, so that members with lost disks cannot form an empty cluster.
# Changing it restarts no pod.
clusterState: new
clusterDomain: cluster.local

# History to retain for watches and reads of old revisions. Release history is not affected.
retention: 1h
# Deny anonymous access from the first start. The log explains how to create the first administrator.
# With false, every client has full access until you enable authentication.
requireAuth: true
# Additional server flags, such as --quota-backend-bytes=4294967296.
extraArgs: []
# Additional environment variables, in the format of a container's `env`.
extraEnv: []
# Sidecars and volumes, in the format of a pod's `containers` and `volumes`.
extraContainers: []
extraVolumes: []
# Additional mounts for the member and its restore container.
extraVolumeMounts: []

# Each field replaces its default in templates/_security.tpl, and null removes it.
# By default, members run as UID and GID 1000, with a read-only root file system and no capabilities.
podSecurityContext: {}
securityContext: {}

# Allow the upgrade to this Helm revision although members are not ready. The guard's error prints the number.
skipUpgradeGuardForRevision: 0

data:
  size: 8Gi
  # Empty selects the cluster's default class.
  storageClass: ''

# Each member writes backups to a second volume, which needs room for keep + 1 copies of the store.
backup:
  interval: 1h
  keep: 24
  # Empty keeps the size of an existing release. A new release gets 60Gi, which fits the default quota of 2 GiB.
  # `helm template` cannot look up the existing size, so set it there.
  size: ''
  storageClass: ''

restore:
  # A snapshot on the backup volume, relative to its root. Every member needs the same file.
  # A member restores it only into an empty data directory, and only once.
  file: ''
  # Additional flags for `conclave snapshot restore`, such as --exact.
  extraArgs: []

# Run idle pods instead of members, so that you can copy files to and from their volumes.
maintenance: false

# Secrets with tls.crt, tls.key and ca.crt. The certificates must be valid for *.NAME-members.NAMESPACE.svc.CLUSTER_DOMAIN.
tls:
  clientSecret: ''
  # Require clients to present a certificate that is signed by the client secret's ca.crt.
  clientCertAuth: false
  # Instead, verify a client certificate only if one is sent, so that browsers need none.
  clientCertOptional: false
  # Members present this certificate to each other, as both server and client.
  peerSecret: ''

# A Secret whose entry master.keys has the master keys for configuration secrets. Backups do not contain it: keep a copy elsewhere.
keyringSecret: ''

# Restrict the peer port to the members. This needs a network plugin that enforces policies.
networkPolicy: true
# Create a PodMonitor for the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}

# Schedule each member on a different node. Disable this only on a test cluster with fewer nodes than members.
spreadAcrossNodes: true
# A CPU limit would delay heartbeats and cause elections.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
nodeSelector: {}
tolerations: []
# In the format of a pod's `affinity`. The rule of spreadAcrossNodes is added to it.
affinity: {}
priorityClassName: ''
# An existing service account. Its API token is not mounted.
serviceAccountName: ''
podLabels: {}
podAnnotations: {}
# Annotations of the Service that clients use.
serviceAnnotations: {}
