# A cluster of three members, with TLS, authentication and a backup. Build the image first: sh deploy/image/build
#
#   blockdb-cli init cluster --peers node1:node1:8080,node2:node2:8080,node3:node3:8080 --backup-url s3://books/db
#   sudo chown -R 999:999 cluster/node?               with Podman as a plain user: podman unshare chown ...
#   export CLUSTER_FOLDER=$PWD/cluster                and the variables of AWS, at each start
#   podman-compose -f deploy/compose.yaml up -d       or: docker compose -f deploy/compose.yaml up -d
#
# Then follow the other steps that init has printed, with the URL below. Each member keeps its data in its folder.
# For a trial, leave out --backup-url. If it names a directory, mount that into all members under the same path.
# The ports are open to this machine only. To open them to others, also give init this machine's name with --host.
# This writes a backup copy to the volume node1-backups:
#
#   blockdb-cli --url https://localhost:8081 backup nightly

name: blockdb

x-member: &member
  image: ${BLOCKDB_IMAGE:-blockdb:0.7.0}
  # After a reboot too. Podman needs for that: systemctl enable podman-restart
  restart: always
  # The server takes half of it for the heap.
  mem_limit: 2g
  stop_grace_period: 2m
  # The server starts in the folder of init. Without --data-dir, the image would take that folder for the data directory.
  command: [--config, blockdb.toml, --data-dir, data]
  environment: [AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL]

services:
  node1:
    <<: *member
    hostname: node1
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["${CLUSTER_FOLDER:?name the folder of init}/node1:/var/lib/blockdb", "node1-backups:/var/backups/blockdb"]
  node2:
    <<: *member
    hostname: node2
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["${CLUSTER_FOLDER:?name the folder of init}/node2:/var/lib/blockdb", "node2-backups:/var/backups/blockdb"]
  node3:
    <<: *member
    hostname: node3
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["${CLUSTER_FOLDER:?name the folder of init}/node3:/var/lib/blockdb", "node3-backups:/var/backups/blockdb"]

volumes:
  node1-backups:
  node2-backups:
  node3-backups:
