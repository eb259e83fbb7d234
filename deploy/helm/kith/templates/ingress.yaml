{{- if .Values.ingress.enabled -}}
{{- $host := regexReplaceAll "^https?://|(:[0-9]+)?/?$" .Values.publicURL "" -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls: [{hosts: [{{ quote $host }}], secretName: {{ quote . }} }]
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ .Release.Name }}{{ if .Values.gateways.enabled }}-gateway{{ end }}, port: {name: clients}}}
{{- end }}
