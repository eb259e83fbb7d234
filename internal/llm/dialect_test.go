package llm_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/llm"
)

func TestChat_AdaptsToRejectedParameters(t *testing.T) {
	const rename = "Unsupported parameter: 'max_tokens'. Use 'max_completion_tokens' instead."
	for _, c := range []struct {
		name     string
		status   int
		rejects  map[string]string // error messages by parameter
		requests int               // for two questions
		limit    string            // the token limit's name in the last request
		err      string
	}{
		{"max_tokens", 400, map[string]string{"max_tokens": rename}, 3, "max_completion_tokens", "<nil>"},
		{"error code only", 400, map[string]string{"max_tokens": "unsupported_parameter max_tokens"}, 3, "max_completion_tokens", "<nil>"},
		{"stream_options", 422, map[string]string{"stream_options": "extra field stream_options"}, 3, "max_tokens", "<nil>"},
		{"both", 400, map[string]string{"max_tokens": rename, "stream_options": "stream_options"}, 4, "max_completion_tokens", "<nil>"},
		{"the retry fails too", 400, map[string]string{"model": rename}, 4, "max_completion_tokens", "400 (max_tokens, max_completion_tokens)"},
		{"a bad value", 400, map[string]string{"max_tokens": "max_tokens is too large"}, 2, "max_tokens", "400 (max_tokens)"},
		{"another error", 404, map[string]string{"model": secret + " model_not_found"}, 2, "max_tokens", "404 (model_not_found)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := fakemodel.New()
			s.Script = func(n int, w http.ResponseWriter, _ *http.Request) bool {
				for parameter, message := range c.rejects {
					if strings.Contains(string(s.Requests()[n].Body), parameter) {
						http.Error(w, message, c.status)
						return true
					}
				}
				return false
			}
			client := connect(t, s, llm.Limits{})
			req := question("repeat: Six")
			req.MaxTokens = 50
			for range 2 {
				if _, _, err := chat(t, client, req); !strings.HasSuffix(fmt.Sprint(err), c.err) {
					t.Errorf("error = %v, want %s", err, c.err)
				}
			}
			sent := s.Requests()
			if last := string(sent[len(sent)-1].Body); len(sent) != c.requests || !strings.Contains(last, `"`+c.limit+`":50`) {
				t.Errorf("got %d requests ending with %s, want %d and %s", len(sent), last, c.requests, c.limit)
			}
		})
	}
}

func TestChat_WaitsWhileModelLoads(t *testing.T) {
	t.Parallel()
	loading := answers(503, "application/json", `{"error":{"message":"Loading model","type":"unavailable_error","code":503}}`)
	s := &fakemodel.Server{Script: func(n int, w http.ResponseWriter, r *http.Request) bool {
		if n == 0 {
			loading(w, r)
		}
		return n == 0
	}}
	if got, _, err := chat(t, connect(t, s, llm.Limits{}), question("repeat: Six")); got != "Six" || err != nil {
		t.Errorf("got %q, %v, want the answer", got, err)
	}
	_, _, err := chat(t, connect(t, scripted(loading), llm.Limits{FirstToken: 100 * time.Millisecond}), question("When?"))
	sameError(t, err, llm.ErrSilent)
}
