package httpapi

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

const hello = `{"conversation_id":5,"request_id":"r1","content":{"text":{"text":"hello"}}}`

func TestCall_JSON(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != "application/json" {
		t.Fatalf("status = %d, Content-Type %q: %s", resp.StatusCode, resp.Header.Get("Content-Type"), body)
	}
	if want := `{"seq":7,"at":1700000000000}`; string(body) != want {
		t.Errorf("body = %s, want %s", body, want)
	}
	c := fx.node.asked("Messages.Send")[0]
	if want := entity.Conversation(1, 5); c.To != want {
		t.Errorf("To = %v, want %v", c.To, want)
	}
	if c.Caller.User != "ann" || c.Caller.Device != "phone" || c.Caller.Tenant != 1 || c.RequestID != "r1" {
		t.Errorf("call = %+v, want ann's, on the phone, with request id r1", c)
	}
	if got := c.Req.(*pb.SendRequest).GetContent().GetText().GetText(); got != "hello" {
		t.Errorf("text = %q, want hello", got)
	}
}

func TestCall_Protobuf(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	req, err := proto.Marshal(&pb.SendRequest{ConversationId: 5, RequestId: "r1"})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"application/protobuf", "application/x-protobuf"} {
		r := fx.request(t, "Messages.Send", string(req))
		r.Header.Set("Content-Type", name)
		resp, body := do(t, r)
		var reply pb.SendResponse
		if err := proto.Unmarshal(body, &reply); err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("status %d, %v: %q", resp.StatusCode, err, body)
		}
		if reply.Seq != 7 || resp.Header.Get("Content-Type") != "application/protobuf" {
			t.Errorf("seq = %d, Content-Type %q, want 7 in application/protobuf", reply.Seq, resp.Header.Get("Content-Type"))
		}
	}
}

func TestCall_NegotiatesResponseType(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	r := fx.request(t, "Messages.Send", hello)
	r.Header.Set("Accept", "application/protobuf")
	resp, body := do(t, r)
	var reply pb.SendResponse
	if err := proto.Unmarshal(body, &reply); err != nil || reply.Seq != 7 {
		t.Errorf("%s: seq = %d (%v), want 7", resp.Header.Get("Content-Type"), reply.Seq, err)
	}
}

func TestCall_EmptyBody(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	r := fx.request(t, "Messages.History", "")
	r.Header.Del("Content-Type")
	resp, body := do(t, r)
	// An error about the missing conversation_id shows that the request got as far as validation.
	p := wantProblem(t, resp, body, http.StatusBadRequest, "invalid")
	if !strings.Contains(p.Detail, "conversation_id") {
		t.Errorf("detail = %q, want it to name conversation_id", p.Detail)
	}
}

func TestCall_MapsCodesToStatuses(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	for code := entity.Internal; code <= entity.Unknown; code++ {
		fx.node.answers(refusing(&entity.Error{Code: code, Msg: "a sentence about " + code.String()}))
		resp, body := do(t, fx.request(t, "Messages.Send", hello))
		p := wantProblem(t, resp, body, code.HTTP(), code.String())
		if want := "a sentence about " + code.String(); p.Detail != want {
			t.Errorf("detail = %q, want %q", p.Detail, want)
		}
		wantsRetry := code == entity.Exhausted || code == entity.Overloaded || code == entity.Unknown
		if got := resp.Header.Get("Retry-After"); (got == "1") != wantsRetry {
			t.Errorf("%v: Retry-After = %q, want it: %v", code, got, wantsRetry)
		}
		if got := resp.Header.Get("WWW-Authenticate"); (got != "") != (code == entity.Unauthorized) {
			t.Errorf("%v: WWW-Authenticate = %q", code, got)
		}
	}
}

func TestCall_InvalidHTTP(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	cases := []struct {
		name   string
		change func(*http.Request)
		status int
		code   string
		detail string // a substring of the problem's detail
	}{
		{"no such path", func(r *http.Request) { r.URL.Path = "/v2/Messages.Send" }, 404, "unsupported", "GET /v1/"},
		{"no such method", func(r *http.Request) { r.URL.Path = "/v1/Messages.Sing" }, 404, "unsupported", "GET /v1/"},
		{"a method for entities only", func(r *http.Request) { r.URL.Path = "/v1/Devices.Connect" }, 404, "unsupported", "GET /v1/"},
		{"an encoded path", func(r *http.Request) { r.URL.RawPath = "/v1/%4dessages.Send" }, 404, "unsupported", "GET /v1/"},
		{"a path to be cleaned", func(r *http.Request) { r.URL.Path = "/v1/x/../Messages.Send" }, 404, "unsupported", "GET /v1/"},
		{"GET", func(r *http.Request) { r.Method = "GET" }, 405, "unsupported", "POST"},
		{"PUT", func(r *http.Request) { r.Method = "PUT" }, 405, "unsupported", "POST"},
		{"POST of a page", func(r *http.Request) { r.URL.Path = "/v1/" }, 405, "unsupported", "GET"},
		{"a form", func(r *http.Request) { r.Header.Set("Content-Type", "application/x-www-form-urlencoded") }, 415, "unsupported", "application/json"},
		{"no type", func(r *http.Request) { r.Header.Del("Content-Type") }, 415, "unsupported", "application/json"},
		{"Latin", func(r *http.Request) { r.Header.Set("Content-Type", "application/json; charset=latin1") }, 415, "unsupported", "utf-8"},
		{"compressed", func(r *http.Request) { r.Header.Set("Content-Encoding", "gzip") }, 415, "unsupported", "compressed"},
		{"an answer in XML", func(r *http.Request) { r.Header.Set("Accept", "text/xml") }, 406, "unsupported", "application/json"},
		{"no JSON", body(`{"conversation_id":`), 400, "invalid", ""},
		{"two values", body(`{} {}`), 400, "invalid", ""},
		{"an unknown field", body(`{"conversation_id":5,"colour":"red"}`), 400, "invalid", "colour"},
		{"an unknown field below", body(`{"content":{"text":{"tone":"warm"}}}`), 400, "invalid", "tone"},
		{"text that is not UTF-8", body("{\"request_id\":\"\xff\"}"), 400, "invalid", ""},
		{"no conversation", body(`{"request_id":"r"}`), 400, "invalid", "conversation_id"},
		{"a request id that is too long", body(`{"conversation_id":5,"request_id":"` + strings.Repeat("x", 65) + `"}`), 400, "invalid", "request_id"},
		{"invalid protobuf", func(r *http.Request) {
			body("\xff\xff")(r)
			r.Header.Set("Content-Type", "application/protobuf")
		}, 400, "invalid", ""},
		{"no token", func(r *http.Request) { r.Header.Del("Authorization") }, 401, "unauthorized", "Bearer"},
		{"another scheme", func(r *http.Request) { r.Header.Set("Authorization", "Basic YTpi") }, 401, "unauthorized", "Bearer"},
		{"an invalid token", func(r *http.Request) { r.Header.Set("Authorization", "Bearer x") }, 401, "unauthorized", "JWT"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			r := fx.request(t, "Messages.Send", hello)
			c.change(r)
			resp, body := do(t, r)
			p := wantProblem(t, resp, body, c.status, c.code)
			if !strings.Contains(p.Detail, c.detail) {
				t.Errorf("detail = %q, want %q in it", p.Detail, c.detail)
			}
			if got := resp.Header.Get("Allow"); (got != "") != (c.status == 405) {
				t.Errorf("Allow = %q", got)
			}
			if got := resp.Header.Get("WWW-Authenticate"); (got != "") != (c.status == 401) {
				t.Errorf("WWW-Authenticate = %q", got)
			}
		})
	}
	if got := fx.node.asked("Messages.Send"); len(got) > 0 {
		t.Errorf("%d of these were called, want none", len(got))
	}
}

// body replaces the body of a request.
func body(s string) func(*http.Request) {
	return func(r *http.Request) {
		r.Body = io.NopCloser(strings.NewReader(s))
		r.ContentLength = int64(len(s))
	}
}

func TestCall_HidesInternalMethods(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	_, none := do(t, fx.request(t, "Devices.Disconnect", "{}"))
	_, internal := do(t, fx.request(t, "Devices.Connect", "{}"))
	var a, b Problem
	if err := json.Unmarshal(none, &a); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(internal, &b); err != nil {
		t.Fatal(err)
	}
	a.Instance, b.Instance = "", ""
	if !reflect.DeepEqual(a, b) {
		t.Errorf("answers differ: %+v and %+v", a, b)
	}
}

func TestCall_IdempotencyKey(t *testing.T) {
	t.Parallel()
	const without = `{"conversation_id":5}`
	cases := []struct {
		name, method, body, key string
		want                    string // the request id of the call
		status                  int
	}{
		{"an id for a request without one", "Messages.Send", without, "k1", "k1", 200},
		{"the same id twice", "Messages.Send", hello, "r1", "r1", 200},
		{"two different ids", "Messages.Send", hello, "r2", "", 400},
		{"neither", "Messages.Send", without, "", "", 200},
		{"too long", "Messages.Send", without, strings.Repeat("x", 65), "", 400},
		{"a query without an id", "Messages.History", without, "k1", "", 200},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			fx := start(t, nil)
			r := fx.request(t, c.method, c.body)
			if c.key != "" {
				r.Header.Set("Idempotency-Key", c.key)
			}
			resp, body := do(t, r)
			if resp.StatusCode != c.status {
				t.Fatalf("status = %d, want %d: %s", resp.StatusCode, c.status, body)
			}
			calls := fx.node.asked(c.method)
			if len(calls) != 200/c.status {
				t.Fatalf("%d calls, want %d", len(calls), 200/c.status)
			}
			if len(calls) > 0 && calls[0].RequestID != c.want {
				t.Errorf("RequestID = %q, want %q", calls[0].RequestID, c.want)
			}
		})
	}
}

func TestRegistration_IsCached(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	for range 3 {
		do(t, fx.request(t, "Messages.Send", hello))
	}
	connects := fx.node.asked(connectName)
	if len(connects) != 1 {
		t.Fatalf("%d connects, want 1", len(connects))
	}
	if c := connects[0]; c.To != entity.User(1, "ann") || c.Caller.Device != "phone" || c.RequestID != "" {
		t.Errorf("connect = %+v, want one to ann, of the phone", c)
	}
	// Another device, and a user with the same name in another tenant, are registered
	// separately.
	for _, token := range []string{fx.token(t, "one", "ann", "laptop"), fx.token(t, "two", "ann", "phone")} {
		r := fx.request(t, "Messages.Send", hello)
		r.Header.Set("Authorization", "Bearer "+token)
		do(t, r)
	}
	if got := len(fx.node.asked(connectName)); got != 3 {
		t.Errorf("%d connects, want 3", got)
	}
}

// refusingSubmitter is a Submitter that can refuse Devices.Connect.
type refusingSubmitter struct {
	*fakeNode
	refuse atomic.Pointer[entity.Error] // if nil, Devices.Connect succeeds
}

func (s *refusingSubmitter) Submit(c *entity.Call, done func(entity.Result)) {
	refusal := s.refuse.Load()
	switch {
	case c.Method.Name != connectName || refusal == nil:
		s.fakeNode.Submit(c, done)
	case refusal.Code == entity.Restricted: // The device is registered.
		go done(entity.Result{Reply: &pb.ConnectDeviceResponse{Required: refusal.Proto()}})
	default:
		refusing(refusal)(c, done)
	}
}

func TestRegistration_RefusalIsNotCached(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	s := &refusingSubmitter{fakeNode: fx.node}
	s.refuse.Store(&entity.Error{Code: entity.Denied, Msg: "new devices are not accepted"})
	fx.server.submitter = s
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	p := wantProblem(t, resp, body, http.StatusForbidden, "denied")
	if p.Detail != "new devices are not accepted" || len(fx.node.asked("Messages.Send")) != 0 {
		t.Errorf("detail = %q and %d sends, want the refusal and none", p.Detail, len(fx.node.asked("Messages.Send")))
	}
	// Even if the registration's outcome is unknown, the request itself has not run, so the client can safely retry.
	s.refuse.Store(&entity.Error{Code: entity.Unknown, Msg: "there was no answer in time"})
	resp, body = do(t, fx.request(t, "Messages.Send", hello))
	wantProblem(t, resp, body, http.StatusServiceUnavailable, "overloaded")
	s.refuse.Store(nil)
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("status = %d, want 200: %s", resp.StatusCode, body)
	}
}

func TestCall_TimeoutIsUnknownOutcome(t *testing.T) {
	t.Parallel()
	fx := start(t, func(c *Config) { c.CallTimeout = 20 * time.Millisecond })
	late := make(chan func(entity.Result), 1)
	fx.node.answers(func(_ *entity.Call, done func(entity.Result)) { late <- done })
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	p := wantProblem(t, resp, body, http.StatusGatewayTimeout, "unknown")
	if !strings.Contains(p.Detail, "may have taken effect") {
		t.Errorf("detail = %q, want it to say that the outcome is unknown", p.Detail)
	}
	(<-late)(entity.Result{Reply: &pb.SendResponse{Seq: 9}}) // A late result must not block.
	resp, body = do(t, fx.request(t, "Messages.History", `{"conversation_id":5}`))
	wantProblem(t, resp, body, http.StatusServiceUnavailable, "overloaded") // A query changes nothing, so its outcome is not unknown.
	(<-late)(entity.Result{Reply: &pb.HistoryResponse{}})
	fx.node.answers(nil)
	if _, body := do(t, fx.request(t, "Messages.Send", hello)); !bytes.Contains(body, []byte(`"seq":7`)) {
		t.Errorf("the next answer = %s, want its own", body)
	}
}

func TestPanic_FailsOneRequest(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	panics := map[string]func(*entity.Call, func(entity.Result)){
		"in the submitter": func(*entity.Call, func(entity.Result)) { panic("cannot send hello") },
		"in the handler":   func(_ *entity.Call, done func(entity.Result)) { done(entity.Result{}) }, // There is no reply to encode.
	}
	for name, answer := range panics {
		for method, code := range map[string]entity.Code{"Messages.Send": entity.Unknown, "Messages.History": entity.Internal} {
			fx.node.answers(answer)
			req := hello
			if code == entity.Internal {
				req = `{"conversation_id":5}`
			}
			resp, body := do(t, fx.request(t, method, req))
			p := wantProblem(t, resp, body, code.HTTP(), code.String())
			if log := fx.log.String(); !strings.Contains(log, method) || !strings.Contains(log, p.Instance) || strings.Contains(log, "hello") {
				t.Errorf("%s: log = %s, want the method and the instance, and no content", name, log)
			}
		}
	}
	fx.node.answers(nil)
	if resp, _ := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("status = %d after the panics, want 200", resp.StatusCode)
	}
	if got := fx.counted(t, "kith_http_panics_total", ""); got != 4 {
		t.Errorf("kith_http_panics_total = %v, want 4", got)
	}
}

// A panic outside the handlers must be recovered too, or it would crash the process.
func TestPanic_OutsideHandlerClosesOneConnection(t *testing.T) {
	t.Parallel()
	fx := prepare(t, nil)
	fx.server.notFound = nil // This makes the code that counts and logs requests panic.
	for name, serve := range map[string]func(*fasthttp.RequestCtx){
		"a request":           fx.server.serve,
		"a malformed request": func(ctx *fasthttp.RequestCtx) { fx.server.serveMalformed(ctx, io.ErrUnexpectedEOF) },
	} {
		ctx := &fasthttp.RequestCtx{}
		ctx.Request.SetRequestURI("/hello")
		serve(ctx)
		if ctx.Response.StatusCode() != http.StatusInternalServerError || !ctx.Response.ConnectionClose() {
			t.Errorf("%s is answered with %v", name, &ctx.Response)
		}
	}
	if got := fx.counted(t, "kith_http_panics_total", ""); got != 2 || strings.Contains(fx.log.String(), "hello") {
		t.Errorf("kith_http_panics_total = %v, want 2; log = %s", got, fx.log.String())
	}
}

func TestMetrics_CountRequests(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	do(t, fx.request(t, "Messages.Send", hello))
	do(t, fx.request(t, "Messages.Send", "{"))
	do(t, fx.request(t, "Messages.Sing", "{}"))
	for labels, want := range map[string]float64{
		"code=200,method=Messages.Send": 1, "code=400,method=Messages.Send": 1, "code=404,method=none": 1,
	} {
		if got := fx.counted(t, "kith_http_requests_total", labels); got != want {
			t.Errorf("kith_http_requests_total{%s} = %v, want %v", labels, got, want)
		}
	}
	if got := fx.counted(t, "kith_http_request_seconds", "method=Messages.Send"); got != 2 {
		t.Errorf("kith_http_request_seconds has %v of Messages.Send, want 2", got)
	}
}

// A client may close its side of the stream and wait for the response. For the server
// this looks the same as a client that has disconnected.
func TestCall_HalfClosedConnectionGetsResponse(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	closed := make(chan struct{})
	calls := make(chan *entity.Call, 1)
	fx.node.answers(func(c *entity.Call, done func(entity.Result)) {
		calls <- c
		go func() {
			<-closed
			if c.Canceled() {
				done(entity.Result{Err: &entity.Error{Code: entity.Expired, Msg: "nobody waits for the answer"}})
				return
			}
			done(entity.Result{Reply: &pb.HistoryResponse{}})
		}()
	})
	c := fx.dial(t)
	if err := fx.request(t, "Messages.History", `{"conversation_id":5}`).Write(c); err != nil {
		t.Fatal(err)
	}
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	call := <-calls
	close(closed)
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	if answer.StatusCode != http.StatusOK {
		t.Errorf("the status is %d, want 200", answer.StatusCode)
	}
	if _, err := io.ReadAll(c); err != nil { // The connection ends after the response.
		t.Fatal(err)
	}
	if !call.Canceled() {
		t.Error("a caller who got the response still counts as waiting")
	}
}

func TestCall_ErrorHasReasonAndParams(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	resp, body := do(t, fx.request(t, "Messages.Send", `{"content":{"text":{"txt":"x"}}}`))
	wantProblem(t, resp, body, http.StatusBadRequest, "invalid")
	for _, want := range []string{`"reason":"unknown_field"`, `"params":{"field":"content.text.txt","valid_fields":"text, entities, preview"}`} {
		if !strings.Contains(string(body), want) {
			t.Errorf("body = %s, want it to contain %s", body, want)
		}
	}
	got, ok := client.Problem(resp, body).(*client.Error)
	if !ok || got.Reason != "unknown_field" || got.Params["field"] != "content.text.txt" || !strings.HasPrefix(got.Msg, "unknown field") {
		t.Errorf("the Go client decoded %#v, want the reason, params and message of %s", got, body)
	}
}
