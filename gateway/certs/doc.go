// Package certs provides a server's TLS certificates and keeps them up to date. Certificates come either
// from files that another program renews, or from an ACME server such as Let's Encrypt, which validates
// each domain by connecting to port 443.
//
// A [Source] keeps the same *tls.Config for its lifetime, so replacing a certificate affects neither
// listeners nor session tickets. If a new certificate is invalid, the error is logged and the old
// certificate stays in use. Certificates are ordered in the background, never during a client's handshake.
//
// github.com/caddyserver/certmagic orders, stores and renews ACME certificates (RFC 8555), using the
// TLS-ALPN-01 challenge (RFC 8737). That challenge needs no second port. certmagic accepts no HTTP client, so its
// requests bypass package outbound, which is safe because only the operator chooses the ACME server. Renewals follow
// the system clock. certmagic does not watch files, so this package reloads those itself.
package certs
