package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
)

// reserved4 lists the IPv4 networks that are not on the public internet: the registry of
// special-purpose addresses (RFC 6890 and its updates), multicast and reserved
// addresses.
var reserved4 = prefixes(
	"0.0.0.0/8",       // this network; Linux treats 0.0.0.0 as loopback
	"10.0.0.0/8",      // private
	"100.64.0.0/10",   // carrier-grade NAT
	"127.0.0.0/8",     // loopback
	"169.254.0.0/16",  // link-local; includes cloud metadata services, which expose secrets
	"172.16.0.0/12",   // private
	"192.0.0.0/24",    // protocol assignments
	"192.0.2.0/24",    // documentation
	"192.88.99.0/24",  // 6to4 relays
	"192.168.0.0/16",  // private
	"198.18.0.0/15",   // benchmarks
	"198.51.100.0/24", // documentation
	"203.0.113.0/24",  // documentation
	"224.0.0.0/4",     // multicast
	"240.0.0.0/4",     // reserved and broadcast
)

// global is the IPv6 global unicast range. Addresses outside it are rejected: loopback, unique local,
// link-local and multicast addresses, and the ranges that embed IPv4 addresses, namely mapped
// (::ffff:0:0/96), compatible (::/96) and NAT64 (64:ff9b::/96 and 64:ff9b:1::/48).
var global = netip.MustParsePrefix("2000::/3")

// reserved6 lists the networks inside global that are not on the public internet.
var reserved6 = prefixes(
	"2001::/23",     // protocol assignments; includes Teredo, which embeds an IPv4 address
	"2001:db8::/32", // documentation
	"2002::/16",     // 6to4, which embeds an IPv4 address
	"3fff::/20",     // documentation
)

func prefixes(all ...string) []netip.Prefix {
	var list []netip.Prefix
	for _, p := range all {
		list = append(list, netip.MustParsePrefix(p))
	}
	return list
}

// isPublic reports whether an address is on the public internet.
func isPublic(a netip.Addr) bool {
	in := func(p netip.Prefix) bool { return p.Contains(a) }
	if a.Is4() {
		return !slices.ContainsFunc(reserved4, in)
	}
	return a.Zone() == "" && global.Contains(a) && !slices.ContainsFunc(reserved6, in)
}

// CheckHost resolves a host name or IP address, and returns an error unless all its addresses are public. It
// gives early feedback on a URL. Transports check again when they dial, because DNS records can change.
func CheckHost(ctx context.Context, host string) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil || slices.ContainsFunc(addresses, func(a netip.Addr) bool { return !isPublic(a.Unmap()) }) {
		return errors.New("the host does not resolve to a public IP address") // One error, so that internal names stay secret.
	}
	return nil
}

// A notPublicError reports that a host name resolved to a non-public IP address.
type notPublicError struct{ address netip.Addr }

func (e *notPublicError) Error() string {
	return fmt.Sprintf("the address %s is not public", e.address)
}

// onlyPublic is a net.Dialer Control function that rejects non-public addresses. It runs after name
// resolution, so DNS rebinding cannot bypass it.
func onlyPublic(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("parse the address to dial: %w", err)
	}
	if !isPublic(to.Addr()) {
		return &notPublicError{to.Addr()}
	}
	return nil
}
