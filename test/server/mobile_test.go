package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
)

func TestSets_LazyChannelsDeliverFromAnotherSet(t *testing.T) {
	t.Parallel()
	a := startNode(t, t.TempDir(), "a")
	invitation := a.inviteGateways(t)
	id, ann, bob := a.openDirectIn(t, 32, 0, 0)
	b := a.splitOff(t, "b")
	g := a.startGateway(t, "g", invitation)
	for i, server := range []*socket.Server{g.Socket, a.Socket, b.Socket} {
		ws, _, err := websocket.DefaultDialer.Dial("ws://"+server.Addr(socket.WebSocket).String()+wire.SocketPath, nil)
		must(t, err)
		must(t, ws.SetReadDeadline(time.Now().Add(time.Minute)))
		read := func() string {
			_, message, err := ws.ReadMessage()
			must(t, err)
			return string(message)
		}
		token := a.DeviceToken(t, bob, "phone", time.Hour)
		must(t, ws.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, `{"id":1,"connect":{"token":%q,"data":{"lazy_channels":true}}}`, token)))
		if reply := read(); !strings.Contains(reply, `"u:`) || strings.Contains(reply, `"c:`) {
			t.Fatalf("the connect reply is %s, want only the user's channel", reply)
		}
		text := fmt.Sprint("message ", i)
		b.SendText(t, ann, id, text)
		for delivered := false; !delivered; {
			delivered = strings.Contains(read(), text)
		}
		must(t, ws.Close())
	}
}

func TestHTTP_CompressesLargeResponses(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	group := ann.call("Groups.Create", `{"request_id":"group","name":"Club"}`).Field("conversation_id")
	for i := range 20 {
		ann.call("Messages.Send", `{"request_id":"%d","conversation_id":%s,"content":{"text":{"text":"Hello"}}}`, i, group)
	}
	// Go's HTTP client asks for gzip, and sets Uncompressed if it has decompressed the response.
	history := ann.call("Messages.History", `{"conversation_id":%s}`, group)
	if !history.Uncompressed || strings.Count(history.Text, "Hello") != 20 {
		t.Errorf("compressed = %t, body = %s", history.Uncompressed, history.Text)
	}
}
