package cli

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// loiters begins to ask a node to let it join, and never finishes.
func loiters(t *testing.T, address string) net.Conn {
	t.Helper()
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", address, &tls.Config{
		InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}, //nolint:gosec // A stranger trusts anybody.
	})
	must(t, err)
	t.Cleanup(func() { _ = c.NetConn().Close() }) // The node may have closed it.
	_, err = io.WriteString(c, "POST /join HTTP/1.1\r\nHost: kith\r\nContent-Length: 100\r\n\r\n{")
	must(t, err)
	return c
}

func TestStrangersAtTheClusterPortKeepNoNodeOut(t *testing.T) {
	t.Parallel()
	a := aNode(t, t.TempDir(), "a")
	join := a.invitation(t)
	var last net.Conn
	for range 300 { // More than members may have.
		last = loiters(t, a.Host.Status().Nodes[0].Address)
	}
	b := aNode(t, t.TempDir(), "b", join...).ready(t)
	b.say(t, "ann", b.direct(t), "past the crowd")

	must(t, last.SetReadDeadline(time.Now().Add(2*patience)))
	if _, err := io.ReadAll(last); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("a stranger may stay for ever")
	}
}
