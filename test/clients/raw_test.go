package clients

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
)

// rawConn is a connection that can send frames no SDK would.
type rawConn struct {
	t    testing.TB
	conn *websocket.Conn
}

func (s *server) raw(t testing.TB, d dialect) rawConn {
	t.Helper()
	return s.rawDial(t, d, websocket.Dialer{HandshakeTimeout: waitTimeout})
}

func (s *server) rawDial(t testing.TB, d dialect, dialer websocket.Dialer) rawConn {
	t.Helper()
	if d.binary {
		dialer.Subprotocols = []string{"centrifuge-protobuf"}
	}
	address, _, _ := s.address()
	conn, resp, err := dialer.Dial(s.webSocket(address), nil)
	must(t, err)
	if d.binary && resp.Header.Get("Sec-WebSocket-Protocol") != "centrifuge-protobuf" {
		t.Errorf("the subprotocol is %q", resp.Header.Get("Sec-WebSocket-Protocol"))
	}
	must(t, conn.SetReadDeadline(time.Now().Add(waitTimeout)))
	t.Cleanup(func() { _ = conn.Close() }) // Normally the server has already closed it.
	return rawConn{t, conn}
}

func (r rawConn) send(kind int, message string) {
	r.t.Helper()
	must(r.t, r.conn.WriteMessage(kind, []byte(message)))
}

// closes reads until the server closes the connection, and returns its code and reason.
func (r rawConn) closes() (code int, reason string) {
	r.t.Helper()
	for {
		_, _, err := r.conn.ReadMessage()
		var end *websocket.CloseError
		if errors.As(err, &end) {
			return end.Code, end.Text
		}
		if err != nil {
			r.t.Fatalf("the connection ended without a code: %v", err)
		}
	}
}

// connected sends a connect command with the token.
func (r rawConn) connected(token string) rawConn {
	r.t.Helper()
	r.send(websocket.TextMessage, fmt.Sprintf(`{"id":1,"connect":{"token":%q}}`, token))
	_, reply, err := r.conn.ReadMessage()
	must(r.t, err)
	if !strings.Contains(string(reply), `"connect":{`) {
		r.t.Fatalf("connect is answered by %s", reply)
	}
	return r
}

func TestProtocol_ViolationsCloseWithCode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	ann := s.people(plain, "ann")[0]
	token := ann.token(t, "phone")
	large := strings.Repeat(" ", 70<<10)
	for _, c := range []struct {
		name      string
		dialect   dialect
		connected bool
		kind      int
		message   string
		code      int
	}{
		{"a token that is no good", speaksJSON, false, websocket.TextMessage, `{"id":1,"connect":{"token":"hello"}}`, 3500},
		{"a refresh that is no good", speaksJSON, true, websocket.TextMessage, `{"id":2,"refresh":{"token":"hello"}}`, 3500},
		{"rpc before connect", speaksJSON, false, websocket.TextMessage, `{"id":1,"rpc":{"method":"Dialogs.List"}}`, 3501},
		{"no JSON", speaksJSON, false, websocket.TextMessage, `hello`, 3501},
		{"an empty message", speaksJSON, false, websocket.TextMessage, ``, 3501},
		{"no protobuf", speaksProto, false, websocket.BinaryMessage, "\x05hello", 3501},
		{"a length beyond the message", speaksProto, false, websocket.BinaryMessage, "\x7fhello", 3501},
		{"binary where text is spoken", speaksJSON, false, websocket.BinaryMessage, `{"id":1}`, 1003},
		{"text where binary is spoken", speaksProto, false, websocket.TextMessage, `{"id":1}`, 1003},
		{"text that is not UTF-8", speaksJSON, false, websocket.TextMessage, "{\"id\":1,\"connect\":{\"token\":\"\xff\"}}", 1007},
		{"a second connect", speaksJSON, true, websocket.TextMessage, `{"id":2,"connect":{}}`, 3501},
		{"a command without an id", speaksJSON, true, websocket.TextMessage, `{"rpc":{"method":"Dialogs.List"}}`, 3501},
		{"too deep", speaksJSON, true, websocket.TextMessage, `{"id":2,"rpc":{"data":` + strings.Repeat("[", 500) + strings.Repeat("]", 500) + `}}`, 3501},
		{"too large to connect", speaksJSON, false, websocket.TextMessage, `{"id":1}` + large, 4500},
		{"too large to be read past", speaksJSON, true, websocket.TextMessage, strings.Repeat(large, 16), 4500},
	} {
		r := s.raw(t, c.dialect)
		if c.connected {
			r.connected(token)
		}
		r.send(c.kind, c.message)
		if code, reason := r.closes(); code != c.code || reason == "" {
			t.Errorf("%s: closed with %d (%q), want %d and a sentence", c.name, code, reason, c.code)
		}
	}
	ann.post(t, "Devices.List", object{}) // Other clients are not affected.
}

func TestProtocol_ClosesWithoutConnect(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	silent, slow := s.raw(t, speaksJSON), s.raw(t, speaksProto)
	for _, r := range []rawConn{silent, slow} {
		if code, _ := r.closes(); code != 4013 {
			t.Errorf("closed with %d, want 4013", code)
		}
	}
}

// A message may arrive in fragments, with control frames between them.
func TestProtocol_HandlesFragmentsAndPings(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	ann := s.people(plain, "ann")[0]
	// The client sends a fragment whenever its buffer is full.
	r := s.rawDial(t, speaksJSON, websocket.Dialer{WriteBufferSize: 8}).connected(ann.token(t, "phone"))
	pongs := make(chan string, 1)
	r.conn.SetPongHandler(func(text string) error {
		pongs <- text
		return nil
	})
	w, err := r.conn.NextWriter(websocket.TextMessage)
	must(t, err)
	command := `{"id":2,"rpc":{"method":"Devices.List","data":{}}}`
	for i := range command {
		if _, err := w.Write([]byte(command[i : i+1])); err != nil {
			t.Fatal(err)
		}
		if i == len(command)/2 {
			must(t, r.conn.WriteControl(websocket.PingMessage, []byte("still there?"), time.Now().Add(waitTimeout)))
		}
	}
	must(t, w.Close())
	_, reply, err := r.conn.ReadMessage()
	must(t, err)
	if !strings.Contains(string(reply), `"device_id":"phone"`) {
		t.Errorf("the reply is %s", reply)
	}
	select {
	case text := <-pongs:
		if text != "still there?" {
			t.Errorf("the pong says %q", text)
		}
	default:
		t.Error("there was no pong before the reply")
	}
}

// The server rejects a WebSocket handshake whose Origin header names another site.
func TestProtocol_RejectsForeignOrigins(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	address, _, _ := s.address()
	for origin, want := range map[string]int{
		"https://evil.example": http.StatusForbidden,
		"null":                 http.StatusForbidden,
		"http://" + address:    http.StatusSwitchingProtocols,
	} {
		conn, resp, err := websocket.DefaultDialer.Dial(s.webSocket(address), http.Header{"Origin": {origin}})
		if resp == nil {
			t.Fatalf("origin %s: %v", origin, err)
		}
		if resp.StatusCode != want {
			t.Errorf("origin %s: status %d, want %d", origin, resp.StatusCode, want)
		}
		if conn != nil {
			must(t, conn.Close())
		}
	}
}
