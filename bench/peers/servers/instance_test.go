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

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest"
	"kith.example/loadtest/simclient"
)

func TestUsage_IncludesChildProcesses(t *testing.T) {
	s := &instance{dir: t.TempDir()}
	// Only the grandchild process uses CPU. It exits when its parent exits.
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

func TestStart_ReportsOutputOfExitedServer(t *testing.T) {
	dir := t.TempDir()
	_, err := withInstance(func(_ context.Context, s *instance) (clientConfig, error) {
		return clientConfig{address: loopback(1)}, s.launch(s.command("sh", "-c", "echo no such setting; exit 3"))
	})(t.Context(), Options{Dir: dir})
	if err == nil || !strings.Contains(err.Error(), "(exit status 3): no such setting") {
		t.Errorf("Start = %v, want the exit status and the output", err)
	}
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
		t.Errorf("left behind %v, %v", left, err)
	}
}

func TestLogin_RetriesAreBounded(t *testing.T) {
	for drops, works := range map[int]bool{4: true, 1000: false} {
		ln, err := net.Listen("tcp", loopback(0))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = ln.Close() }) // A failed close loses no data.
		go dropThenGreet(ln, drops)
		speak := func(*simclient.User) simclient.PeerProtocol { return &protocols.NATS{} }
		server := &loadtest.Server{Address: ln.Addr().String(), Peer: peer{&instance{}, clientConfig{newProtocol: speak}}}
		_, err = loadtest.Idle(t.Context(), server, loadtest.Plan{Connections: 3, Size: 128, Codec: simclient.Echo{}})
		if (err == nil) != works {
			t.Errorf("with %d dropped logins, Idle = %v, want success: %v", drops, err, works)
		}
	}
}

// dropThenGreet closes the first drops connections, and greets later connections as NATS does, until ln is closed.
func dropThenGreet(ln net.Listener, drops int) {
	for ; ; drops-- {
		conn, err := ln.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		if drops > 0 {
			_ = conn.(*net.TCPConn).CloseWrite() // An error here makes the load run fail.
		} else {
			_, _ = conn.Write([]byte("PONG\r\n")) // An error here makes the load run fail.
		}
	}
}
