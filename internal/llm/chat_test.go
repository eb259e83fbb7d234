package llm_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/llm"
)

const (
	key = "sk-the-key"
	// secret is a text that misbehaving servers send. It must never appear in an error.
	secret = "what-the-provider-said"
)

// connect returns a client of a fake model. The server waits for its handlers when the test ends, so every test also
// checks that the client disconnects.
func connect(t *testing.T, s *fakemodel.Server, l llm.Limits) *llm.Client {
	t.Helper()
	s.Key = key
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte(key+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := llm.New(llm.Endpoint{URL: server.URL + "/" + secret + "/v1/", Model: "m", KeyFile: file}, l)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func scripted(h http.HandlerFunc) *fakemodel.Server {
	return &fakemodel.Server{Script: func(_ int, w http.ResponseWriter, r *http.Request) bool {
		h(w, r)
		return true
	}}
}

func question(text string) llm.Request {
	return llm.Request{Messages: []llm.Message{{Role: "user", Content: text}}}
}

func chat(t *testing.T, c *llm.Client, req llm.Request) (string, llm.Result, error) {
	var text strings.Builder
	r, err := c.Chat(t.Context(), req, func(piece string) error {
		if piece == "" || !utf8.ValidString(piece) {
			t.Errorf("piece = %q, want whole characters", piece)
		}
		text.WriteString(piece)
		return nil
	})
	return text.String(), r, err
}

func piece(content string) string {
	return `data: {"choices":[{"delta":{"content":"` + content + `"}}]}` + "\n\n"
}

const (
	finished = `data: {"choices":[{"delta":{},"finish_reason":"stop"}]}` + "\n\n"
	done     = "data: [DONE]\n\n"
)

// streams returns a handler that sends beginning, and then repeats rest[0], if given, until the client disconnects.
func streams(beginning string, rest ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprint(w, beginning)
		for w.(http.Flusher).Flush(); len(rest) > 0 && r.Context().Err() == nil; w.(http.Flusher).Flush() {
			fmt.Fprint(w, rest[0])
			if rest[0] == "" {
				<-r.Context().Done()
			}
		}
	}
}

func answers(status int, kind, body string, fields ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", kind)
		if len(fields) > 0 {
			w.Header().Set(fields[0], fields[1])
		}
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func hangsUp(after http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		after(w, r)
		panic(http.ErrAbortHandler)
	}
}

// sameError checks that got matches want and contains no text from the provider.
func sameError(t *testing.T, got, want error) {
	t.Helper()
	var f, wanted *llm.ProviderError
	if errors.As(want, &wanted) && errors.As(got, &f) {
		if f.Status != wanted.Status || f.Transient != wanted.Transient || f.RetryAfter != wanted.RetryAfter {
			t.Errorf("failure = %#v, want %#v", f, wanted)
		}
	} else if !errors.Is(got, want) {
		t.Errorf("error = %v, want %v", got, want)
	}
	if text := fmt.Sprintf("%v %#v", got, got); strings.Contains(text, secret) || strings.Contains(text, key) {
		t.Errorf("error = %s, want nothing of the provider in it", text)
	}
}

func TestChat_MisbehavingServers(t *testing.T) {
	const jsonType, complaint = "application/json", `{"error":{"message":"` + secret + key + `"}}`
	brokenOff := &llm.ProviderError{Status: 200, Transient: true}
	malformed := &llm.ProviderError{Status: 200}
	cases := []struct {
		name   string
		server http.HandlerFunc
		text   string
		err    error
	}{
		{"never stops", streams("", piece("aé")), strings.Repeat("aé", 33) + "a", llm.ErrTooLarge},
		{"the limit is inside a character", streams("", piece("世")), strings.Repeat("世", 33), llm.ErrTooLarge},
		{"exactly the limit", streams(piece(strings.Repeat("a", 100)) + done), strings.Repeat("a", 100), nil},
		{"never stops thinking", streams("", `data: {"choices":[{"delta":{"reasoning_content":"hm"}}]}`+"\n\n"), "", llm.ErrTooLarge},
		{"never stops calling", streams("", `data: {"choices":[{"delta":{"tool_calls":[{}]}}]}`+"\n\n"), "", llm.ErrTooLarge},
		{
			"endless arguments",
			streams("", `data: {"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"a"}}]}}]}`+"\n\n"),
			"",
			llm.ErrTooLarge,
		},
		{"falls silent", streams(piece("a"), ""), "a", llm.ErrSilent},
		{"only comments", streams(piece("a"), ": ping\n\n"), "a", llm.ErrSilent},
		{"only empty pieces", streams(piece("a"), piece("")), "a", llm.ErrSilent},
		{"the same call for ever", streams("", `data: {"choices":[{"delta":{"tool_calls":[{"index":0,"id":"a"}]}}]}`+"\n\n"), "", llm.ErrSilent},
		{"stays after the last piece", streams(piece("a")+finished, ""), "a", nil},
		{"stays after the end", streams(piece("a")+done, ""), "a", nil},
		{"no DONE", streams(piece("a") + finished), "a", nil},
		{
			"other spellings",
			streams(
				"\xef\xbb\xbfdata:{\"choices\":\r\ndata: [{\"delta\":{\"content\":\"a\\n\"}}],\"error\":null}\r\nid: 1\r\n\r\ndata:[DONE]",
			),
			"a\n",
			nil,
		},
		{"a second choice", streams(`data: {"choices":[{"index":1,"delta":{"content":"b"}}]}` + "\n\n" + piece("a") + done), "a", nil},
		{"a refusal", streams(`data: {"choices":[{"delta":{"content":null,"refusal":"No."}}]}` + "\n\n" + done), "No.", nil},

		{"broken JSON", streams(piece("a") + "data: {" + secret + "\n\n" + piece("b") + done), "a", malformed},
		{"content of another type", streams(`data: {"choices":[{"delta":{"content":7}}]}` + "\n\n" + done), "", malformed},
		{"an endless line", streams(piece("a")+"data: ", strings.Repeat("x", 1<<16)), "a", malformed},
		{"an endless event", streams(piece("a"), "data: "+strings.Repeat("x", 1<<16)+"\n"), "a", malformed},
		{"an error in the stream", streams(piece("a") + "data: " + complaint + "\n\n" + done), "a", brokenOff},
		{"ends in the middle", streams(piece("a")), "a", brokenOff},
		{"cut in a line", hangsUp(streams(piece("a") + `data: {"choi`)), "a", brokenOff},
		{"cut before the header", hangsUp(func(http.ResponseWriter, *http.Request) {}), "", &llm.ProviderError{Transient: true}},

		{"an emoji in two halves", streams(piece(`a\ud83d`) + piece("") + piece(`\ude00b`) + done), "a😀b", nil},
		{"an emoji in four bytes", streams(piece("a\xf0") + piece("\x9f") + piece("\x98") + piece("\x80b") + done), "a😀b", nil},
		{"halves that stay alone", streams(piece(`\ud83da\ude00\ud83d`) + piece(`\ud83d\ude00`) + piece("\xf0\x9f") + piece("b") + done), "�a��😀�b", nil},
		{"half an emoji at the end", streams(piece(`a\ud83d`) + done), "a�", nil},

		{"401", answers(401, jsonType, complaint), "", &llm.ProviderError{Status: 401}},
		{"429", answers(429, jsonType, complaint, "Retry-After", "7"), "", &llm.ProviderError{Status: 429, Transient: true, RetryAfter: 7 * time.Second}},
		{
			"429 for ever",
			answers(429, jsonType, complaint, "Retry-After", "99999999999"),
			"",
			&llm.ProviderError{Status: 429, Transient: true, RetryAfter: time.Hour},
		},
		{"500", answers(500, "text/html", secret), "", &llm.ProviderError{Status: 500, Transient: true}},
		{"a redirect", answers(307, "text/html", secret, "Location", "/v1/chat/completions"), "", &llm.ProviderError{Status: 307}},
		{"a page of HTML", answers(200, "text/html", "<h1>"+secret), "", malformed},
		{"HTML that says it is JSON", answers(200, jsonType, "<h1>"+secret), "", malformed},
		{"JSON without an answer", answers(200, jsonType, "{}"), "", malformed},
		{"an error with 200", answers(200, jsonType, complaint), "", brokenOff},
		{"a whole reply", answers(200, jsonType, `{"choices":[{"message":{"content":"whole"},"finish_reason":"stop"}]}`), "whole", nil},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			l := llm.Limits{Bytes: 100, Total: time.Minute}
			if c.err == llm.ErrSilent || strings.HasPrefix(c.name, "stays") {
				l.Silence = time.Second
				t.Parallel()
			}
			s := scripted(c.server)
			text, r, err := chat(t, connect(t, s, l), question("hello"))
			sameError(t, err, c.err)
			if text != c.text || (r.Finish == "") != (err != nil) || len(s.Requests()) != 1 {
				t.Errorf("text = %q, result = %+v after %d requests, want %q after one", text, r, len(s.Requests()), c.text)
			}
		})
	}
}

func TestChat_RejectsHugeLine(t *testing.T) {
	var sent atomic.Int64
	t.Cleanup(func() { // This runs after the server has stopped.
		if sent.Load() > 64<<20 {
			t.Errorf("the server could send %d bytes, want only what fits into buffers", sent.Load())
		}
	})
	c := connect(t, scripted(func(w http.ResponseWriter, r *http.Request) {
		streams("data: ")(w, r)
		for err := error(nil); err == nil && sent.Add(1<<16) < 1<<30; {
			_, err = io.WriteString(w, strings.Repeat("x", 1<<16))
		}
	}), llm.Limits{})
	_, _, err := chat(t, c, question("hello"))
	sameError(t, err, &llm.ProviderError{Status: 200})
}

func TestChat_SlowStreamTimesOut(t *testing.T) {
	text, r, err := chat(t, connect(t, &fakemodel.Server{Pace: time.Millisecond}, llm.Limits{Total: time.Second}), question("never stop"))
	sameError(t, err, llm.ErrTooLong)
	if !strings.HasPrefix(text, fakemodel.Preface+" 1 2") || r.CompletionTokens == 0 || r.PromptTokens == 0 {
		t.Errorf("text = %.50q, result = %+v, want the beginning and estimated tokens", text, r)
	}
}

func TestChat_SlowReaderIsNotIdleTimeout(t *testing.T) {
	const silence = 500 * time.Millisecond
	c := connect(t, &fakemodel.Server{Pace: time.Millisecond}, llm.Limits{Silence: silence})
	first := true
	_, err := c.Chat(t.Context(), question("count to 3"), func(string) error {
		if first {
			first = false
			<-time.After(2 * silence)
		}
		return nil
	})
	sameError(t, err, nil)
}

func TestChat_CallerCanCancel(t *testing.T) {
	c := connect(t, fakemodel.New(), llm.Limits{})
	enough := errors.New("enough")
	_, err := c.Chat(t.Context(), question("never stop"), func(string) error { return enough })
	sameError(t, err, enough)
	ctx, cancel := context.WithCancelCause(t.Context())
	pieces := 0
	_, err = c.Chat(ctx, question("never stop"), func(string) error {
		pieces++
		cancel(enough)
		return nil
	})
	sameError(t, err, enough)
	if pieces != 1 {
		t.Errorf("pieces = %d, want none after the end", pieces)
	}
}

func TestChat_SendsOnlyRequestAndKey(t *testing.T) {
	s := fakemodel.New()
	req := llm.Request{MaxTokens: 50, Messages: []llm.Message{
		{Role: "user", Content: `{"source":1,"from":"Ann","text":"The ferry leaves at nine"}` + "\n" + `{"source":2,"from":"Bob","text":"Bring tea"}`},
		{Role: "user", Content: "When is the ferry?"},
	}}
	text, r, err := chat(t, connect(t, s, llm.Limits{}), req)
	if want := fakemodel.Preface + " This is closest to your question:\n\nAnn: “The ferry leaves at nine” [1]"; text != want || err != nil {
		t.Errorf("answer = %q, %v, want %q", text, err, want)
	}
	if want := (llm.Result{Finish: "stop", PromptTokens: 11, CompletionTokens: 19}); !reflect.DeepEqual(r, want) {
		t.Errorf("result = %+v, want %+v", r, want)
	}
	left := s.Requests()[0]
	messages, _ := json.Marshal(req.Messages)
	if want := `{"model":"m","messages":` + string(messages) +
		`,"max_tokens":50,"stream":true,"stream_options":{"include_usage":true}}`; string(left.Body) != want {
		t.Errorf("body = %s, want %s", left.Body, want)
	}
	left.Header.Del("Content-Length")
	if want := (http.Header{
		"Authorization": {"Bearer " + key},
		"Content-Type":  {"application/json"},
		"User-Agent":    {"Kith"},
	}); !reflect.DeepEqual(left.Header, want) {
		t.Errorf("header = %v, want %v", left.Header, want)
	}
}

func TestChat_AssemblesToolCalls(t *testing.T) {
	req := question(`weather {"city":"Tromsø","days":2} and clock {"zone":"😀"}`)
	req.Tools = []llm.Tool{{Function: llm.Function{Name: "weather"}}, {Function: llm.Function{Name: "clock"}}, {Function: llm.Function{Name: "other"}}}
	_, r, err := chat(t, connect(t, fakemodel.New(), llm.Limits{}), req)
	want := `tool_calls [{call_1_0 function {weather {"city":"Tromsø","days":2}} {{}}} {call_1_1 function {clock {"zone":"😀"}} {{}}}] <nil>`
	if got := fmt.Sprint(r.Finish, " ", r.ToolCalls, err); got != want {
		t.Errorf("result = %s, want %s", got, want)
	}
}

func TestChat_ThousandConcurrentStreams(t *testing.T) {
	const streams = 1000
	var arrived atomic.Int32
	all := make(chan struct{})
	c := connect(t, &fakemodel.Server{DiscardRequests: true, Script: func(_ int, _ http.ResponseWriter, r *http.Request) bool {
		if arrived.Add(1) == streams {
			close(all)
		}
		select {
		case <-all:
		case <-r.Context().Done():
		}
		return false
	}}, llm.Limits{})
	var wg sync.WaitGroup
	for i := range streams {
		wg.Go(func() {
			want := fmt.Sprint("this is ", i)
			if text, _, err := chat(t, c, question("repeat: "+want)); text != want || err != nil {
				t.Errorf("answer = %q, %v, want %q", text, err, want)
			}
		})
	}
	wg.Wait()
}

func TestChat_StripsInvisibleCharacters(t *testing.T) {
	bodies := make(chan string, 1)
	c := connect(t, scripted(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A truncated body fails the check below.
		bodies <- string(body)
	}), llm.Limits{})
	req := question("he\U000E0062\U000E0061\U000E0064\U000E0100llo ❤️ \\udb40\\udc62")
	req.ResponseFormat = json.RawMessage(`{"title":"fo\uDB40\udc62rm"}`)
	_, _, _ = chat(t, c, req) // The server gives no answer.
	if got := <-bodies; !strings.Contains(got, `"hello ❤️ \\udb40\\udc62"`) || !strings.Contains(got, `"form"`) {
		t.Errorf("the model got %+q, want only what can be seen", got)
	}
}
