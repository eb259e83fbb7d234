{{- define "kith.ingress" }}
    - {ports: [{port: 8000}], from: {{ toJson .Values.networkPolicy.clients }} }
    {{- with .Values.networkPolicy.monitoring }}
    - {ports: [{port: 8002}], from: {{ toJson . }} }
    {{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled -}}
# Egress is open, because nodes call push services, webhooks and S3.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ .Release.Name }} }
spec:
  podSelector: {matchLabels: { {{ template "kith.node" . }} }}
  policyTypes: [Ingress]
  ingress:
    {{- template "kith.ingress" . }}
    - {ports: [{port: 8004}], from: [{podSelector: {matchLabels: { {{ template "kith.labels" . }} }}}]}
    {{- if .Values.calls.relay }}
    - {ports: [{port: 3478, protocol: UDP}, {port: 3478, protocol: TCP}]}
    {{- end }}
{{- if .Values.gateways.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ .Release.Name }}-gateway}
spec:
  podSelector: {matchLabels: { {{ template "kith.gateway" . }} }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- template "kith.ingress" . }}
  egress:
    - {ports: [{port: 8004}], to: [{podSelector: {matchLabels: { {{ template "kith.node" . }} }}}]}
    - {ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]}
    {{- range .Values.networkPolicy.gatewayEgress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
