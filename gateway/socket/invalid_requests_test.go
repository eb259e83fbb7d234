package socket

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/centrifugal/centrifuge-go"
	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// sendRequest returns a Messages.Send request in the given payload format. In JSON, it escapes a lone surrogate as
// JavaScript does.
func sendRequest(payload, text string) []byte {
	if payload == "proto" {
		b, err := (&pb.SendRequest{ConversationId: 5, RequestId: "r", Content: textMessage(text).Content}).MarshalVT()
		if err != nil {
			panic(err)
		}
		return b
	}
	b, err := json.Marshal(map[string]any{"conversation_id": 5, "request_id": "r", "content": map[string]any{"text": map[string]any{"text": text}}})
	if err != nil {
		panic(err)
	}
	return []byte(strings.ReplaceAll(string(b), "\ufffd", `\ud83c`))
}

// A text that is too long, or is cut in the middle of an emoji, must fail only its own call. The session stays open.
func TestInvalidRequest_FailsOneCall(t *testing.T) {
	t.Parallel()
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			fx := newFixture(t)
			fx.log(entity.Conversation(1, 5), "ann")
			ann := fx.sdk(c.new, c.payload, "ann")
			ann.connect(t)
			ann.next(t) // Skip the subscription to ann's own log.
			for _, mistake := range []struct {
				text string
				code uint32
			}{
				{"party \xed\xa0\xbc", 107},
				{strings.Repeat("x", 100_000), 413},
				{strings.Repeat(`"]}`, 200_000), 413},
				{strings.Repeat("x", wire.MaxMessageBytes), 413},
			} {
				_, err := ann.RPC(context.Background(), "Messages.Send", sendRequest(c.payload, mistake.text))
				var refusal *centrifuge.Error
				if !errors.As(err, &refusal) || refusal.Code != mistake.code {
					t.Errorf("%.10q and so on gave %v, want error %d", mistake.text, err, mistake.code)
				}
				if _, err := ann.RPC(context.Background(), "Messages.Send", sendRequest(c.payload, "hello")); err != nil {
					t.Errorf("the next call gave %v", err)
				}
			}
			select {
			case e := <-ann.disconnected:
				t.Errorf("the session ended: %d %s", e.Code, e.Reason)
			default:
			}
		})
	}
}

func TestInvalidRequest_FailsOneCallOverTCP(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	r := fx.welcomeStream("ann", nil)
	large := &protocol.Command{Id: 2, Rpc: &protocol.RPCRequest{Method: "Messages.Send", Data: make([]byte, 1000_000)}}
	half := &protocol.Command{Id: 3, Rpc: &protocol.RPCRequest{Method: "Messages.Send", Data: []byte(`{"request_id":"\ud83c"}`)}}
	r.command(large, half, pingOf(4))
	for _, want := range []*protocol.Reply{
		{Id: 2, Error: &protocol.Error{Code: 413}},
		{Id: 3, Error: &protocol.Error{Code: 107}},
		{Id: 4, Ping: &protocol.PingResult{}},
	} {
		got := r.reply()
		if got.Error != nil {
			got.Error.Message = ""
		}
		if !proto.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
