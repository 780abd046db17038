# A cluster of three members. Build the image first: sh deploy/image/build
#
#   export CLUSTER_SECRET=$(openssl rand -hex 32)     the same at each start
#   podman-compose -f deploy/compose.yaml up -d       or: docker compose -f deploy/compose.yaml up -d
#
# With Podman, enable podman-restart.service, so that the members start again after a reboot.
# The ports are open to this machine only, because authentication is off. This writes a backup to the volume node1-backups:
#
#   blockdb-cli --url http://127.0.0.1:8081 backup nightly

name: blockdb

x-member: &member
  image: ${BLOCKDB_IMAGE:-blockdb:0.4.0}
  # After a reboot too. Podman needs for that: systemctl enable podman-restart
  restart: always
  # The server takes half of it for the heap.
  mem_limit: 2g
  stop_grace_period: 2m

x-environment: &environment
  BLOCKDB_PEERS: node1:node1:8080,node2:node2:8080,node3:node3:8080
  CLUSTER_SECRET: ${CLUSTER_SECRET:?set CLUSTER_SECRET, such as with openssl rand -hex 32}

services:
  node1:
    <<: *member
    hostname: node1
    environment: { <<: *environment, BLOCKDB_CLUSTER_ID: node1 }
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node1:/var/lib/blockdb", "node1-backups:/var/backups/blockdb"]
  node2:
    <<: *member
    hostname: node2
    environment: { <<: *environment, BLOCKDB_CLUSTER_ID: node2 }
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node2:/var/lib/blockdb", "node2-backups:/var/backups/blockdb"]
  node3:
    <<: *member
    hostname: node3
    environment: { <<: *environment, BLOCKDB_CLUSTER_ID: node3 }
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["node3:/var/lib/blockdb", "node3-backups:/var/backups/blockdb"]

volumes:
  node1:
  node1-backups:
  node2:
  node2-backups:
  node3:
  node3-backups:
