# Turns on each optional part of the chart.
nodes:
  founder: true
  storageClass: fast
  s3Secret: true
  config: |
    files.s3 = {url = "http://127.0.0.1:1", bucket = "unused", access_key = "unused", secret_key_file = "/run/kith/s3"}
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
