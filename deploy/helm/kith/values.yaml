# See docs/install.md for setup instructions, and deploy/README.md for common tasks.

# The image from make release, in your registry.
image: kith:latest
# The credentials for that registry, such as [{name: registry}].
imagePullSecrets: []

# The address at which clients reach the ingress.
publicURL: https://chat.example.com

# The addresses of the ingress that terminates TLS. Keep the range narrow: any host in it can spoof client IPs.
trustedProxies: [10.0.0.0/8]

# An Ingress for the host of publicURL. Its controller must support WebSockets and large request bodies.
ingress:
  enabled: false
  # Default: the Kubernetes cluster's default class.
  className: ""
  annotations: {}
  # The secret with the host's certificate. Default: the controller's own certificate.
  tlsSecret: ""

nodes:
  # The number of nodes in each replica set: 3 tolerate one failure, and 5 tolerate two. Never lower it.
  voters: 3
  # Lets the first node create the cluster. Set it only for the first installation. Otherwise, that node
  # creates a second cluster if it loses its disk while the other nodes are down.
  founder: false
  # The nodes' kith.toml: tenants, tracing and so on. The chart's own settings override it.
  config: ""
  # The replica sets, each a StatefulSet. To split a set, add an entry with the ID of the new set and the ID of
  # the set that it comes from, such as {id: 32, from: 0}. Never remove an entry after its split.
  sets: [{id: 0}]
  # Copies the key "s3" of the nodes' secret to /run/kith/s3, for files.s3.secret_key_file. A split requires files in S3.
  s3Secret: false
  # More keys of the nodes' secret to copy to /run/kith. Use it for private key files, which Kith rejects in a mounted
  # secret because other users can read them there.
  secretFiles: []
  # Kith sizes its caches from the memory limit.
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
  # Allow space for two copies of the store, which a node needs when it resyncs from a peer.
  storage: 50Gi
  # Default: the Kubernetes cluster's default class.
  storageClass: ""
  # Where the pods may run, as in a pod's spec.
  nodeSelector: {}
  tolerations: []
  # More environment variables, as in a container's spec. For example:
  # [{name: KITH_TENANTS__ACME__SIGN_IN__MAIL__PASSWORD, valueFrom: {secretKeyRef: {name: smtp, key: password}}}]
  extraEnv: []
  # More volumes, and their mounts in Kith's container.
  extraVolumes: []
  extraVolumeMounts: []

# Where backups go. Without a bucket or a value for accept, kith doctor fails and the console warns.
backup:
  # The endpoint of an S3 service, such as https://s3.eu-central-1.amazonaws.com. With it, set bucket and accessKey,
  # and add the secret key to the nodes' secret as "backup".
  url: ""
  bucket: ""
  prefix: ""
  # Default: the region in an AWS endpoint, or else us-east-1.
  region: ""
  accessKey: ""
  # Without a bucket: data-disk keeps daily backups on the nodes' own volumes, and none keeps no backups.
  accept: ""

calls:
  # Runs a call relay on each node, at port 3478 of its machine.
  relay: true
  # Clients reach a relay at MACHINE.DOMAIN, where MACHINE is a name from `kubectl get nodes`.
  # Default: the machine's primary IP address.
  domain: ""

gateways:
  enabled: true
  # The gateways' kith.toml, for settings such as origins and tracing. The chart's own settings override it.
  config: ""
  # The limit for each gateway. Allow 64 KiB of memory per connection.
  maxConnections: 30000
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
  minReplicas: 2
  # A cluster accepts 128 gateways, including the extra pods of a rolling upgrade.
  maxReplicas: 10
  # The HorizontalPodAutoscaler's metrics. The targets leave room for the clients of a failed gateway.
  metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}
    - {type: Resource, resource: {name: memory, target: {type: Utilization, averageUtilization: 50}}}
  # Where the pods may run, as in a pod's spec.
  nodeSelector: {}
  tolerations: []
  # More environment variables, as in a container's spec. For example:
  # [{name: KITH_LOG__FORMAT, value: json}]
  extraEnv: []
  # More volumes, and their mounts in Kith's container.
  extraVolumes: []
  extraVolumeMounts: []

networkPolicy:
  enabled: true
  # The peers that can reach the client port, such as your ingress controller. Default: all.
  clients: []
  # The peers that can reach the internal port, such as Prometheus. Default: none. For example:
  # [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  monitoring: []
  # Extra egress rules for the gateways, such as for a trace collector. Default: only the nodes and DNS.
  gatewayEgress: []
