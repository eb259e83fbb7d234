{{- if .Values.gateways.enabled -}}
{{- $name := print .Release.Name "-gateway" -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }} }
data:
  kith.toml: {{ quote .Values.gateways.config }}
---
# Point the ingress at this service, which routes only to ready gateways.
apiVersion: v1
kind: Service
metadata: {name: {{ $name }} }
spec:
  selector: { {{ template "kith.gateway" . }} }
  ports: [{name: clients, port: 8000, targetPort: clients}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }} }
spec:
  maxUnavailable: 1
  # A gateway stores nothing, so an unready one must not block the maintenance of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: { {{ template "kith.gateway" . }} }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: {{ $name }} }
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $name }} }
  minReplicas: {{ .Values.gateways.minReplicas }}
  maxReplicas: {{ .Values.gateways.maxReplicas }}
  metrics: {{ toJson .Values.gateways.metrics }}
  # Scale down slowly, because all clients of a removed gateway reconnect.
  behavior:
    scaleDown: {stabilizationWindowSeconds: 900, policies: [{type: Pods, value: 1, periodSeconds: 300}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }} }
spec:
  # The autoscaler sets replicas. An upgrade starts each new gateway before it stops an old one.
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  minReadySeconds: 10
  selector: {matchLabels: { {{ template "kith.gateway" . }} }}
  template:
    metadata:
      labels: { {{ template "kith.gateway" . }} }
      annotations: {checksum/config: "{{ sha256sum .Values.gateways.config }}"} # A change restarts the pods.
    spec:
      {{- template "kith.pod" . }}
      {{- template "kith.placement" .Values.gateways }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: { {{ template "kith.gateway" . }} }}
      initContainers:
        # Copy the token, because mounted secrets belong to root and Kith requires files that only its own user can read.
        - name: secrets
          {{- template "kith.container" . }}
          command: [install, --mode=0600, /secret/metrics, /run/kith/]
          volumeMounts:
            - {name: secret, mountPath: /secret}
            - {name: private, mountPath: /run/kith}
      containers:
        - name: kith
          {{- template "kith.container" . }}
          args: [gateway]
          env:
            {{- template "kith.env" . }}
            - {name: KITH_MAX_CONNECTIONS, value: "{{ toJson .Values.gateways.maxConnections }}"}
            - {name: KITH_CLUSTER__JOIN, valueFrom: {secretKeyRef: {name: {{ $name }}, key: join}}}
            {{- template "kith.containerItems" .Values.gateways.extraEnv }}
          ports:
            - {name: clients, containerPort: 8000}
            - {name: internal, containerPort: 8002}
          {{- template "kith.health" }}
          resources: {{ toJson .Values.gateways.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/kith}
            - {name: private, mountPath: /run/kith}
            {{- template "kith.containerItems" .Values.gateways.extraVolumeMounts }}
      volumes:
        - {name: config, configMap: {name: {{ $name }} }}
        # Gateways face the internet, so they must never get the nodes' secret.
        - {name: secret, secret: {secretName: {{ $name }} }}
        - {name: private, emptyDir: {medium: Memory}}
        {{- template "kith.podItems" .Values.gateways.extraVolumes }}
{{- end }}
