package peers

import "testing"

func TestPeer_KeepsAnnouncedAddressOverStaleOne(t *testing.T) {
	p := &Peer{}
	p.listedAt("old")
	p.addr.Store(new("said")) // The peer has opened a stream, but its first heartbeat has not arrived yet.
	for _, step := range [][2]string{{"old", "said"}, {"moved", "moved"}} {
		p.listedAt(step[0])
		if p.Address().Addr != step[1] {
			t.Errorf("after a roster with %q the address is %q, want %q", step[0], p.Address().Addr, step[1])
		}
	}
}
