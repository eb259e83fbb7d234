{{- $name := .Release.Name -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }} }
data:
  kith.toml: {{ quote .Values.nodes.config }}
---
# Without gateways, point the ingress at this service, which routes only to ready nodes.
apiVersion: v1
kind: Service
metadata: {name: {{ $name }} }
spec:
  selector: { {{ template "kith.node" . }} }
  ports: [{name: clients, port: 8000, targetPort: clients}]
---
# A headless service for peer discovery. It includes unready pods, because nodes become ready only after they connect.
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{ template "kith.node" . }} }
  ports:
    - {name: nodes, port: 8004, targetPort: nodes}
    - {name: internal, port: 8002, targetPort: internal}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }} }
spec:
  maxUnavailable: 1
  selector: {matchLabels: { {{ template "kith.node" . }} }}
{{- range .Values.nodes.sets }}
{{- /* A new node tries its own set first. Before the split, it reaches the parent set instead. */}}
{{- $set := $name }}{{ $label := "" }}{{ $parentNodes := "" }}
{{- if .id }}
{{- $set = print $name "-set" .id }}{{ $label = print ", kith/set: set" .id }}
{{- $parent := $name }}{{ if .from }}{{ $parent = print $name "-set" .from }}{{ end }}
{{- $parentNodes = printf ",%[1]s-0.%[2]s-nodes:8004,%[1]s-1.%[2]s-nodes:8004,%[1]s-2.%[2]s-nodes:8004" $parent $name }}
{{- end }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $set }} }
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.nodes.voters }}
  # Start pods in parallel, because a node is not ready without a quorum. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: { {{ template "kith.node" . }}{{ $label }} }}
  template:
    metadata:
      labels: { {{ template "kith.node" . }}{{ $label }} }
      annotations: {checksum/config: "{{ sha256sum .Values.nodes.config }}"} # A change restarts the pods.
    spec:
      {{- template "kith.pod" . }}
      {{- template "kith.placement" .Values.nodes }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: { {{ template "kith.node" . }} }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: { {{ template "kith.node" . }}{{ $label }} }}
      initContainers:
        # Copy the secrets, because mounted secrets belong to root and Kith requires files that only its own user can read.
        - name: secrets
          {{- template "kith.container" . }}
          command: [install, --mode=0600, /secret/cluster, /secret/encryption, /secret/metrics, {{ if .Values.backup.url }}/secret/backup, {{ end }}{{ if .Values.nodes.s3Secret }}/secret/s3, {{ end }}{{ range .Values.nodes.secretFiles }}/secret/{{ . }}, {{ end }}/run/kith/]
          volumeMounts:
            - {name: secret, mountPath: /secret}
            - {name: private, mountPath: /run/kith}
      containers:
        - name: kith
          {{- template "kith.container" . }}
          args: [serve]
          env:
            {{- template "kith.env" . }}
            # Use a subdirectory, because Kubernetes makes the volume's root accessible to other users.
            - {name: KITH_DATA_DIR, value: /data/kith}
            - {name: KITH_PUBLIC_URL, value: "{{ .Values.publicURL }}"}
            # The key comes from the secret and stays in memory, so a volume or its snapshot is unreadable on its own.
            - {name: KITH_ENCRYPTION__HOLDERS__MAIN__FILE, value: /run/kith/encryption}
            - {name: KITH_CLUSTER__LISTEN, value: ":8004"}
            - {name: KITH_CLUSTER__ADVERTISE, value: "$(KITH_CLUSTER__NAME).{{ $name }}-nodes:8004"}
            - {name: KITH_CLUSTER__VOTERS, value: "{{ .Values.nodes.voters }}"}
            # Three addresses suffice for five voters too, because any majority includes one of them.
            - {name: KITH_CLUSTER__JOIN, value: "{{ $set }}-0.{{ $name }}-nodes:8004,{{ $set }}-1.{{ $name }}-nodes:8004,{{ $set }}-2.{{ $name }}-nodes:8004{{ $parentNodes }}"}
            - {name: KITH_CLUSTER__SECRET_FILE, value: /run/kith/cluster}
            {{- if .Values.nodes.founder }}
            - {name: KITH_CLUSTER__FOUNDER, value: "{{ $name }}-0"}
            {{- end }}
            {{- template "kith.backup" .Values.backup }}
            {{- if .Values.calls.relay }}
            - {name: KITH_CALLS__LISTEN, value: ":3478"}
            {{- if .Values.calls.domain }}
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: KITH_CALLS__PUBLIC_ADDRESS, value: "$(MACHINE).{{ .Values.calls.domain }}"}
            {{- else }}
            - {name: KITH_CALLS__PUBLIC_ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            {{- end }}
            {{- end }}
            {{- template "kith.containerItems" .Values.nodes.extraEnv }}
          ports:
            - {name: clients, containerPort: 8000}
            - {name: internal, containerPort: 8002}
            - {name: nodes, containerPort: 8004}
            {{- if .Values.calls.relay }}
            # The call relay uses host ports instead of a service, because all devices in a call must reach the same pod.
            - {name: turn-udp, containerPort: 3478, hostPort: 3478, protocol: UDP}
            - {name: turn-tcp, containerPort: 3478, hostPort: 3478, protocol: TCP}
            {{- end }}
          # Allow up to 6 hours for startup, because a node does not respond while it downloads the store.
          startupProbe: {httpGet: {path: /healthz, port: internal}, periodSeconds: 2, failureThreshold: 10800}
          {{- template "kith.health" }}
          resources: {{ toJson .Values.nodes.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/kith}
            - {name: private, mountPath: /run/kith}
            - {name: tmp, mountPath: /tmp}
            {{- template "kith.containerItems" .Values.nodes.extraVolumeMounts }}
      volumes:
        - {name: config, configMap: {name: {{ $name }} }}
        - {name: secret, secret: {secretName: {{ $name }} }}
        - {name: private, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
        {{- template "kith.podItems" .Values.nodes.extraVolumes }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.nodes.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.nodes.storage }} }}
{{- end }}
{{- end }}
