package webhooks

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

// checking returns a webhook that must check every message.
func checking(url string) outbound.Webhook {
	hook := local(url)
	hook.Check = "refuse"
	return hook
}

// checked sends a message from ann to the webhook for checking, and returns the outcome.
func (fx *fixture) checked(text string) entity.Outcome {
	fx.t.Helper()
	return wait(fx.t, fx.beginCheck("ann", text))
}

func (fx *fixture) beginCheck(user, text string) <-chan entity.Outcome {
	q := &entity.PendingAsk{
		To: entity.Ref{Tenant: 1, Kind: pb.Kind_OUTSIDE}, Caller: entity.UserCaller(1, user, ""),
		Req: &pb.CheckMessageRequest{ConversationId: chatID, Content: pb.TextContent(text), Texts: []*pb.CheckedText{{Field: "f", Text: text}}},
	}
	over := make(chan entity.Outcome, 1)
	fx.Answer(q, func() { over <- q.Outcome() })
	return over
}

func TestCheck(t *testing.T) {
	t.Parallel()
	answers := map[string]http.HandlerFunc{
		"fine":   status(204),
		"polite": func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte("{}")) },
		"bad": func(rw http.ResponseWriter, _ *http.Request) {
			_, _ = rw.Write([]byte(`{"refused":true,"reason":"no"}`))
		},
		"bare": func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte("OK")) },
		"scored": func(rw http.ResponseWriter, _ *http.Request) {
			_, _ = rw.Write([]byte(`{"refused":false,"score":0.1}`))
		},
		"other":  func(rw http.ResponseWriter, _ *http.Request) { _, _ = rw.Write([]byte(`{"ok":true}`)) },
		"broken": status(500),
		"large":  status(413),
		"slow": func(_ http.ResponseWriter, r *http.Request) {
			select {
			case <-r.Context().Done():
			case <-time.After(testTimeout):
			}
		},
	}
	var said atomic.Value // the name of the endpoint's next answer
	server, got := endpointOf(t, func(rw http.ResponseWriter, r *http.Request) { answers[said.Load().(string)](rw, r) })
	fx := serving(t, map[string]outbound.Webhook{"acme": checking(server.URL)})
	for _, c := range []struct{ text, want string }{
		{"fine", "accepted"}, {"polite", "accepted"}, {"bad", "refused: no"}, {"large", "refused: "},
		{"other", "unanswered"}, {"scored", "accepted"},
		{"bare", "unanswered"}, {"broken", "unanswered"}, {"slow", "unanswered"}, {"fine", "accepted"},
	} {
		said.Store(c.text)
		fx.checkTimeout = testTimeout
		if c.text == "slow" {
			fx.checkTimeout = checkTimeout
		}
		out := fx.checked(c.text)
		how := "accepted"
		if out.Err != nil {
			how = "unanswered"
		} else if resp := out.Reply.(*pb.CheckMessageResponse); resp.Refused {
			how = "refused: " + resp.Reason
		}
		if how != c.want {
			t.Errorf("after the answer %s a message is %s, want %s", c.text, how, c.want)
		}
		if body := wait(t, got).body; !strings.Contains(body, `"user_id":"ann"`) || !strings.Contains(body, c.text) {
			t.Errorf("the endpoint got %s", body)
		}
	}
}

func TestCheck_UnusableResponseIsNeverAccepted(t *testing.T) {
	t.Parallel()
	const interrupted = "interrupted"
	var said atomic.Value
	server, _ := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) {
		if said.Load() == interrupted {
			rw.Header().Set("Content-Length", "100")
			return
		}
		_, _ = rw.Write([]byte(said.Load().(string))) // The client stops reading a huge body.
	})
	hook := local(server.URL)
	hook.Check = "accept"
	fx := serving(t, map[string]outbound.Webhook{"acme": hook})
	fx.checkTimeout = testTimeout
	const valid = `{"texts":[{"field":"f","text":"*"}]}`
	for _, answer := range []string{
		valid, interrupted, valid[:20], valid + valid, valid + strings.Repeat(" ", maxAnswerBytes), `[{"field":"f","text":"*"}]`,
		`{"text":"*"}`, `{"refused":false,"content":{"text":{"text":"*"}}}`,
		`{"texts":{"f":"*"}}`, `{"texts":["*"]}`, `{"texts":[null]}`, `{"texts":[{"field":"f"}]}`, `{"texts":[{"field":"f","text":1}]}`,
		`{"texts":[{"field":"g","text":"*"}]}`, `{"texts":[{"field":"f","text":"a","new":"*"}]}`, "{\"texts\":[{\"field\":\"f\",\"text\":\"\xff\"}]}",
	} {
		said.Store(answer)
		resp, _ := fx.checked("secret").Reply.(*pb.CheckMessageResponse)
		if isValid := answer == valid; (resp.GetInvalid() == "") != isValid || (len(resp.GetTexts()) == 1) != isValid {
			t.Errorf("the answer %.60s gives %v", answer, resp)
		}
	}
	if strings.Contains(fx.log.String(), "secret") {
		t.Error("the log has the text")
	}
}

func TestCheck_SkippedWithoutWebhook(t *testing.T) {
	t.Parallel()
	if out := serving(t, nil).checked("hello"); out.Err != nil || out.Reply.(*pb.CheckMessageResponse).Refused {
		t.Errorf("the outcome is %v, %v, want the message to be accepted", out.Reply, out.Err)
	}
}

func TestCheck_WithoutCheckerNeedsNoSlot(t *testing.T) {
	t.Parallel()
	fx := serving(t, nil)
	for range maxChecks {
		// The last calls exceed ann's share and fail.
		_, _ = fx.checks.Take(limiter.PartyOf(entity.UserCaller(1, "ann", "")), 1)
	}
	if out := fx.checked("hello"); out.Err != nil || out.Reply.(*pb.CheckMessageResponse).Busy {
		t.Errorf("the outcome is %v, %v, want the text to be accepted", out.Reply, out.Err)
	}
}

func TestCheck_RefusalsDoNotOpenBreaker(t *testing.T) {
	t.Parallel()
	var code atomic.Int64
	server, _ := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(int(code.Load())) })
	for what, fail := range map[string]func(*fixture){
		"events": func(fx *fixture) { wait(t, fx.begin(1, 1)) },
		"checks": func(fx *fixture) { fx.checked("odd") },
	} {
		fx := serving(t, map[string]outbound.Webhook{"acme": checking(server.URL)})
		fx.now = func() time.Time { return time.Unix(1, 0) }
		fx.says(1, "odd")
		code.Store(404)
		for range breakerThreshold {
			fail(fx)
		}
		code.Store(204)
		if out := fx.checked("hello"); out.Err != nil {
			t.Errorf("after refused %s: %v, want an answer", what, out.Err)
		}
	}
}

func TestCheck_BurstLeavesCapacity(t *testing.T) {
	t.Parallel()
	fx := serving(t, map[string]outbound.Webhook{"acme": checking("http://127.0.0.1:1")})
	for range maxChecks {
		// The last calls exceed ann's share and fail.
		_, _ = fx.checks.Take(limiter.PartyOf(entity.UserCaller(1, "ann", "")), 1)
	}
	for user, want := range map[string]bool{"ann": true, "bob": false} {
		if err := wait(t, fx.beginCheck(user, "hello")).Err; (err == limiter.ErrShareExceeded) != want {
			t.Errorf("%s got the error %v; want the share to be exceeded: %t", user, err, want)
		}
	}
}

func TestCheck_OneSenderCannotOpenBreaker(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	var working atomic.Bool
	free := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		asked.Add(1)
		<-free
		if !working.Load() {
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	fx := serving(t, map[string]outbound.Webhook{"acme": checking(server.URL)})
	fx.now = func() time.Time { return time.Unix(1, 0) }
	fx.checkTimeout = checkTimeout
	var burst []<-chan entity.Outcome
	for range 100 {
		burst = append(burst, fx.beginCheck("ann", "slow"))
	}
	for _, over := range burst {
		wait(t, over)
	}
	close(free)
	if asked.Load() > breakerThreshold {
		t.Errorf("the endpoint has got %d checks of one sender at once", asked.Load())
	}
	fx.checkTimeout = testTimeout
	for range 2 * breakerThreshold {
		fx.checked("what the endpoint fails at")
	}
	working.Store(true)
	if out := wait(t, fx.beginCheck("bob", "hello")); out.Err != nil {
		t.Errorf("somebody else gets %v, want an answer", out.Err)
	}
}

func TestCheck_OneAtATimePerSender(t *testing.T) {
	t.Parallel()
	var working atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		defer working.Add(-1)
		if working.Add(1) > 1 {
			t.Error("it gets several")
		}
		time.Sleep(20 * time.Millisecond)
	}))
	defer server.Close()
	fx := serving(t, map[string]outbound.Webhook{"acme": checking(server.URL)})
	for range 2 { // The limit still applies after fast responses, because later checks may be slower.
		for _, over := range []<-chan entity.Outcome{fx.beginCheck("ann", "one"), fx.beginCheck("ann", "two")} {
			wait(t, over)
		}
	}
}
