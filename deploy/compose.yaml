# Runs a public server with a certificate from Let's Encrypt. See "Use Docker" in docs/install.md.
name: kith
services:
  kith:
    image: localhost/kith:latest
    pull_policy: never
    command: [serve]
    environment:
      KITH_CONFIG: /etc/kith/kith.toml
    ports: ["443:443", "3478:3478/tcp", "3478:3478/udp"]
    volumes:
      - config:/etc/kith
      - data:/var/lib/kith
      # For backups on another disk, give its directory to user 10001, and answer /backups to kith init.
      #- /mnt/backups/kith:/backups
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    sysctls:
      net.ipv4.ip_unprivileged_port_start: 443
    ulimits:
      nofile: 65536
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8002/readyz"]
volumes:
  config: # includes the encryption key
  data:
