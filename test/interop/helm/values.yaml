# Turns on each optional part of the chart.
nodes:
  founder: true
  storageClass: fast
  config: |
    [storage]
    min_free_bytes = 0
calls: {domain: calls.example.com}
gateways:
  maxConnections: 1000
  config: |
    origins = ["https://app.example.com"]
networkPolicy:
  clients: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}}]
  monitoring: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  gatewayEgress: [{ports: [{port: 4318}]}]
