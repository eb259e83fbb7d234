package socket

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"

	"kith.example/actors/entity"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// BenchmarkIdleConnection measures the gateway's memory per idle connection, including gnet's state and the session.
// Run each transport separately for accurate process memory, because later runs reuse freed memory.
func BenchmarkIdleConnection(b *testing.B) {
	webSocket := func(user string) []byte {
		return append([]byte(request+"\r\n"), frame(wire.Text, fmt.Sprintf(`{"id":1,"connect":{"token":%q}}`, user))...)
	}
	for _, transport := range []struct {
		name      string
		protocols Protocols
		tls       *tls.Config
		hello     func(user string) []byte
	}{
		{"websocket", WebSocket, nil, webSocket},
		{"tcp", Stream, nil, func(user string) []byte { return encoded(connectAs(user)) }},
		{"tls", WebSocket, serverTLS(b), webSocket},
	} {
		b.Run(transport.name, func(b *testing.B) {
			const connections, users = 4000, 100
			fx := newFixture(b, rawTCP, func(c *Config) { c.TLS = transport.tls })
			session.MaxSessions.Set(&fx.policy, connections)
			for i := range users {
				fx.welcome(fmt.Sprint("user", i), "")
			}
			heap, resident := memory(b)
			for i := range connections {
				// The clients avoid package net, whose connections would distort the measurement.
				idle(b, fx.server.Addr(transport.protocols).(*net.TCPAddr), transport.tls != nil, transport.hello(fmt.Sprint("user", i%users)))
			}
			if n := fx.count("sessions_connected_total"); n != connections+users {
				b.Fatalf("%v are connected, want %d", n, connections+users)
			}
			heapThen, residentThen := memory(b)
			for b.Loop() { // One round is enough; the loop resets earlier metrics.
			}
			b.ReportMetric(float64(heapThen-heap)/connections, "heap-B/conn")
			b.ReportMetric(float64(residentThen-resident)/connections, "rss-B/conn")
		})
	}
}

// memory returns the memory of the heap and of the process, in bytes.
func memory(b *testing.B) (heap, resident int64) {
	b.Helper()
	runtime.GC()
	debug.FreeOSMemory()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		b.Skip("there is no /proc here")
	}
	var size, pages int64
	if _, err := fmt.Sscan(string(statm), &size, &pages); err != nil {
		b.Fatal(err)
	}
	return int64(m.HeapAlloc), pages * int64(os.Getpagesize())
}

// file implements Read and Write on a socket's raw file descriptor.
type file struct {
	net.Conn // always nil
	fd       int
}

func (f file) Read(b []byte) (int, error) {
	n, err := syscall.Read(f.fd, b)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return max(n, 0), err
}

func (f file) Write(b []byte) (int, error) { return syscall.Write(f.fd, b) }

// idle connects a client and keeps it connected. The client needs no memory except for
// its socket.
func idle(b *testing.B, addr *net.TCPAddr, secure bool, hello []byte) {
	b.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = syscall.Close(fd) }) // The process ends anyway.
	if err := syscall.Connect(fd, &syscall.SockaddrInet4{Port: addr.Port, Addr: addr.AddrPort().Addr().As4()}); err != nil {
		b.Fatal(err)
	}
	if err := syscall.SetsockoptInt(fd, syscall.IPPROTO_TCP, syscall.TCP_NODELAY, 1); err != nil {
		b.Fatal(err)
	}
	var c net.Conn = file{fd: fd}
	if secure {
		c = tls.Client(c, clientTLS)
	}
	if _, err := c.Write(hello); err != nil {
		b.Fatal(err)
	}
	var got []byte
	for !bytes.Contains(got, []byte("u:user")) { // Read until the connect reply, which names the user's channel.
		var buf [4096]byte
		n, err := c.Read(buf[:])
		if err != nil {
			b.Fatalf("connecting failed: %v after %q", err, got)
		}
		got = append(got, buf[:n]...)
	}
}

// BenchmarkFanOut measures a message that 200 connections receive, from the publication
// to the last socket.
func BenchmarkFanOut(b *testing.B) {
	const members = 200
	fx := newFixture(b)
	ref := entity.Conversation(1, 5)
	var names []string
	for i := range members {
		names = append(names, fmt.Sprint("user", i))
	}
	fx.log(ref, names...)
	var all []*rawClient
	for _, name := range names {
		all = append(all, fx.welcome(name, `,"subs":{"c:5":{"recover":true,"epoch":"e1","offset":0}}`))
	}
	b.ReportAllocs()
	for b.Loop() {
		fx.say(ref, "See you at eight, in front of the station?")
		for _, r := range all {
			r.frame()
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/members, "ns/delivery")
}
