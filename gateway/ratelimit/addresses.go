package ratelimit

import (
	"net"
	"net/netip"
	"sync"

	"kith/actors/entity"
)

// Addresses counts the connections of each address, so that one address cannot use up
// all connections. It is safe for concurrent use.
type Addresses struct {
	limit int // connections allowed per address

	mu   sync.Mutex // guards the fields below
	open map[netip.Prefix]int
}

// NewAddresses returns Addresses that allow most connections per address.
func NewAddresses(most int) *Addresses {
	return &Addresses{limit: most, open: map[netip.Prefix]int{}}
}

// Take counts a new connection of an address, and reports whether it is allowed. A
// connection without an address is always allowed.
func (a *Addresses) Take(p netip.Prefix) bool {
	if !p.IsValid() {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[p] >= a.limit {
		return false
	}
	a.open[p]++
	return true
}

// Release removes a connection that Take counted.
func (a *Addresses) Release(p netip.Prefix) {
	if !p.IsValid() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[p]--; a.open[p] <= 0 {
		delete(a.open, p)
	}
}

// PeerOf returns the IP address of a peer, or the zero Addr if it has none.
func PeerOf(peer net.Addr) netip.Addr {
	tcp, ok := peer.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	return tcp.AddrPort().Addr().Unmap().WithZone("")
}

// AddressOf returns the network by which connections of an IP address are counted: the
// address itself for IPv4, the /64 network for IPv6, because one customer usually has the
// whole network. It returns the zero Prefix for the zero Addr.
func AddressOf(ip netip.Addr) netip.Prefix {
	if !ip.IsValid() {
		return netip.Prefix{}
	}
	bits := ip.BitLen()
	if ip.Is6() {
		bits = 64
	}
	return netip.PrefixFrom(ip, bits).Masked()
}

// SiteOf is like AddressOf, but returns the largest IPv6 network that one customer usually has.
func SiteOf(ip netip.Addr) netip.Prefix { return networkOf(AddressOf(ip.Unmap())) }

// AnonymousCaller returns a caller for the queries of somebody who is not signed in. Queries take turns by
// caller, so one address cannot fill the queue of all others.
func AnonymousCaller(t entity.Tenant, ip netip.Addr) entity.Caller {
	return entity.Caller{Tenant: t, Number: entity.UserNumber(t, "address "+AddressOf(ip).String())}
}

// IsLoopback reports whether only this machine can reach a host.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
