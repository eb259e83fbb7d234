package socket

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// dialWithDeflate opens a WebSocket that compresses every message. It returns a function that sends a command with
// the ID 7, and returns its reply.
func (fx *fixture) dialWithDeflate() func(command string) (string, error) {
	ws, resp, err := (&websocket.Dialer{EnableCompression: true}).Dial(fx.url(), nil)
	if err != nil || resp.Header.Get("Sec-WebSocket-Extensions") == "" {
		fx.t.Fatalf("compression was not negotiated (error %v)", err)
	}
	fx.t.Cleanup(func() { _ = ws.Close() }) // The server may have closed it.
	return func(command string) (string, error) {
		_ = ws.SetReadDeadline(time.Now().Add(testTimeout)) // The read reports a closed connection.
		err := ws.WriteMessage(websocket.TextMessage, []byte(`{`+command+`,"id":7}`))
		var reply []byte
		for err == nil && !strings.HasPrefix(string(reply), `{"id":7`) {
			_, reply, err = ws.ReadMessage()
		}
		return string(reply), err
	}
}

func rpcWithText(text string) string {
	return fmt.Sprintf(`"rpc":{"method":"None","data":{"text":%q}}`, text)
}

func TestDeflate_OversizedRequestKeepsConnection(t *testing.T) {
	send := newFixture(t).dialWithDeflate()
	var incompressible strings.Builder
	for incompressible.Len() < 3*wire.MaxMessageBytes {
		incompressible.WriteString(rand.Text())
	}
	for _, c := range []struct{ command, want string }{
		{`"connect":{"token":"ann"}`, `"connect":{`},
		{rpcWithText(strings.Repeat("a", 2*wire.MaxMessageBytes)), "too_large"},
		{rpcWithText(incompressible.String()), "too_large"},
		{`"ping":{}`, `"ping":{`},
	} {
		if reply, err := send(c.command); err != nil || !strings.Contains(reply, c.want) {
			t.Fatalf("the reply is %q (error %v), want %s", reply, err, c.want)
		}
	}
}

func TestDeflate_RefusesBomb(t *testing.T) {
	fx := newFixture(t)
	for name, c := range map[string]struct {
		user         string
		bytes, times int
		want         *session.Disconnect
	}{
		"before authentication": {"", 2 * wire.MaxMessageBytes, 1, session.TooLarge},
		"one large bomb":        {"ann", 8 << 20, 1, session.TooLarge},
		"many small bombs":      {"bob", wire.MaxSkippedBytes - 100, 50, session.TooManyRequests},
	} {
		send := fx.dialWithDeflate()
		var err error
		if c.user != "" {
			_, err = send(fmt.Sprintf(`"connect":{"token":%q}`, c.user))
		}
		bomb := rpcWithText(strings.Repeat("a", c.bytes))
		for i := 0; i < c.times && err == nil; i++ {
			_, err = send(bomb)
		}
		if !websocket.IsCloseError(err, int(c.want.Code)) {
			t.Errorf("%s: the error is %v, want the close code %d", name, err, c.want.Code)
		}
	}
}

func TestDeflate_LimitSurvivesReconnect(t *testing.T) {
	now := time.Now()
	fx := newFixture(t, func(c *Config) { c.Now = func() time.Time { return now } }) // The limit does not refill.
	sendBomb := func(user string) error {
		send := fx.dialWithDeflate()
		_, err := send(fmt.Sprintf(`"connect":{"token":%q}`, user))
		if err == nil {
			_, err = send(rpcWithText(strings.Repeat("a", wire.MaxSkippedBytes-100)))
		}
		return err
	}
	var err error
	for i := 0; i < 50 && err == nil; i++ {
		err = sendBomb("bob")
	}
	if !websocket.IsCloseError(err, int(session.TooManyRequests.Code)) {
		t.Errorf("with one bomb per connection, the error is %v, want the close code %d", err, session.TooManyRequests.Code)
	}
	if err := sendBomb("ann"); err != nil {
		t.Errorf("another user was refused: %v", err)
	}
}
