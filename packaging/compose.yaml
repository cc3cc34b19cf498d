# A cluster of three nodes on one machine, for a trial. The Dockerfile beside this file says how to build the image.
#   docker compose -f packaging/compose.yaml up -d
#   docker compose -f packaging/compose.yaml run --rm shell
name: flotilla

x-node: &node
  image: ${FLOTILLA_IMAGE:-flotilla}
  restart: unless-stopped
  stop_grace_period: 1m
  depends_on:
    certs:
      condition: service_completed_successfully

services:
  # Creates the certificates on the first start. Each node sees its own directory only, and none sees the key of the authority.
  certs:
    image: ${FLOTILLA_IMAGE:-flotilla}
    user: root
    network_mode: none
    healthcheck:
      disable: true
    entrypoint: [bash, -c, "flotilla certs /certs node1 node2 node3 && chown -R 10001:10001 /certs/node? /certs/client-SA"]
    volumes:
      - authority:/certs
      - certs1:/certs/node1
      - certs2:/certs/node2
      - certs3:/certs/node3
      - certs-client:/certs/client-SA

  node1:
    <<: *node
    command: server --data /data --listen 0.0.0.0:7411 --advertise node1:7411 --peers node1:7411,node2:7411,node3:7411 --certs /certs
    volumes: [data1:/data, certs1:/certs:ro]

  node2:
    <<: *node
    command: server --data /data --listen 0.0.0.0:7411 --advertise node2:7411 --peers node1:7411,node2:7411,node3:7411 --certs /certs
    volumes: [data2:/data, certs2:/certs:ro]

  node3:
    <<: *node
    command: server --data /data --listen 0.0.0.0:7411 --advertise node3:7411 --peers node1:7411,node2:7411,node3:7411 --certs /certs
    volumes: [data3:/data, certs3:/certs:ro]

  shell:
    image: ${FLOTILLA_IMAGE:-flotilla}
    profiles: [shell]
    healthcheck:
      disable: true
    command: shell jdbc:flotilla://node1:7411,node2:7411,node3:7411/main --certs /certs
    volumes: [certs-client:/certs:ro]

volumes:
  authority:
  certs1:
  certs2:
  certs3:
  certs-client:
  data1:
  data2:
  data3:
