package ratelimit

import (
	"container/heap"
	"net/netip"
)

// A Crowd holds connections of which one can be evicted to make room for a new one. It
// chooses the network that has the most connections, and there the oldest connection. So a
// client that opens thousands of connections only evicts its own, and ordinary clients have
// enough time to sign in. The zero value is empty. It is not safe for concurrent use.
type Crowd[C any] struct {
	networks map[netip.Prefix]*network[C]
	order    order[C]
	entered  uint64 // number of members that have entered so far
}

// A Member is one connection in a Crowd.
type Member[C any] struct {
	Conn C

	address       netip.Prefix
	number        uint64 // grows with each member that enters
	network       *network[C]
	before, after *Member[C] // in the same network, by age
}

// network holds the members of one network.
type network[C any] struct {
	prefix      netip.Prefix
	size        int
	first, last *Member[C] // the oldest and the newest
	index       int        // in Crowd.order
}

// networkBits is the prefix length by which IPv6 members are grouped. A rented server
// may have a whole /48, which contains 65,536 of the /64 networks that AddressOf
// returns.
const networkBits = 48

// networkOf returns the network that an address belongs to. Each IPv4 address counts as a
// separate network.
func networkOf(address netip.Prefix) netip.Prefix {
	if address.Bits() <= networkBits {
		return address
	}
	return netip.PrefixFrom(address.Addr(), networkBits).Masked()
}

// Enter adds a connection. The address is the one that AddressOf returns.
func (w *Crowd[C]) Enter(conn C, address netip.Prefix) *Member[C] {
	if w.networks == nil {
		w.networks = map[netip.Prefix]*network[C]{}
	}
	w.entered++
	prefix := networkOf(address)
	n := w.networks[prefix]
	if n == nil {
		n = &network[C]{prefix: prefix}
		w.networks[prefix] = n
	}
	m := &Member[C]{Conn: conn, address: address, number: w.entered, network: n, before: n.last}
	n.last = m
	if n.size++; n.size == 1 {
		n.first = m
		heap.Push(&w.order, n)
		return m
	}
	m.before.after = m
	heap.Fix(&w.order, n.index)
	return m
}

// Leave removes a member.
func (w *Crowd[C]) Leave(m *Member[C]) {
	n := m.network
	if m.before != nil {
		m.before.after = m.after
	} else {
		n.first = m.after
	}
	if m.after != nil {
		m.after.before = m.before
	} else {
		n.last = m.before
	}
	if n.size--; n.size > 0 {
		heap.Fix(&w.order, n.index)
		return
	}
	heap.Remove(&w.order, n.index)
	delete(w.networks, n.prefix)
}

// Next returns the member to evict first, or nil if there are no members.
func (w *Crowd[C]) Next() *Member[C] {
	if len(w.order) == 0 {
		return nil
	}
	return w.order[0].first
}

// NextOf returns the oldest member with the given address, or nil if there is none.
func (w *Crowd[C]) NextOf(address netip.Prefix) *Member[C] {
	n := w.networks[networkOf(address)]
	if n == nil {
		return nil
	}
	for m := n.first; m != nil; m = m.after {
		if m.address == address {
			return m
		}
	}
	return nil
}

// order is a heap of networks. The next member to evict is in the first one.
type order[C any] []*network[C]

func (o order[C]) Len() int { return len(o) }

func (o order[C]) Less(i, j int) bool {
	if o[i].size != o[j].size {
		return o[i].size > o[j].size
	}
	return o[i].first.number < o[j].first.number
}

func (o order[C]) Swap(i, j int) {
	o[i], o[j] = o[j], o[i]
	o[i].index, o[j].index = i, j
}

func (o *order[C]) Push(n any) {
	added := n.(*network[C])
	added.index = len(*o)
	*o = append(*o, added)
}

func (o *order[C]) Pop() any {
	last := len(*o) - 1
	n := (*o)[last]
	(*o)[last] = nil
	*o = (*o)[:last]
	return n
}
