{{/* The labels of a node's or a gateway's pod, for use inside braces. */}}
{{ define "kith.labels" }}app.kubernetes.io/name: kith, app.kubernetes.io/instance: {{ quote .Release.Name }}{{ end }}
{{ define "kith.node" }}{{ template "kith.labels" . }}, app.kubernetes.io/component: node{{ end }}
{{ define "kith.gateway" }}{{ template "kith.labels" . }}, app.kubernetes.io/component: gateway{{ end }}

{{/* The pod settings that nodes and gateways share. */}}
{{ define "kith.pod" }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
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
{{- end }}

{{/* Where a pod may run, given the values of nodes or gateways. */}}
{{ define "kith.placement" }}
      {{- with .nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
{{- end }}

{{/* More items for a list of a pod, and for a list of a container. */}}
{{ define "kith.podItems" }}
        {{- range . }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{ define "kith.containerItems" }}
            {{- range . }}
            - {{ toJson . }}
            {{- end }}
{{- end }}

{{/* The settings of every container. */}}
{{ define "kith.container" }}
          image: {{ quote .Values.image }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* The environment variables that nodes and gateways share. */}}
{{ define "kith.env" }}
            - {name: KITH_CONFIG, value: /etc/kith/kith.toml}
            - {name: KITH_LISTEN__WS, value: ":8000"}
            - {name: KITH_LISTEN__INTERNAL, value: ":8002"}
            - {name: KITH_TRUSTED_PROXIES, value: "{{ join "," .Values.trustedProxies }}"}
            - {name: KITH_OPERATOR__METRICS_TOKEN_FILE, value: /run/kith/metrics}
            - {name: KITH_CLUSTER__NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
{{- end }}

{{/* The health checks that nodes and gateways share. */}}
{{ define "kith.health" }}
          livenessProbe: {httpGet: {path: /healthz, port: internal}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: internal}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2}
          # Give the ingress time to stop routing to this pod before the pod disconnects its clients.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
{{- end }}
