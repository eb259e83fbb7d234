package ratelimit

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
)

func TestTheNetworkWithMostMembersLosesOneFirst(t *testing.T) {
	place := func(text string) netip.Prefix { return netip.MustParsePrefix(text) }
	mass, few, alone := place("192.0.2.1/32"), place("192.0.2.2/32"), place("192.0.2.3/32")
	var w Crowd[string]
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
		w.Enter(m.name, m.from)
	}
	if got := w.NextOf(place("2001:db8:7:2::/64")); got == nil || got.Conn != "near 2" {
		t.Errorf("NextOf = %v, want near 2", got)
	}
	if got := w.NextOf(place("2001:db8:7:4::/64")); got != nil {
		t.Errorf("NextOf an address without members = %v", got.Conn)
	}
	var order []string
	for m := w.Next(); m != nil; m = w.Next() {
		order = append(order, m.Conn)
		w.Leave(m)
	}
	want := []string{"mass 1", "near 1", "few 1", "mass 2", "near 2", "alone", "few 2", "mass 3", "near 3", "no address"}
	if !slices.Equal(order, want) {
		t.Errorf("members are evicted in the order %v, want %v", order, want)
	}
	if len(w.networks) != 0 {
		t.Errorf("%d networks without members are kept", len(w.networks))
	}
}

// Next returns the same member as a search through all members.
func TestNextIsTheSameAsASearchFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var w Crowd[int]
	var all []*Member[int]
	for i := range 5000 {
		if len(all) == 0 || random.IntN(9) < 5 {
			all = append(all, w.Enter(i, AddressOf(addrOf(byte(random.IntN(12))))))
		} else {
			gone := random.IntN(len(all))
			w.Leave(all[gone])
			all = slices.Delete(all, gone, gone+1)
		}
		if got, want := w.Next(), search(all); got != want {
			t.Fatalf("step %d: next is %+v, want %+v", i, got, want)
		}
	}
}

func addrOf(last byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, last}) }

func search(all []*Member[int]) (next *Member[int]) {
	sizes := map[netip.Prefix]int{}
	for _, m := range all {
		sizes[m.address]++
	}
	for _, m := range all { // The oldest first.
		if next == nil || sizes[m.address] > sizes[next.address] {
			next = m
		}
	}
	return next
}

func BenchmarkCrowd(b *testing.B) {
	var w Crowd[int]
	for i := range 3000 {
		w.Enter(i, AddressOf(addrOf(byte(i))))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		w.Enter(i, AddressOf(addrOf(byte(i*7))))
		w.Leave(w.Next())
	}
}
