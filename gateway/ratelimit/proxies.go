package ratelimit

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
)

// Proxies are the networks of the trusted proxies. The server accepts the client address
// that a trusted proxy reports for a connection. The zero value trusts no proxy.
type Proxies []netip.Prefix

// ParseProxies parses a list of IP addresses and CIDR networks. The error contains one line per invalid
// entry.
func ParseProxies(list []string) (Proxies, error) {
	var p Proxies
	var errs []error
	for _, text := range list {
		network, err := parseNetwork(text)
		p = append(p, network)
		errs = append(errs, err)
	}
	return p, errors.Join(errs...)
}

func parseNetwork(text string) (netip.Prefix, error) {
	if address, err := netip.ParseAddr(text); err == nil && address.Zone() == "" {
		address = address.Unmap()
		return netip.PrefixFrom(address, address.BitLen()), nil
	}
	network, err := netip.ParsePrefix(text)
	switch {
	case err != nil, network.Addr().Is4In6():
		return network, fmt.Errorf("%q is neither an address like 10.0.0.7 nor a network like 10.0.0.0/8", text)
	case network.Bits() == 0:
		return network, fmt.Errorf("%q contains all addresses, so any client could claim any address", text)
	case network != network.Masked():
		return network, fmt.Errorf("%q is an address within a network; write %s or %s", text, network.Addr(), network.Masked())
	}
	return network, nil
}

// Trust reports whether an address belongs to a trusted proxy.
func (p Proxies) Trust(address netip.Addr) bool {
	for _, network := range p {
		if network.Contains(address) {
			return true
		}
	}
	return false
}

// Client returns the client's address from the X-Forwarded-For header that a trusted
// proxy sent. It is the last address in the header that is not a trusted proxy itself;
// the client can forge everything before it. It returns the zero Addr if there is none.
func (p Proxies) Client(forwarded string) netip.Addr {
	for forwarded != "" {
		comma := strings.LastIndexByte(forwarded, ',')
		hop, ok := parseHop(strings.Trim(forwarded[comma+1:], " \t"))
		if !ok || !p.Trust(hop) {
			return hop
		}
		forwarded = forwarded[:max(0, comma)]
	}
	return netip.Addr{}
}

// parseHop parses one X-Forwarded-For entry, which may include a port.
func parseHop(text string) (netip.Addr, bool) {
	hop, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil {
		var with netip.AddrPort
		with, err = netip.ParseAddrPort(text)
		hop = with.Addr()
	}
	if err != nil {
		return netip.Addr{}, false
	}
	return hop.Unmap().WithZone(""), true
}
