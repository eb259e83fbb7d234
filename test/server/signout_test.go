package server_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/gateway/client"
	"kith.example/gateway/session"
	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
	"kith.example/internal/server/servertest"
)

// noPings delays the first ping until long after a test has stopped waiting. The tokens are valid for hours and the
// sockets send nothing, so only the sign-out itself can close a connection: no timer and no refused command.
const noPings = "tenants.demo.policy.ping_interval=10m"

// deviceSocket is a device's connection, which records its close code.
type deviceSocket struct {
	*client.Client
	closed chan uint32
}

// socketURLs returns the WebSocket and raw TCP addresses.
func (s *testServer) socketURLs() []string {
	return []string{"ws://" + s.WebSocketAddr() + wire.SocketPath, "tcp://" + s.Socket.Addr(socket.Stream).String()}
}

func dialAs(t *testing.T, url, token string) (*deviceSocket, error) {
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Timeout)
	defer cancel()
	s := &deviceSocket{closed: make(chan uint32, 1)}
	var err error
	s.Client, err = client.Dial(ctx, client.Config{URL: url, Token: token, Disconnected: func(code uint32, _ string) { s.closed <- code }})
	return s, err
}

// wantSignedOut checks that the server has ended the connection because of a sign-out.
func (s *deviceSocket) wantSignedOut(t *testing.T) {
	t.Helper()
	select {
	case code := <-s.closed:
		if code != uint32(session.SignedOut.Code) {
			t.Errorf("it ended with %d, want %d", code, session.SignedOut.Code)
		}
	case <-time.After(servertest.Timeout):
		t.Errorf("it is still open after %v", servertest.Timeout)
	}
}

func wantSignedOut(t *testing.T, err error) {
	t.Helper()
	var refused *client.Error
	if !errors.As(err, &refused) || refused.Name() != "unauthorized" || !strings.Contains(refused.Msg, "signed out") {
		t.Errorf("a call of a device that was signed out: %v", err)
	}
}

// A stolen laptop has connections on every transport, and the server has cached its token.
func TestSignOut_AppliesToEveryTransport(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), noPings)
	phone := s.DeviceToken(t, "ann", "phone", time.Hour)
	laptop := s.DeviceToken(t, "ann", "laptop", time.Hour)
	var his, ours []*deviceSocket
	for _, url := range s.socketURLs() {
		for range 2 {
			stolen, err := dialAs(t, url, laptop)
			must(t, err)
			his = append(his, stolen)
		}
		kept, err := dialAs(t, url, phone)
		must(t, err)
		ours = append(ours, kept)
	}
	must(t, s.callWithToken(t, laptop, "Devices.List", "{}"))
	for _, c := range his { // The laptop's connections work until the sign-out.
		_, err := c.CallJSON(t.Context(), "Devices.List", []byte("{}"))
		must(t, err)
	}
	must(t, s.callWithToken(t, phone, "Devices.SignOut", `{"device_id":"laptop"}`))
	for _, c := range his {
		c.wantSignedOut(t)
	}
	shut := func() {
		t.Helper()
		for range 2 {
			wantSignedOut(t, s.callWithToken(t, laptop, "Dialogs.List", "{}"))
			wantSignedOut(t, s.callWithToken(t, laptop, "Directs.Open", `{"user_id":"bob"}`))
		}
		for _, url := range s.socketURLs() {
			if c, err := dialAs(t, url, laptop); err == nil {
				c.Close()
				t.Errorf("it is in again at %s", url)
			} else if !strings.Contains(err.Error(), fmt.Sprint(session.SignedOut.Code)) {
				t.Errorf("it is refused at %s with %v", url, err)
			}
		}
	}
	shut()
	for _, c := range ours {
		if _, err := c.CallJSON(t.Context(), "Devices.List", []byte("{}")); err != nil {
			t.Errorf("the device that stays: %v", err)
		}
		c.Close()
	}
	s.Close(t)
	s = startServer(t, s.Dir)
	shut()
	must(t, s.callWithToken(t, phone, "Devices.List", "{}"))
	newer := s.DeviceToken(t, "ann", "laptop", -time.Second) // The laptop signs in again.
	must(t, s.callWithToken(t, newer, "Devices.List", "{}"))
	wantSignedOut(t, s.callWithToken(t, laptop, "Devices.List", "{}")) // The new token does not revive the old one.
	c, err := dialAs(t, s.socketURLs()[0], newer)
	must(t, err)
	c.Close()
}

// A connection that races with the sign-out is either rejected, or accepted and then closed.
func TestSignOut_EndsConcurrentConnections(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), noPings)
	for round := range 40 {
		user := fmt.Sprint("ann", round)
		phone := s.DeviceToken(t, user, "phone", time.Hour)
		laptop := s.DeviceToken(t, user, "laptop", time.Hour)
		must(t, s.callWithToken(t, laptop, "Devices.List", "{}"))
		var all sync.WaitGroup
		in := make(chan *deviceSocket, 16)
		for i := range cap(in) {
			all.Go(func() {
				if c, err := dialAs(t, s.socketURLs()[i%2], laptop); err == nil {
					in <- c
				}
			})
		}
		all.Go(func() {
			for end := time.Now().Add(servertest.Timeout); s.callWithToken(t, laptop, "Devices.List", "{}") == nil; {
				if time.Now().After(end) {
					t.Error("it is never refused over HTTP")
					return
				}
			}
		})
		request := `{"device_id":"laptop"}`
		if round%2 == 1 {
			request = `{"all_others":true}`
		}
		must(t, s.callWithToken(t, phone, "Devices.SignOut", request))
		all.Wait()
		close(in)
		for c := range in {
			c.wantSignedOut(t)
		}
		wantSignedOut(t, s.callWithToken(t, laptop, "Devices.List", "{}"))
		if t.Failed() {
			return
		}
	}
}

func TestSignOut_RepliesBeforeDisconnecting(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), noPings)
	for _, url := range s.socketURLs() {
		for n := range 20 {
			c, err := dialAs(t, url, s.DeviceToken(t, fmt.Sprint(url[:2], n), "phone", time.Hour))
			must(t, err)
			reply, err := c.CallJSON(t.Context(), "Devices.SignOut", []byte(`{"device_id":"phone"}`))
			must(t, err)
			if want := `{"device_ids":["phone"]}`; string(reply) != want {
				t.Errorf("the answer is %s, want %s", reply, want)
			}
			c.wantSignedOut(t)
		}
	}
}
