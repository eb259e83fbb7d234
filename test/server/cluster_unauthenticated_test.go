package server_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

// stallJoinRequest opens a gRPC connection without a key, and never sends a request.
func stallJoinRequest(t *testing.T, address string) net.Conn {
	t.Helper()
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: servertest.Timeout}, "tcp", address, &tls.Config{
		InsecureSkipVerify: true, NextProtos: []string{"h2"}, CurvePreferences: []tls.CurveID{tls.X25519}, //nolint:gosec // A stranger trusts anybody.
	})
	must(t, err)
	t.Cleanup(func() { _ = c.NetConn().Close() })                                                             // The node may have closed it.
	const preface, emptySettings = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "\x00\x00\x00\x04\x00\x00\x00\x00\x00" // RFC 9113, section 3.4
	_, err = io.WriteString(c, preface+emptySettings)
	must(t, err)
	return c
}

func TestClusterJoin_SurvivesUnauthenticatedFlood(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	join := a.invite(t)
	var last net.Conn
	for range 300 { // More than the connection limit for cluster members.
		last = stallJoinRequest(t, a.Host.Status().Nodes[0].Address)
	}
	b := startNode(t, t.TempDir(), "b", join...).awaitReady(t)
	b.SendText(t, "ann", b.OpenDirect(t), "past the crowd")

	must(t, last.SetReadDeadline(time.Now().Add(2*servertest.Timeout)))
	if _, err := io.ReadAll(last); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("a stranger may stay for ever")
	}
}
