package servers

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith/bench/peers/protocols"
	"kith/loadtest"
	"kith/loadtest/talk"
)

func TestUsageCountsTheChildrenOfAServer(t *testing.T) {
	s := &site{dir: t.TempDir()}
	// Only the grandchild works. It ends when its parent does.
	if err := s.launch(s.command("sh", "-c", `sh -c 'while kill -0 $PPID; do :; done' & wait`)); err != nil {
		t.Fatal(err)
	}
	err := s.await(t.Context(), func(context.Context) error {
		u, err := s.Usage()
		if err == nil && (u.CPU < 100*time.Millisecond || u.RSS == 0) {
			return errors.New("the server has used next to nothing")
		}
		return err
	})
	if err := errors.Join(err, s.stop()); err != nil {
		t.Error(err)
	}
	if err := syscall.Kill(s.processes[0].Process.Pid, 0); err == nil {
		t.Error("the server runs after stop")
	}
}

func TestAServerThatEndsIsReportedWithItsLastWords(t *testing.T) {
	dir := t.TempDir()
	_, err := onSite(func(_ context.Context, s *site) (speech, error) {
		return speech{address: loopback(1)}, s.launch(s.command("sh", "-c", "echo no such setting; exit 3"))
	})(t.Context(), Needs{Dir: dir})
	if err == nil || !strings.Contains(err.Error(), "(exit status 3): no such setting") {
		t.Errorf("Start = %v, want the exit status and the output", err)
	}
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
		t.Errorf("left behind %v, %v", left, err)
	}
}

func TestALoginThatAPeerDropsIsTriedAgainButNotForever(t *testing.T) {
	for drops, works := range map[int]bool{4: true, 1000: false} {
		ln, err := net.Listen("tcp", loopback(0))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = ln.Close() }) // Nothing is lost.
		go dropThenGreet(ln, drops)
		speak := func(*talk.Person) talk.Foreign { return &protocols.NATS{} }
		server := &loadtest.Server{Address: ln.Addr().String(), Peer: peer{&site{}, speech{speak: speak}}}
		_, err = loadtest.Idle(t.Context(), server, loadtest.Plan{Connections: 3, Size: 128, Codec: talk.Echo{}})
		if (err == nil) != works {
			t.Errorf("with %d dropped logins, Idle = %v, want success: %v", drops, err, works)
		}
	}
}

// dropThenGreet ends some connections, and lets all later ones in like NATS, until ln is closed.
func dropThenGreet(ln net.Listener, drops int) {
	for ; ; drops-- {
		conn, err := ln.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		if drops > 0 {
			_ = conn.(*net.TCPConn).CloseWrite() // If one of these fails, so does the load.
		} else {
			_, _ = conn.Write([]byte("PONG\r\n")) // Likewise.
		}
	}
}
