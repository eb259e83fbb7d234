package server_test

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"kith.example/gateway/client"
	"kith.example/gateway/socket"
	"kith.example/internal/config"
)

// startWithDefaults starts a server with all listeners and the default limits.
func startWithDefaults(t *testing.T) *testServer {
	t.Helper()
	c, err := config.Load(config.Flags{
		DataDir: t.TempDir(), ListenWS: "127.0.0.1:0", ListenTCP: "127.0.0.1:0", ListenHTTP: "127.0.0.1:0", ListenInternal: "127.0.0.1:0",
		Set: []string{"storage.min_free_bytes=0", "operator.names=x"},
	}, nil)
	must(t, err)
	s, err := startWithConfig(t, c)
	must(t, err)
	return s
}

// transportCall calls a method with JSON over one transport.
type transportCall func(method, request string) (string, error)

// callsByTransport connects one device of a user over each transport.
func callsByTransport(t *testing.T, n *testServer, user string) map[string]transportCall {
	t.Helper()
	token := n.DeviceToken(t, user, "phone", 0)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	all := map[string]transportCall{"HTTP": func(method, request string) (string, error) {
		reply, err := client.Post(ctx, n.HTTPURL(), token, method, []byte(request))
		return string(reply), err
	}}
	for transport, url := range map[string]string{
		"WebSocket": n.WebSocketURL(),
		"raw TCP":   "tcp://" + n.Socket.Addr(socket.Stream).String(),
	} {
		c, err := client.Dial(ctx, client.Config{URL: url, Token: token})
		must(t, err)
		t.Cleanup(c.Close)
		all[transport] = func(method, request string) (string, error) {
			reply, err := c.CallJSON(ctx, method, []byte(request))
			return string(reply), err
		}
	}
	return all
}

func TestTransports_ReturnSameResults(t *testing.T) {
	t.Parallel()
	n := startWithDefaults(t)
	ann, bob := callsByTransport(t, n, "ann"), callsByTransport(t, n, "bob")
	for _, call := range []struct {
		who             map[string]transportCall
		method, request string
		refused         uint32 // the expected error code, or 0 for success
	}{
		{who: ann, method: "Groups.Create", request: `{"request_id":"g","name":"Three transports"}`},
		{who: ann, method: "Directs.Open", request: `{"user_id":"bob","request_id":"d"}`},
		{who: ann, method: "Devices.List", request: `{}`},
		{who: ann, method: "Groups.Create", request: `{"request_id":"g","name":"Another"}`, refused: 409},
		{who: ann, method: "Groups.Create", request: `{"name":"No request id"}`, refused: 107},
		{who: bob, method: "Messages.Send", request: `{"conversation_id":12345,"content":{"text":{"text":"hi"}}}`, refused: 404},
		{who: bob, method: "Messages.Send", request: `{"conversation_id":"x"}`, refused: 107},
		{who: bob, method: "Messages.Send", request: `{"conversation_id":1,"colour":"red"}`, refused: 107},
	} {
		want, wantErr := call.who["HTTP"](call.method, call.request)
		for transport, run := range call.who {
			got, err := run(call.method, call.request)
			if got != want {
				t.Errorf("%s %s over %s gives %s, over HTTP %s", call.method, call.request, transport, got, want)
			}
			var refusal, wantRefusal *client.Error
			switch {
			case call.refused == 0:
				must(t, err)
				must(t, wantErr)
			case !errors.As(err, &refusal) || !errors.As(wantErr, &wantRefusal) || !reflect.DeepEqual(refusal, wantRefusal) || refusal.Code != call.refused:
				t.Errorf("%s %s over %s is refused with %+v, over HTTP with %+v, want code %d", call.method,
					call.request, transport, err, wantErr, call.refused)
			}
		}
	}
}
