# A cluster on one host, with its state in PostgreSQL and S3. See docs/how-to/containers.md.
name: gradmill

x-gradmill: &gradmill
  image: ${GRADMILL_IMAGE:-gradmill}
  pull_policy: never  # The image is built locally and is in no registry.
  restart: unless-stopped
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-s3-credentials: &s3-credentials
  AWS_ACCESS_KEY_ID: gradmill
  AWS_SECRET_ACCESS_KEY: ${S3_SECRET:?set it in .env}

services:
  coordinator:
    <<: *gradmill
    command: [gradmill-coordinator, "9000", load-balancing]
    environment:
      <<: *s3-credentials
      AWS_ENDPOINT_URL: http://s3:8333
      PGPASSWORD: ${POSTGRES_PASSWORD:?set it in .env}
      GRADMILL_COORDINATOR_DATABASE: postgresql://gradmill@postgres/gradmill
      GRADMILL_COORDINATOR_BLOBS: s3://gradmill
      GRADMILL_COORDINATOR_HOST: 0.0.0.0
      GRADMILL_COORDINATOR_HTTP: 0.0.0.0:9080
      GRADMILL_COORDINATOR_ADVERTISE: coordinator
      GRADMILL_COORDINATOR_AUTO_TLS: "true"
      GRADMILL_COORDINATOR_ADMIN_TOKEN_FILE: /var/lib/gradmill/admin-token
    ports: ["127.0.0.1:9000:9000", "127.0.0.1:9080:9080"]
    networks: [default, storage]
    healthcheck:
      test: [CMD, test, -s, /var/lib/gradmill/admin-token]
      interval: 5s
      start_period: 1m
    depends_on:
      postgres: {condition: service_healthy}
      bucket: {condition: service_completed_successfully}

  node:
    <<: *gradmill
    command: [gradmill-node, "9001", "0"]
    environment:
      GRADMILL_NODE_HOST: 0.0.0.0
      GRADMILL_NODE_JOIN: coordinator:9000
      GRADMILL_NODE_TOKEN: ${NODE_TOKEN:-}
      GRADMILL_NODE_SLOTS: "1"
    scale: 2
    depends_on: [coordinator]

  postgres:
    image: docker.io/library/postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: gradmill
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it in .env}
    volumes: ["postgres:/var/lib/postgresql/data"]
    networks: [storage]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=gradmill]
      interval: 5s
      start_period: 1m

  s3:
    image: &seaweedfs docker.io/chrislusf/seaweedfs:4.18
    restart: unless-stopped
    command: [server, -s3, -dir=/data, -ip=s3, -ip.bind=0.0.0.0, -volume.max=0, -master.volumeSizeLimitMB=1024]
    environment: *s3-credentials
    volumes: ["s3:/data"]
    networks: [storage]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8333/status"]
      interval: 5s
      start_period: 1m

  bucket:
    image: *seaweedfs
    entrypoint: [sh, -c, "echo s3.bucket.create -name gradmill | weed shell -master=s3:9333"]
    networks: [storage]
    depends_on:
      s3: {condition: service_healthy}

networks:
  storage:
    internal: true  # Only the S3 port of SeaweedFS checks credentials.

volumes:
  postgres:
  s3:
