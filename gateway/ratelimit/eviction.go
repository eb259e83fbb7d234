package ratelimit

import (
	"container/heap"
	"net/netip"
)

// EvictionQueue chooses the connection to close when a listener is full: the oldest one of the
// network with the most connections. A client that opens thousands of connections therefore evicts
// only its own. The zero value is empty. It is not safe for concurrent use.
type EvictionQueue[C any] struct {
	networks map[netip.Prefix]*network[C]
	order    networkHeap[C]
	entered  uint64 // total number of entries ever added
}

// Entry is a connection in an EvictionQueue.
type Entry[C any] struct {
	Conn C

	address       netip.Prefix
	number        uint64 // insertion order
	network       *network[C]
	before, after *Entry[C] // older and newer neighbors in the same network
}

// network holds the entries of one network.
type network[C any] struct {
	prefix      netip.Prefix
	size        int
	first, last *Entry[C] // the oldest and the newest
	index       int       // in EvictionQueue.order
}

// networkBits is the prefix length by which IPv6 entries are grouped. A rented server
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

// Add adds a connection to the queue. address must come from AddressOf.
func (w *EvictionQueue[C]) Add(conn C, address netip.Prefix) *Entry[C] {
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
	e := &Entry[C]{Conn: conn, address: address, number: w.entered, network: n, before: n.last}
	n.last = e
	n.size++
	if n.size == 1 {
		n.first = e
		heap.Push(&w.order, n)
		return e
	}
	e.before.after = e
	heap.Fix(&w.order, n.index)
	return e
}

// Remove removes e, which must be in the queue.
func (w *EvictionQueue[C]) Remove(e *Entry[C]) {
	n := e.network
	if e.before != nil {
		e.before.after = e.after
	} else {
		n.first = e.after
	}
	if e.after != nil {
		e.after.before = e.before
	} else {
		n.last = e.before
	}
	n.size--
	if n.size > 0 {
		heap.Fix(&w.order, n.index)
		return
	}
	heap.Remove(&w.order, n.index)
	delete(w.networks, n.prefix)
}

// Next returns the entry to evict first, or nil if there are no entries.
func (w *EvictionQueue[C]) Next() *Entry[C] {
	if len(w.order) == 0 {
		return nil
	}
	return w.order[0].first
}

// NextOf returns the oldest entry with the given address, or nil if there is none.
func (w *EvictionQueue[C]) NextOf(address netip.Prefix) *Entry[C] {
	n := w.networks[networkOf(address)]
	if n == nil {
		return nil
	}
	for e := n.first; e != nil; e = e.after {
		if e.address == address {
			return e
		}
	}
	return nil
}

// networkHeap orders networks by size, then by age. Its root contains the next entry to evict.
type networkHeap[C any] []*network[C]

func (o networkHeap[C]) Len() int { return len(o) }

func (o networkHeap[C]) Less(i, j int) bool {
	if o[i].size != o[j].size {
		return o[i].size > o[j].size
	}
	return o[i].first.number < o[j].first.number
}

func (o networkHeap[C]) Swap(i, j int) {
	o[i], o[j] = o[j], o[i]
	o[i].index, o[j].index = i, j
}

func (o *networkHeap[C]) Push(n any) {
	added := n.(*network[C])
	added.index = len(*o)
	*o = append(*o, added)
}

func (o *networkHeap[C]) Pop() any {
	last := len(*o) - 1
	n := (*o)[last]
	(*o)[last] = nil
	*o = (*o)[:last]
	return n
}
