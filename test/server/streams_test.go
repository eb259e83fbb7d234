package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

// A testStream is a stream that a server key writes as ann, in her direct conversation with bob.
type testStream struct {
	t        *testing.T
	chat, id uint64
}

func startStream(t *testing.T, s *testServer) testStream {
	t.Helper()
	chat, err := s.OpenDirect(t).Int64()
	must(t, err)
	st := testStream{t: t, chat: uint64(chat)}
	st.id = st.call(s, "Streams.Start", &pb.StartStreamRequest{ConversationId: st.chat}).(*pb.StartStreamResponse).StreamId
	return st
}

func (st testStream) call(s *testServer, method string, req proto.Message) proto.Message {
	st.t.Helper()
	tenant := s.Tenants.Named("demo").Number
	reply, err := s.CallOn(entity.Conversation(tenant, st.chat), entity.KeyCaller(tenant, "shop", "ann"), method, req)
	must(st.t, err)
	return reply
}

func (st testStream) write(s *testServer, text string) {
	st.t.Helper()
	st.call(s, "Streams.Write", &pb.WriteStreamRequest{ConversationId: st.chat, StreamId: st.id, Text: text})
}

func (st testStream) finish(s *testServer, text string) (message string) {
	st.t.Helper()
	reply := st.call(s, "Streams.Finish", &pb.FinishStreamRequest{ConversationId: st.chat, StreamId: st.id, Text: text})
	return s.History(st.t, json.Number(fmt.Sprint(st.chat)))[reply.(*pb.FinishStreamResponse).Seq]
}

// awaitText waits until bob reads want as the text so far.
func (st testStream) awaitText(s *testServer, want string) {
	st.t.Helper()
	servertest.Eventually(st.t, "bob reads "+want, func() bool {
		var got struct{ Text string }
		s.MustCall(st.t, "bob", "Assistants.Text", fmt.Sprintf(`{"conversation_id":%d,"seq":%d}`, st.chat, st.id), &got)
		return got.Text == want
	})
}

func TestStreams_ChunksAreNotStoredAndWriterSurvivesRestart(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	st := startStream(t, s)
	st.write(s, "A first thought")
	st.awaitText(s, "A first thought")
	s.Close(t)
	s = startServer(t, s.Dir)
	st.write(s, "A first thought, and another")
	st.awaitText(s, "A first thought, and another")
	if got := st.finish(s, "The final words"); got != "The final words" {
		t.Errorf("message = %q, want the final text", got)
	}
	wantInFiles(t, s.Dir, "The final words")
	if found := findInFiles(t, s.Dir, "A first thought"); len(found) > 0 {
		t.Errorf("the disk has %v", found)
	}
}

func TestStreams_EveryNodeHasTextAfterFailover(t *testing.T) {
	t.Parallel()
	first, second, third := startCluster(t)
	st := startStream(t, first)
	st.write(first, "Otters")
	st.awaitText(second, "Otters")
	st.awaitText(third, "Otters")
	second.makeLeader(t)
	awaitHealthy(t, first, second, third)
	third.MustCall(t, "bob", "Assistants.Stop", fmt.Sprintf(`{"conversation_id":%d,"question":%d}`, st.chat, st.id), new(json.RawMessage))
	servertest.Eventually(t, "the text is a message", func() bool {
		return third.History(t, json.Number(fmt.Sprint(st.chat)))[st.id+1] == "Otters"
	})
}

func TestStreams_CheckRewritesChunksAndMessage(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var check struct {
			Data struct{ Texts []map[string]string }
		}
		_ = json.NewDecoder(r.Body).Decode(&check) // Events have no texts.
		for _, text := range check.Data.Texts {
			text["text"] = strings.ReplaceAll(text["text"], "900123", "[hidden]")
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"texts": check.Data.Texts}) // A lost response fails the call.
	}))
	t.Cleanup(hook.Close)
	s := startServer(t, t.TempDir(), append(newWebhookEndpoint(t).settings[1:], "tenants.demo.webhook.check=refuse", "tenants.demo.webhook.url="+hook.URL)...)
	st := startStream(t, s)
	st.write(s, "Call 900")
	st.write(s, "Call 900123 now")
	st.awaitText(s, "Call [hidden] now")
	if got := st.finish(s, "Call 900123 now."); got != "Call [hidden] now." {
		t.Errorf("message = %q, want the number hidden", got)
	}
}
