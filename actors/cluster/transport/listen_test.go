package transport

import (
	"net"
	"testing"
)

// With 500 listeners, some random ports collide, so the test also covers the retry.
func TestListenForPeers_PicksPortBelowEphemeralRange(t *testing.T) {
	for range 500 {
		// Avoid 127.0.0.1, where other tests restart their nodes on ports in this range.
		l, err := Listen("127.0.0.3:0", "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		if port := l.Addr().(*net.TCPAddr).Port; port >= 32768 {
			t.Fatalf("the port is %d, which the kernel can give to another socket", port)
		}
	}
}

func TestListenForPeers_KeepsPreviousPortIfFree(t *testing.T) {
	const addr = "127.0.0.4:0"
	previous, err := FreeAddress(addr)
	if err != nil {
		t.Fatal(err)
	}
	for _, wantPrevious := range []bool{true, false} { // The first listener takes the port from the second.
		l, err := Listen(addr, previous)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		if got := l.Addr().String(); (got == previous) != wantPrevious {
			t.Errorf("the address is %s and was %s; want equal: %t", got, previous, wantPrevious)
		}
	}
}
