package certs

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"kith.example/storage/keyfile"
)

// A Config specifies the source of the server's certificates. The zero value disables TLS.
type Config struct {
	// Domains lists the server's domain names, such as "chat.example.com". Their certificates are obtained
	// and renewed automatically through ACME. Port 443 of each domain must reach listen.ws. By setting
	// this, you accept the terms of Let's Encrypt (letsencrypt.org/repository) or of the server in
	// ACMEDirectory. Default: none.
	Domains []string `toml:"domains"`
	// Cert is a PEM file with the server's certificate followed by its intermediate certificates, such as
	// certbot's fullchain.pem. Set it instead of Domains to use an existing certificate. The file is
	// reloaded when it changes. Default: none.
	Cert string `toml:"cert"`
	// Key is the PEM file with the certificate's private key: RSA, ECDSA or Ed25519.
	Key string `toml:"key"`
	// ACMEDirectory is the URL of an ACME server to use instead of Let's Encrypt, such as
	// "https://ca.example/directory". ACMERoots is a PEM file with the root certificates that verify that
	// server, if the system does not trust it.
	ACMEDirectory string `toml:"acme_directory"`
	ACMERoots     string `toml:"acme_roots"`
}

// Name returns a host name that clients can connect to: the first domain, or else the first non-wildcard
// name or IP address in the certificate. It returns "" if there is none.
func (c Config) Name() string {
	if len(c.Domains) > 0 {
		return c.Domains[0]
	}
	text, err := keyfile.Read(c.Cert)
	if err != nil {
		return ""
	}
	block, rest := pem.Decode(text)
	for block != nil && block.Type != "CERTIFICATE" { // The private key may come first.
		block, rest = pem.Decode(rest)
	}
	if block == nil {
		return ""
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return ""
	}
	for _, name := range cert.DNSNames {
		if !strings.HasPrefix(name, "*") {
			return name
		}
	}
	for _, ip := range cert.IPAddresses {
		return ip.String()
	}
	return ""
}

// maxDomains limits the number of domains. Each needs its own certificate, and Let's Encrypt issues only
// 50 per week for a registered domain.
const maxDomains = 20

// domainName matches the host names that certificates can be ordered for. It excludes wildcards, which
// require a DNS challenge.
var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z][a-z0-9-]{0,61}[a-z0-9]$`)

// Set reports whether TLS is configured.
func (c Config) Set() bool { return len(c.Domains) > 0 || c.Cert != "" || c.Key != "" }

// Validate returns all configuration errors, one per line. Each line starts with the name of the setting.
func (c Config) Validate() error {
	var errs []error
	refuse := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	switch {
	case len(c.Domains) > 0 && c.Cert+c.Key != "":
		refuse("tls.domains and tls.cert are both set; certificates come either from an ACME server or from files, so remove one of them")
	case c.Cert != "" && c.Key == "":
		refuse("tls.key is missing; set it to the private key file for tls.cert")
	case c.Key != "" && c.Cert == "":
		refuse("tls.cert is missing; set it to the certificate file for tls.key")
	}
	if len(c.Domains) > maxDomains {
		refuse("tls.domains has %d names; at most %d are allowed", len(c.Domains), maxDomains)
	}
	for i, domain := range c.Domains {
		if wrong := wrongDomain(domain); wrong != "" {
			refuse("tls.domains contains %q; %s", domain, wrong)
		}
		if slices.Contains(c.Domains[:i], domain) {
			refuse("tls.domains contains %q twice", domain)
		}
	}
	if c.ACMEDirectory+c.ACMERoots != "" && len(c.Domains) == 0 {
		refuse("tls.domains is empty; tls.acme_directory and tls.acme_roots have no effect without it")
	}
	if u, err := url.Parse(c.ACMEDirectory); c.ACMEDirectory != "" && (err != nil || u.Scheme != "https" || u.Host == "") {
		refuse("tls.acme_directory is %q; it must be a URL that starts with https://", c.ACMEDirectory)
	}
	return errors.Join(errs...)
}

// wrongDomain returns the reason why domain is invalid, or "" if it is valid.
func wrongDomain(domain string) string {
	switch {
	case net.ParseIP(strings.Trim(domain, "[]")) != nil:
		return "an IP address cannot get a certificate: use a domain name that points to it"
	case strings.HasPrefix(domain, "*."):
		return "a wildcard certificate must be loaded from a file (tls.cert): list each name here instead"
	case domain != strings.ToLower(domain) && domainName.MatchString(strings.ToLower(domain)):
		return "write it in lower case"
	case !domainName.MatchString(domain) || len(domain) > 253:
		return "use a host name without a scheme, port or path, such as chat.example.com"
	}
	return ""
}
