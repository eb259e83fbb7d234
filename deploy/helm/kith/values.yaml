# See deploy/README.md for setup instructions.

# The image from make release, in your registry.
image: kith:latest

# The address at which clients reach the ingress.
publicURL: https://chat.example.com

# The addresses of the ingress that terminates TLS. Keep the range narrow: any host in it can spoof client IPs.
trustedProxies: [10.0.0.0/8]

nodes:
  # Lets the first node create the cluster. Set it only for the first installation. Otherwise, that node
  # creates a second cluster if it loses its disk while the other nodes are down.
  founder: false
  # The nodes' kith.toml: tenants, backups, tracing and so on. The chart's own settings override it.
  config: ""
  # The replica sets, each with three nodes. To split a set, add an entry with the ID of the new set and the ID of
  # the set that it comes from, such as {id: 32, from: 0}. Never remove an entry after its split.
  sets: [{id: 0}]
  # Copies the key "s3" of the nodes' secret to /run/kith/s3, for files.s3.secret_key_file. A split requires files in S3.
  s3Secret: false
  # Kith sizes its caches from the memory limit.
  resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
  # Allow space for two copies of the store, which a node needs when it resyncs from a peer.
  storage: 50Gi
  # Default: the Kubernetes cluster's default class.
  storageClass: ""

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

networkPolicy:
  enabled: true
  # The peers that can reach the client port, such as your ingress controller. Default: all.
  clients: []
  # The peers that can reach the internal port, such as Prometheus. Default: none. For example:
  # [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  monitoring: []
  # Extra egress rules for the gateways, such as for a trace collector. Default: only the nodes and DNS.
  gatewayEgress: []
