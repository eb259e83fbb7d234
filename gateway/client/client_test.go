package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"
	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/encoding/protowire"

	"kith.example/gateway/client/transport"
)

// An *Error guarantees that the call had no effect, so an unknown outcome must have another error type.
func TestCall_UnknownOutcomeIsNotARefusal(t *testing.T) {
	for code, refused := range map[string]bool{"overloaded": true, "unknown": false} {
		var e *Error
		err := convertError(&transport.Error{Code: code, Message: "a sentence"})
		if errors.As(err, &e) != refused || !strings.Contains(err.Error(), "a sentence") {
			t.Errorf("%v is the error %T: %v", code, err, err)
		}
	}
}

// The server drops the first connection, and signs the device out once it reconnects with its position.
func TestClient_ReconnectsUntilTerminalCode(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, err := new(websocket.Upgrader).Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer conn.Close()
		_, frame, _ := conn.ReadMessage() // Any error in this handler shows as a wrong code below.
		body, _ := protowire.ConsumeBytes(frame)
		var cmd protocol.Command
		if cmd.UnmarshalCF(body) == nil && cmd.Connect.GetSubs()["c:5"].GetOffset() == 7 {
			_ = conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(4502, "signed out"))
			return
		}
		subs := map[string]*protocol.SubscribeResult{"c:5": {Epoch: "e", Offset: 7}}
		body, _ = (&protocol.Reply{Id: cmd.Id, Connect: &protocol.ConnectResult{Subs: subs}}).MarshalCF()
		_ = conn.WriteMessage(websocket.BinaryMessage, protowire.AppendBytes(nil, body))
	}))
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ended := make(chan uint32, 1)
	c, err := Dial(ctx, Config{URL: "ws://" + server.Listener.Addr().String(), Disconnected: func(code uint32, _ string) { ended <- code }})
	if err != nil {
		t.Fatal(err)
	}
	context.AfterFunc(ctx, c.Close)
	if code := <-ended; code != 4502 {
		t.Errorf("Disconnected got code %d, want 4502", code)
	}
}
