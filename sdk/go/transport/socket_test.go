package transport

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
)

func TestWebSocket_LimitsEachDecompressedMessage(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Sec-WebSocket-Extensions"), "permessage-deflate") {
			t.Error("the client did not offer compression")
		}
		conn, err := (&websocket.Upgrader{EnableCompression: true}).Upgrade(w, r, nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		for _, size := range []int{1, maxMessageBytes, maxMessageBytes + 1} {
			_ = conn.WriteMessage(websocket.BinaryMessage, make([]byte, size)) // The client notices a failure.
		}
	}))
	defer server.Close()
	s, err := dialSocket(testContext(t), Config{URL: "ws" + strings.TrimPrefix(server.URL, "http"), Compression: true}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	n, err := io.Copy(io.Discard, s)
	if n <= maxMessageBytes || !errors.Is(err, errMessageTooLarge) {
		t.Errorf("read %d bytes and then %v, want two messages and then %v", n, err, errMessageTooLarge)
	}
}
