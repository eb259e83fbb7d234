# A three-node Kith cluster for Kubernetes 1.30 or newer. See README.md for setup instructions.
apiVersion: v1
kind: ConfigMap
metadata: {name: kith}
data:
  kith.toml: |
    # Use a subdirectory, because Kubernetes makes the volume's root accessible to other users.
    data_dir = "/data/kith"
    public_url = "https://chat.example.com"
    # The addresses of the ingress that terminates TLS. Keep the range narrow: any host in it can spoof client IPs.
    trusted_proxies = ["10.0.0.0/8"]

    [listen]
    ws = ":8000"
    internal = ":8002"

    [calls]
    listen = ":3478"

    [operator]
    metrics_token_file = "/run/kith/metrics"

    # The key comes from the secret and stays in memory, so a volume or its snapshot is unreadable on its own.
    [encryption.holders.main]
    file = "/run/kith/encryption"

    [cluster]
    listen = ":8004"
    join = ["kith-0.kith-nodes:8004", "kith-1.kith-nodes:8004", "kith-2.kith-nodes:8004"]
    secret_file = "/run/kith/cluster"
    # Remove this setting once all three nodes are ready. Otherwise, kith-0 creates a second cluster
    # if it loses its disk while the other nodes are down.
    founder = "kith-0"
---
# Point the ingress at this service, which routes only to ready nodes.
apiVersion: v1
kind: Service
metadata: {name: kith}
spec:
  selector: {app.kubernetes.io/name: kith}
  ports: [{name: clients, port: 8000, targetPort: clients}]
---
# A headless service for peer discovery. It includes unready pods, because nodes become ready only after they connect.
apiVersion: v1
kind: Service
metadata: {name: kith-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: kith}
  ports:
    - {name: nodes, port: 8004, targetPort: nodes}
    - {name: internal, port: 8002, targetPort: internal}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kith}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: kith}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kith}
spec:
  serviceName: kith-nodes
  replicas: 3
  # Start pods in parallel, because a node is not ready without a quorum. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: {app.kubernetes.io/name: kith}}
  template:
    metadata: {labels: {app.kubernetes.io/name: kith}}
    spec:
      # Service links would add environment variables such as KITH_PORT, which Kith rejects as unknown settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # The default policy makes the key files group-readable at every start, and Kith rejects such keys.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: kith}}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: kith}}
      initContainers:
        # Copy the secrets, because mounted secrets belong to root and Kith requires files that only its own user can read.
        - name: secrets
          image: &image kith:latest
          command: [install, --mode=0600, /secret/cluster, /secret/encryption, /secret/metrics, /run/kith/]
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secret, mountPath: /secret}
            - {name: private, mountPath: /run/kith}
      containers:
        - name: kith
          image: *image
          args: [serve]
          env:
            - {name: KITH_CONFIG, value: /etc/kith/kith.toml}
            - {name: KITH_CLUSTER__NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: KITH_CLUSTER__ADVERTISE, value: "$(KITH_CLUSTER__NAME).kith-nodes:8004"}
            # Clients connect to the call relay at this name, which must resolve to the machine's public IP address.
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: KITH_CALLS__PUBLIC_ADDRESS, value: "$(MACHINE).calls.example.com"}
          ports:
            - {name: clients, containerPort: 8000}
            - {name: internal, containerPort: 8002}
            - {name: nodes, containerPort: 8004}
            # The call relay uses host ports instead of a service, because all devices in a call must reach the same pod.
            - {name: turn-udp, containerPort: 3478, hostPort: 3478, protocol: UDP}
            - {name: turn-tcp, containerPort: 3478, hostPort: 3478, protocol: TCP}
          # Allow up to 6 hours for startup, because a node does not respond while it downloads the store.
          startupProbe: {httpGet: {path: /healthz, port: internal}, periodSeconds: 2, failureThreshold: 10800}
          livenessProbe: {httpGet: {path: /healthz, port: internal}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: internal}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2}
          # Give the ingress time to stop routing to this node before the node disconnects its clients.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          # Kith sizes its caches from the memory limit.
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
          securityContext: *confined
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/kith}
            - {name: private, mountPath: /run/kith}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, configMap: {name: kith}}
        - {name: secret, secret: {secretName: kith}}
        - {name: private, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        # Allow space for two copies of the store, which a node needs when it resyncs from a peer.
        resources: {requests: {storage: 50Gi}}
