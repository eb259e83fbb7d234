package config

import (
	"cmp"
	"net"

	"kith.example/gateway/ratelimit"
)

const domainsWarning = "tls.domains does not work in a cluster, because Let's Encrypt's challenge can reach the wrong node; " +
	"handle TLS at the load balancer, or set tls.cert and tls.key (see /docs/cluster#change-from-automatic-certificates)"

// ClusterWarnings describes the settings that suit only a single server, in the form of Warnings. clusterAddress is
// where the other nodes reach this one.
func (c Config) ClusterWarnings(clusterAddress string) (warnings []string) {
	if len(c.TLS.Domains) > 0 {
		warnings = append(warnings, domainsWarning)
	}
	if isLoopbackAddress(c.Listen.Internal) && !isLoopbackAddress(clusterAddress) {
		warnings = append(warnings, "listen.internal is on loopback, so a load balancer cannot check /readyz; set it to this machine's private address")
	}
	return warnings
}

// LacksRelayAddress reports whether clients would look for the call relay at the public URL, which in a cluster
// leads to the load balancer.
func (c Config) LacksRelayAddress() bool {
	return !c.Calls.IsExternal() && c.Calls.PublicAddress == "" && isWildcard(cmp.Or(c.Calls.Listen, c.DefaultRelayListen()))
}

func isLoopbackAddress(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && ratelimit.IsLoopback(host)
}
