# See docs/how-to/containers.md.

image:
  # No image is published. Load your build under this name, or push it and name your registry here.
  # The prefix keeps Kubernetes from pulling an unrelated image from a public registry.
  repository: localhost/gradmill
  tag: latest
  pullPolicy: IfNotPresent
  # For example, [{name: registry-login}].
  pullSecrets: []

credentials:
  # A Secret with the keys ca.crt, ca.key, node-token and admin-token. If empty, the chart generates one.
  existingSecret: ""

coordinator:
  policy: load-balancing
  # Further names of the web UI, such as that of a load balancer.
  hosts: []
  # Options of gradmill-coordinator, without dashes. They override the chart's. A flag takes true.
  options: {}
  env: []
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

nodes:
  # Ignored with autoscaling.
  replicas: 2
  # Concurrent tasks per pod. Each task uses one core, so raise `resources` along with it.
  slots: 1
  # Options of gradmill-node, like coordinator.options.
  options: {}
  env: []
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 4Gi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

# The volume of a single coordinator. It cannot be changed by an upgrade.
persistence:
  size: 20Gi
  # If empty, the cluster's default class.
  storageClass: ""

# Two coordinators on PostgreSQL and S3, instead of one on a volume.
highAvailability:
  enabled: false
  # postgresql://USER@HOST[:PORT]/NAME, without the password.
  database: ""
  # s3://BUCKET[/PREFIX]
  blobs: ""
  # A Secret of environment variables: PGPASSWORD, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_ENDPOINT_URL or
  # AWS_REGION.
  existingSecret: ""

autoscaling:
  enabled: false
  minNodes: 0
  maxNodes: 4
  scaleDownAfter: 5min

rbac:
  # With autoscaling, allows the coordinator to scale the Deployment of its nodes.
  create: true

service:
  type: ClusterIP
  annotations: {}

# The alert rules in files/alerts.yml, for the Prometheus Operator.
prometheusRule:
  enabled: false
  # The labels by which your Prometheus selects its rules.
  labels: {}

podSecurityContext:
  runAsNonRoot: true
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
