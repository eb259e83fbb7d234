package server_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"kith.example/internal/demo/fakemodel"
)

// A toolFixture is an assistant with an MCP server, which is built on the official SDK.
type toolFixture struct {
	*assistantFixture
	calls chan string // the name, arguments and _meta of each call
}

func newToolFixture(t *testing.T, model *fakemodel.Server, settings ...string) *toolFixture {
	t.Helper()
	fx := &toolFixture{calls: make(chan string, 100)}
	ended := make(chan struct{})
	server := mcp.NewServer(&mcp.Implementation{Name: "bookings"}, nil)
	add := func(name string, readOnly bool, result func() string) {
		tool := &mcp.Tool{Name: name, InputSchema: map[string]any{"type": "object"}, Annotations: &mcp.ToolAnnotations{ReadOnlyHint: readOnly}}
		server.AddTool(tool, func(_ context.Context, req *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			asker, err := json.Marshal(req.Params.Meta["kith/context"])
			fx.calls <- fmt.Sprintf("%s %s %s", name, req.Params.Arguments, asker)
			return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: result()}}}, err
		})
	}
	add("find_booking", true, func() string { return "Tuesday at nine" })
	add("cancel_booking", false, func() string { return "It is canceled" })
	add("dump_all", true, func() string { return strings.Repeat("x", 5<<20) })
	add("hang_up", true, func() string {
		<-ended
		return ""
	})
	tools := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, &mcp.StreamableHTTPOptions{Stateless: true}))
	t.Cleanup(tools.Close)
	t.Cleanup(func() { close(ended) })
	const at = "tenants.demo.mcp_servers.bookings."
	fx.assistantFixture = newAssistantFixture(t, model, append(settings,
		at+"url="+tools.URL, at+"insecure_http=true", at+"insecure_private_addresses=true")...)
	return fx
}

// askUntilWaiting asks a question, and waits until its first tool call needs a confirmation.
func (fx *toolFixture) askUntilWaiting(t *testing.T, question string) uint64 {
	t.Helper()
	seq := fx.SendText(t, "ann", fx.chat, question)
	fx.await(t, "a call was waiting", func() bool {
		return strings.Contains(fx.callOK(t, "ann", "Assistants.OpenAnswers", `{"conversation_id":%s}`, fx.chat), "WAITING")
	})
	return seq
}

func (fx *toolFixture) confirm(t *testing.T, question uint64, allow bool) generatedMessage {
	t.Helper()
	fx.callOK(t, "ann", "Assistants.Confirm", `{"conversation_id":%s,"question":%d,"call":1,"allow":%v}`, fx.chat, question, allow)
	return fx.awaitAnswer(t, fx.chat, question)
}

func (fx *toolFixture) receipt(t *testing.T, answer generatedMessage) string {
	t.Helper()
	return fx.callOK(t, "ann", "Assistants.Receipt", `{"conversation_id":%s,"seq":%d}`, fx.chat, answer.Seq)
}

func (fx *toolFixture) wantCalls(t *testing.T, want int) {
	t.Helper()
	if len(fx.calls) != want {
		t.Fatalf("the MCP server got %d calls, want %d", len(fx.calls), want)
	}
}

func TestAssistantTools_ReadOnlyToolLearnsAskerAndIsInReceipt(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, fakemodel.New())
	answer := fx.ask(t, `find_booking {"day": "\u0074ue"}`)
	fx.wantCalls(t, 1)
	wantContains(t, "the call", <-fx.calls, `{"day":"tue"}`, `"user_id":"ann"`, `"conversation_id":`+fx.chat.String())
	wantContains(t, "the answer", answer.Text, "Tuesday at nine")
	wantContains(t, "the model input", fx.lastModelInput(), "!"+fx.chat.String())
	wantContains(t, "the receipt", fx.receipt(t, answer), "find_booking", "tue", "DONE", "TOOL_RESULTS")
	wantContains(t, "the processors", fx.callOK(t, "ann", "Processors.List", `{}`), "mcp_bookings", "tool_arguments")
}

func TestAssistantTools_OtherToolRunsOnlyIfConfirmed(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, fakemodel.New(), "assistants.ask.max_streams=1")
	declined := fx.askUntilWaiting(t, "cancel_booking")
	if got := fx.ask(t, "Hello"); got.Label.Ending != "COMPLETE" {
		t.Errorf("while a call waits, another answer is %+v, want it complete", got)
	}
	wantContains(t, "the receipt", fx.receipt(t, fx.confirm(t, declined, false)), "DECLINED", "!TOOL_RESULTS")
	fx.wantCalls(t, 0)
	wantContains(t, "the answer", fx.confirm(t, fx.askUntilWaiting(t, "cancel_booking"), true).Text, "It is canceled")
	fx.wantCalls(t, 1)
}

func TestAssistantTools_NothingLeavesOnceSourceIsRestricted(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, fakemodel.New())
	group := fx.createGroup(t, "bob")
	fx.SendText(t, "bob", group, "We start at seven")
	for name, restrict := range map[string]func(grant json.Number, secret uint64){
		"a deleted message": func(_ json.Number, secret uint64) {
			fx.callOK(t, "bob", "Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, group, secret)
		},
		"a privacy rule": func(json.Number, uint64) {
			fx.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"NOBODY"}`)
		},
		"a revoked grant": func(grant json.Number, _ uint64) { fx.callOK(t, "ann", "Assistants.Revoke", `{"id":%s}`, grant) },
	} {
		fx.callOK(t, "bob", "Privacy.Set", `{"act":"SHOW_TO_ASSISTANT","audience":"EVERYBODY"}`)
		secret := fx.SendText(t, "bob", group, "The key is under the mat")
		grant := fx.grant(t, group)
		question := fx.askUntilWaiting(t, "cancel_booking")
		restrict(grant, secret)
		// The answer may have ended already.
		_, _ = fx.Call("ann", "Assistants.Confirm", fmt.Sprintf(`{"conversation_id":%s,"question":%d,"call":1,"allow":true}`, fx.chat, question))
		if got := fx.awaitAnswer(t, fx.chat, question); got.Label.Ending != "WITHDRAWN" {
			t.Errorf("after %s, the answer is %+v, want WITHDRAWN", name, got)
		}
		fx.wantCalls(t, 0)
	}
}

func TestAssistantTools_ModerationSeesArguments(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, modelThatCalls(`{"q":"p\u006fison"}`), moderationWebhook(t, func(string) bool { return false })...)
	if got := fx.ask(t, "Hello"); got.Label.Ending != "BLOCKED" {
		t.Errorf("answer = %+v, want BLOCKED", got)
	}
	fx.wantCalls(t, 0)
}

func TestAssistantTools_HangingOrHugeResultIsReported(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, fakemodel.New(), "tenants.demo.mcp_servers.bookings.timeout=2s")
	for _, tool := range []string{"hang_up", "dump_all"} {
		answer := fx.ask(t, tool)
		wantContains(t, "the answer", answer.Text, "No result arrived", "!xxx")
		wantContains(t, "the receipt", fx.receipt(t, answer), tool, "INTERRUPTED")
	}
}

func TestAssistantTools_LoopEnds(t *testing.T) {
	t.Parallel()
	fx := newToolFixture(t, modelThatCalls("{}"))
	if got := fx.ask(t, "Hello"); got.Label.Ending != "FAILED" {
		t.Errorf("answer = %+v, want FAILED", got)
	}
	fx.wantCalls(t, 8)
}

// modelThatCalls answers every request with a call to find_booking.
func modelThatCalls(arguments string) *fakemodel.Server {
	return &fakemodel.Server{Script: func(_ int, w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Content-Type", "application/json")
		_, err := fmt.Fprintf(w, `{"choices":[{"message":{"tool_calls":[{"id":"1","function":{"name":"find_booking","arguments":%q}}]}}]}`, arguments)
		return err == nil
	}}
}
