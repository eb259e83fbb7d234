{{/* A node's environment variables for the backup section of the values. */}}
{{ define "kith.backup" }}
            {{- if .url }}
            - {name: KITH_BACKUP__S3__URL, value: {{ quote .url }} }
            - {name: KITH_BACKUP__S3__BUCKET, value: {{ quote .bucket }} }
            - {name: KITH_BACKUP__S3__PREFIX, value: {{ quote .prefix }} }
            - {name: KITH_BACKUP__S3__REGION, value: {{ quote .region }} }
            - {name: KITH_BACKUP__S3__ACCESS_KEY, value: {{ quote .accessKey }} }
            - {name: KITH_BACKUP__S3__SECRET_KEY_FILE, value: /run/kith/backup}
            {{- else if .accept }}
            - {name: KITH_BACKUP__ACCEPT, value: {{ quote .accept }} }
            {{- if eq .accept "data-disk" }}
            - {name: KITH_BACKUP__SCHEDULE, value: "@daily"}
            {{- end }}
            {{- end }}
{{- end }}
