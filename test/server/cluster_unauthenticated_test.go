package server_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"testing"
	"time"

	"kith/internal/server/servertest"
	"kith/storage"
)

// stallJoinRequest begins to ask a node to let it join, and never finishes.
func stallJoinRequest(t *testing.T, address string) net.Conn {
	t.Helper()
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: servertest.Timeout}, "tcp", address, &tls.Config{
		InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}, //nolint:gosec // A stranger trusts anybody.
	})
	must(t, err)
	t.Cleanup(func() { _ = c.NetConn().Close() }) // The node may have closed it.
	_, err = io.WriteString(c, "POST /join HTTP/1.1\r\nHost: kith\r\nKith-Format: "+strconv.Itoa(storage.FormatVersion)+"\r\nContent-Length: 100\r\n\r\n{")
	must(t, err)
	return c
}

func TestClusterJoin_SurvivesUnauthenticatedFlood(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	join := a.invite(t)
	var last net.Conn
	for range 300 { // More than members may have.
		last = stallJoinRequest(t, a.Host.Status().Nodes[0].Address)
	}
	b := startNode(t, t.TempDir(), "b", join...).awaitReady(t)
	b.SendText(t, "ann", b.OpenDirect(t), "past the crowd")

	must(t, last.SetReadDeadline(time.Now().Add(2*servertest.Timeout)))
	if _, err := io.ReadAll(last); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("a stranger may stay for ever")
	}
}
