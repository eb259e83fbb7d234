package ratelimit

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
)

func TestEvictionQueue_LargestNetworkFirst(t *testing.T) {
	place := func(text string) netip.Prefix { return netip.MustParsePrefix(text) }
	mass := place("192.0.2.1/32")
	few := place("192.0.2.2/32")
	alone := place("192.0.2.3/32")
	var w EvictionQueue[string]
	if w.Next() != nil || w.NextOf(mass) != nil {
		t.Fatal("an empty crowd returns a member to evict")
	}
	for _, m := range []struct {
		name string
		from netip.Prefix
	}{
		{"alone", alone}, {"few 1", few}, {"mass 1", mass}, {"mass 2", mass}, {"few 2", few}, {"mass 3", mass},
		{"near 1", place("2001:db8:7:1::/64")}, {"near 2", place("2001:db8:7:2::/64")}, {"near 3", place("2001:db8:7:3::/64")},
		{"no address", netip.Prefix{}},
	} {
		w.Add(m.name, m.from)
	}
	if got := w.NextOf(place("2001:db8:7:2::/64")); got == nil || got.Conn != "near 2" {
		t.Errorf("NextOf = %v, want near 2", got)
	}
	if got := w.NextOf(place("2001:db8:7:4::/64")); got != nil {
		t.Errorf("NextOf an address without members = %v", got.Conn)
	}
	var order []string
	for e := w.Next(); e != nil; e = w.Next() {
		order = append(order, e.Conn)
		w.Remove(e)
	}
	want := []string{"mass 1", "near 1", "few 1", "mass 2", "near 2", "alone", "few 2", "mass 3", "near 3", "no address"}
	if !slices.Equal(order, want) {
		t.Errorf("members are evicted in the order %v, want %v", order, want)
	}
	if len(w.networks) != 0 {
		t.Errorf("%d networks without members are kept", len(w.networks))
	}
}

// Next returns the same entry as a search through all entries.
func TestEvictionQueue_MatchesLinearSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var w EvictionQueue[int]
	var all []*Entry[int]
	for i := range 5000 {
		if len(all) == 0 || random.IntN(9) < 5 {
			all = append(all, w.Add(i, AddressOf(addrOf(byte(random.IntN(12))))))
		} else {
			gone := random.IntN(len(all))
			w.Remove(all[gone])
			all = slices.Delete(all, gone, gone+1)
		}
		if got, want := w.Next(), search(all); got != want {
			t.Fatalf("step %d: next is %+v, want %+v", i, got, want)
		}
	}
}

func addrOf(last byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, last}) }

func search(all []*Entry[int]) (next *Entry[int]) {
	sizes := map[netip.Prefix]int{}
	for _, e := range all {
		sizes[e.address]++
	}
	for _, e := range all { // The oldest first.
		if next == nil || sizes[e.address] > sizes[next.address] {
			next = e
		}
	}
	return next
}

func BenchmarkEvictionQueue(b *testing.B) {
	var w EvictionQueue[int]
	for i := range 3000 {
		w.Add(i, AddressOf(addrOf(byte(i))))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		w.Add(i, AddressOf(addrOf(byte(i*7))))
		w.Remove(w.Next())
	}
}
