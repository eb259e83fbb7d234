package socket

import (
	"context"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"testing"

	"github.com/panjf2000/gnet/v2"
)

// An overloaded event loop may complete only two iterations per second, so each iteration must accept many connections.
func TestListen_AcceptsManyConnectionsPerRound(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux balances connections among listening sockets")
	}
	var onAccept func() // used only on the event loop
	fx := newFixture(t, func(c *Config) {
		c.Loops = 1
		c.addressOf = func(netip.Addr) netip.Prefix {
			if onAccept != nil {
				onAccept()
			}
			return netip.Prefix{}
		}
	})
	dial := func() {
		conn, err := net.Dial("tcp", fx.addr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
	dial()
	waitFor(t, "the loop has a connection", func() bool { return fx.server.Connections() == 1 })
	l := (*fx.server.loops.Load())[0]
	defer l.expectGnetTask()()
	execute := func(f func()) {
		err := l.gnet.Execute(context.Background(), gnet.RunnableFunc(func(context.Context) error {
			f()
			return nil
		}))
		if err != nil {
			t.Error(err)
		}
	}

	stalled := make(chan struct{})
	resume := make(chan struct{})
	accepted := make(chan int, 1)
	execute(func() {
		// A task that the first accept schedules runs in the next round at the latest.
		onAccept = sync.OnceFunc(func() { execute(func() { accepted <- fx.server.Connections() }) })
		close(stalled)
		<-resume
	})
	<-stalled
	for range 200 {
		dial()
	}
	close(resume)
	if got := <-accepted; got < 20 {
		t.Errorf("%d connections were accepted in two rounds, want at least 20", got)
	}
}
