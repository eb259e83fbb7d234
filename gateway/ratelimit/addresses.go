package ratelimit

import (
	"net"
	"net/netip"
	"sync"

	"kith/actors/entity"
)

// Addresses limits the number of open connections per IP address. It is safe for concurrent use.
type Addresses struct {
	limit int // connections allowed per address

	mu   sync.Mutex // guards the fields below
	open map[netip.Prefix]int
}

// NewAddresses returns an Addresses with the given per-address limit.
func NewAddresses(most int) *Addresses {
	return &Addresses{limit: most, open: map[netip.Prefix]int{}}
}

// Take reserves a connection slot for p and reports whether it succeeded. It always succeeds for the zero
// Prefix.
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

// Release frees a slot reserved by Take.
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

// AddressOf returns the rate limit key for ip: the address itself for IPv4, or its /64 network for IPv6,
// since one customer usually controls a whole /64. It returns the zero Prefix for the zero Addr.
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

// SiteOf is like AddressOf, but groups IPv6 addresses by /48, the largest usual allocation to one
// customer.
func SiteOf(ip netip.Addr) netip.Prefix { return networkOf(AddressOf(ip.Unmap())) }

// AnonymousCaller returns the caller for unauthenticated queries from ip. Queries are scheduled fairly per
// caller, so one address cannot starve other addresses.
func AnonymousCaller(t entity.Tenant, ip netip.Addr) entity.Caller {
	return entity.Caller{Tenant: t, Number: entity.UserNumber(t, "address "+AddressOf(ip).String())}
}

// IsLoopback reports whether host is "localhost" or a loopback IP address.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
