package ratelimit

import (
	"net"
	"net/netip"
	"slices"
	"sync"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

// siteFactor is how many times the limit of one address an IPv6 /48 network gets. A rented server can have a whole
// /48, but so can a university or a mobile carrier's cell.
const siteFactor = 4

// Addresses limits the number of open connections per IP address, and per IPv6 /48 network. It is safe for concurrent
// use.
type Addresses struct {
	limit int // connections allowed per address

	mu   sync.Mutex // guards the fields below
	open map[netip.Prefix]int
}

// NewAddresses returns an Addresses with the given per-address limit.
func NewAddresses(most int) *Addresses {
	return &Addresses{limit: most, open: map[netip.Prefix]int{}}
}

// Take reserves a connection slot for p, which must come from AddressOf, and reports whether it succeeded. It always
// succeeds for the zero Prefix.
func (a *Addresses) Take(p netip.Prefix) bool {
	if !p.IsValid() {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[p] >= a.limit || a.open[networkOf(p)] >= siteFactor*a.limit {
		return false
	}
	a.add(p, 1)
	return true
}

// Release frees a slot reserved by Take.
func (a *Addresses) Release(p netip.Prefix) {
	if !p.IsValid() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.add(p, -1)
}

// add changes the counts of an address and of its network. a.mu must be held.
func (a *Addresses) add(address netip.Prefix, change int) {
	for _, p := range slices.Compact([]netip.Prefix{address, networkOf(address)}) {
		a.open[p] += change
		if a.open[p] <= 0 {
			delete(a.open, p)
		}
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

// AddressOf returns the key of ip in Addresses: the address itself for IPv4, or its /64 network for IPv6,
// since one device usually controls a whole /64. It returns the zero Prefix for the zero Addr.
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
// customer. Use it as the key of a rate limit.
func SiteOf(ip netip.Addr) netip.Prefix { return networkOf(AddressOf(ip.Unmap())) }

// AnonymousCaller returns the caller for unauthenticated queries from ip. Queries are scheduled fairly per
// caller, so one address cannot starve other addresses.
func AnonymousCaller(t entity.Tenant, ip netip.Addr) entity.Caller {
	return entity.Caller{Tenant: t, Number: entity.UserNumber(t, "address "+SiteOf(ip).String())}
}

// VisitorOf returns the party of a client that is not signed in. t is 0 if the tenant is not known.
func VisitorOf(t entity.Tenant, ip netip.Addr) limiter.Party {
	return limiter.PartyOf(AnonymousCaller(t, ip))
}

// IsLoopback reports whether host is "localhost" or a loopback IP address.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
