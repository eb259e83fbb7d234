# Turns on the parts of the chart that local processes cannot stand in for. internal/tools/deploy also uses it.
imagePullSecrets: [{name: registry}]
publicURL: https://chat.example.com:8443/
ingress: {enabled: true, className: haproxy, annotations: {example.com/timeout: 1h}, tlsSecret: certificate}
nodes:
  voters: 5
  secretFiles: [token.key]
  nodeSelector: {pool: nodes}
  tolerations: [{key: nodes, operator: Exists}]
  extraEnv: [{name: KITH_LINK_SECRET, valueFrom: {secretKeyRef: {name: links, key: secret}}}]
  extraVolumes: [{name: terms, configMap: {name: terms}}]
  extraVolumeMounts: [{name: terms, mountPath: /terms}]
gateways:
  nodeSelector: {pool: gateways}
  tolerations: [{key: gateways, operator: Exists}]
  extraEnv: [{name: KITH_LOG__FORMAT, value: json}]
  extraVolumes: [{name: roots, configMap: {name: roots}}]
  extraVolumeMounts: [{name: roots, mountPath: /roots}]
