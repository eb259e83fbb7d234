# The Debian package. `make package` sets the variables. See https://nfpm.goreleaser.com.
name: kith
arch: ${ARCH}
version: ${VERSION}
section: net
maintainer: Kith maintainers
license: Apache-2.0
description: |
  self-hosted server for chat and community apps
  Kith is a single binary with a built-in database and a web client.
  This package also includes its load generator.
depends:
  - libc6 (>= ${GLIBC_VERSION})
  - adduser
  - ca-certificates
contents:
  - {src: "${FILES}/kith", dst: /usr/bin/kith, expand: true}
  - {src: "${FILES}/kith-load", dst: /usr/bin/kith-load, expand: true}
  - {src: "${FILES}/deploy/kith.service", dst: /lib/systemd/system/kith.service, expand: true}
  - {src: "${FILES}/deploy/nginx.conf", dst: /usr/share/kith/deploy/nginx.conf, expand: true}
  - {src: "${FILES}/deploy/haproxy.cfg", dst: /usr/share/kith/deploy/haproxy.cfg, expand: true}
  - {src: "${FILES}/deploy/alerts.yml", dst: /usr/share/kith/deploy/alerts.yml, expand: true}
  - {src: "${FILES}/deploy/grafana.json", dst: /usr/share/kith/deploy/grafana.json, expand: true}
  - {src: "${FILES}/LICENSE", dst: /usr/share/doc/kith/copyright, expand: true}
  - {src: "${FILES}/THIRD_PARTY_LICENSES.txt", dst: /usr/share/doc/kith/THIRD_PARTY_LICENSES.txt, expand: true}
scripts:
  postinstall: deploy/deb/postinst
  preremove: deploy/deb/prerm
