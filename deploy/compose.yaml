# The cluster of docs/guides/containers.md, which also says what is not tested.
# Three nodes on one machine survive the end of a process, but not that of the machine.
x-node: &node # The service `secret` builds this image.
  image: conclave
  pull_policy: never
  # Also when the machine or Docker itself starts again.
  restart: unless-stopped
  stop_grace_period: 15s
  # By default, logs grow until they fill the volumes' disk. Podman has no `local` driver.
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: '5' }
  environment: ['CONCLAVE_SIGN_UP=${CONCLAVE_SIGN_UP:-}']
  # A node reserves 1,024 open files, and accepts one client for each of the rest. A container does not
  # start if this exceeds what the host permits.
  ulimits:
    nofile: 20000
  depends_on:
    secret:
      condition: service_completed_successfully

services:
  # Creates the cluster's secret at the first start.
  secret:
    build:
      context: ..
      dockerfile: deploy/Containerfile
    image: conclave
    pull_policy: never
    entrypoint: [sh, -c, 'test -e /etc/conclave/secret/cluster.secret.json || conclave secret new']
    volumes: ['./cluster.config.json:/etc/conclave/cluster.config.json:ro', 'secret:/etc/conclave/secret']
  n1:
    <<: *node
    hostname: n1
    command: [node, n1]
    ports: ['127.0.0.1:6666:6666', '127.0.0.1:8001:8001']
    volumes:
      - ./cluster.config.json:/etc/conclave/cluster.config.json:ro
      - secret:/etc/conclave/secret
      - ${CONCLAVE_BACKUPS:-backups}:/var/backups/conclave
      - n1:/var/lib/conclave
  n2:
    <<: *node
    hostname: n2
    command: [node, n2]
    ports: ['127.0.0.1:6667:6666', '127.0.0.1:8002:8001']
    volumes:
      - ./cluster.config.json:/etc/conclave/cluster.config.json:ro
      - secret:/etc/conclave/secret
      - ${CONCLAVE_BACKUPS:-backups}:/var/backups/conclave
      - n2:/var/lib/conclave
  n3:
    <<: *node
    hostname: n3
    command: [node, n3]
    ports: ['127.0.0.1:6668:6666', '127.0.0.1:8003:8001']
    volumes:
      - ./cluster.config.json:/etc/conclave/cluster.config.json:ro
      - secret:/etc/conclave/secret
      - ${CONCLAVE_BACKUPS:-backups}:/var/backups/conclave
      - n3:/var/lib/conclave
  # Saves a backup every day, if COMPOSE_PROFILES has `backup`. The first minute lets the nodes start.
  backup:
    <<: *node
    profiles: [backup]
    init: true
    healthcheck: { disable: true }
    entrypoint:
      - sh
      - -c
      - |
        sleep 1m
        while true; do
          if conclave backup --nightly /var/backups/conclave ${BACKUP_OPTIONS:-}; then sleep 24h; else sleep 1h; fi
        done
    volumes:
      - ./cluster.config.json:/etc/conclave/cluster.config.json:ro
      - secret:/etc/conclave/secret
      - ${CONCLAVE_BACKUPS:-backups}:/var/backups/conclave
      # It leaves its result here, and n1 shows that to `doctor`.
      - n1:/var/lib/conclave

volumes:
  secret:
  backups:
  n1:
  n2:
  n3:
