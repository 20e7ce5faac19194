# Three members on one host: docker compose -f docker/compose.yaml up
# Their ports are open on this host only. To survive the loss of a host, run each member on its own machine, with TLS.
# They deny all clients until you open the link in /var/lib/conclave/first-administrator. See docs/operations/containers.md.
name: conclave

x-container: &container
  image: conclave
  # Only conclave-1 builds the image, because parallel builds of one tag conflict. It is in no registry.
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-member: &member
  <<: *container
  # A member that was removed from the cluster exits with 0 and must stay down.
  restart: on-failure
  # A member needs up to 30 s to transfer leadership and flush.
  stop_grace_period: 40s
  environment:
    # Only a member with an empty volume reads this. Set it to `existing` to join the others.
    CONCLAVE_INITIAL_CLUSTER_STATE: ${CLUSTER_STATE:-new}
    CONCLAVE_AUTO_COMPACTION_RETENTION: 1h
    CONCLAVE_BACKUP_DIR: /var/backups/conclave
    CONCLAVE_BACKUP_INTERVAL: 1h
    CONCLAVE_BACKUP_KEEP: '24'

# Restores the file RESTORE_FILE of the backups volume into empty data volumes. See docs/operations/backup.md.
x-restore: &restore
  <<: *container
  profiles: [restore]
  network_mode: none
  healthcheck:
    disable: true
  entrypoint: [node, bin/conclave, snapshot, restore, '/var/backups/conclave/${RESTORE_FILE:-}', --once]

# Each member also advertises its published port, for connection URLs that are created on the host.
services:
  conclave-1:
    <<: *member
    build:
      context: ..
      dockerfile: docker/Dockerfile
    hostname: conclave-1
    command:
      - --name=conclave-1
      - --data-dir=/var/lib/conclave
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://conclave-1:2379,http://localhost:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://conclave-1:2380
      - &cluster --initial-cluster=conclave-1=http://conclave-1:2380,conclave-2=http://conclave-2:2380,conclave-3=http://conclave-3:2380
      - &token --initial-cluster-token=conclave-compose
    ports: ['127.0.0.1:2379:2379']
    volumes: ['data-1:/var/lib/conclave', 'backups:/var/backups/conclave']

  conclave-2:
    <<: *member
    hostname: conclave-2
    command:
      - --name=conclave-2
      - --data-dir=/var/lib/conclave
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://conclave-2:2379,http://localhost:22379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://conclave-2:2380
      - *cluster
      - *token
    ports: ['127.0.0.1:22379:2379']
    volumes: ['data-2:/var/lib/conclave', 'backups:/var/backups/conclave']

  conclave-3:
    <<: *member
    hostname: conclave-3
    command:
      - --name=conclave-3
      - --data-dir=/var/lib/conclave
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://conclave-3:2379,http://localhost:32379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://conclave-3:2380
      - *cluster
      - *token
    ports: ['127.0.0.1:32379:2379']
    volumes: ['data-3:/var/lib/conclave', 'backups:/var/backups/conclave']

  restore-1:
    <<: *restore
    command:
      - --name=conclave-1
      - --data-dir=/var/lib/conclave
      - --initial-advertise-peer-urls=http://conclave-1:2380
      - *cluster
      - *token
    volumes: ['data-1:/var/lib/conclave', 'backups:/var/backups/conclave']

  restore-2:
    <<: *restore
    command:
      - --name=conclave-2
      - --data-dir=/var/lib/conclave
      - --initial-advertise-peer-urls=http://conclave-2:2380
      - *cluster
      - *token
    volumes: ['data-2:/var/lib/conclave', 'backups:/var/backups/conclave']

  restore-3:
    <<: *restore
    command:
      - --name=conclave-3
      - --data-dir=/var/lib/conclave
      - --initial-advertise-peer-urls=http://conclave-3:2380
      - *cluster
      - *token
    volumes: ['data-3:/var/lib/conclave', 'backups:/var/backups/conclave']

volumes:
  data-1:
  data-2:
  data-3:
  backups:
