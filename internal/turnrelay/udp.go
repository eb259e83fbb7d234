package turnrelay

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/pion/stun/v4"

	"kith.example/gateway/ratelimit"
)

const (
	// readBufferBytes absorbs bursts while the process is busy. Linux caps it at net.core.rmem_max.
	readBufferBytes = 4 << 20
	// maxListenAttempts limits the search for a port that is free for both UDP and TCP.
	maxListenAttempts = 10
)

// requestRate limits the STUN and TURN requests from one IP address. A UDP source can be forged, so the
// replies could otherwise flood a third party. The burst lets an office behind NAT start a group call.
var requestRate = ratelimit.Rate{Each: 5 * time.Millisecond, Burst: 2000}

// listenBoth opens the same port for UDP and TCP.
func listenBoth(address string) (*net.UDPConn, net.Listener, error) {
	for attempt := 1; ; attempt++ {
		tcp, err := net.Listen("tcp", address)
		if err != nil {
			return nil, nil, err
		}
		udp, err := net.ListenUDP("udp", (*net.UDPAddr)(tcp.Addr().(*net.TCPAddr)))
		if err == nil {
			_ = udp.SetReadBuffer(readBufferBytes) // The default size also works.
			return udp, tcp, nil
		}
		if err = errors.Join(err, tcp.Close()); attempt == maxListenAttempts || !strings.HasSuffix(address, ":0") {
			return nil, nil, err
		}
	}
}

// udpListener applies requestRate to a UDP socket. Like the server's other limits, it exempts loopback.
type udpListener struct {
	net.PacketConn
	requests ratelimit.Buckets[netip.Prefix]
	now      func() time.Time
	metrics  *metrics
}

func newUDPListener(conn net.PacketConn, now func() time.Time, m *metrics) *udpListener {
	return &udpListener{conn, ratelimit.NewBuckets[netip.Prefix](), now, m}
}

// ReadFrom returns the next packet that is not rate limited.
func (l *udpListener) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := l.PacketConn.ReadFrom(b)
		if err != nil || !isRequest(b[:n]) {
			return n, from, err
		}
		ip := from.(*net.UDPAddr).AddrPort().Addr().Unmap()
		if ip.IsLoopback() || l.requests.Take(ratelimit.SiteOf(ip), requestRate, l.now()) == 0 {
			return n, from, nil
		}
		l.metrics.tooManyRequests.Inc()
	}
}

func isRequest(b []byte) bool {
	if !stun.IsMessage(b) {
		return false
	}
	var t stun.MessageType
	t.ReadValue(binary.BigEndian.Uint16(b))
	return t.Class == stun.ClassRequest
}
