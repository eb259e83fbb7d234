package server

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

func TestStreamMessage_Endings(t *testing.T) {
	errModel := errors.New("the model is down")
	for name, test := range map[string]struct {
		steps      []any  // pieces, pauses and errors
		firstWrite string // the error of the first write
		calls      []string
		result     StreamResult
		err        error
	}{
		"rate limit and silence": {
			steps:      []any{"a", "b\xe2", time.Second / 2, "\x82\xac", 25050 * time.Millisecond, "c"},
			firstWrite: `{"code": "exhausted"}`,
			calls:      []string{"ab", "ab€", "ab€", "ab€c ENDING_UNSPECIFIED"},
		},
		"too large": {
			steps:  []any{strings.Repeat("€", 11_000), errModel},
			calls:  []string{strings.Repeat("€", 10_922) + " TOO_LARGE"},
			result: StreamResult{TooLarge: true},
		},
		"failed source": {steps: []any{"a", errModel}, calls: []string{"a FAILED"}, err: errModel},
		"stopped": {
			steps:      []any{"a", time.Second, "b", errModel},
			firstWrite: `{"code": "expired", "reason": "stream_ended"}`,
			calls:      []string{"a"},
			result:     StreamResult{Ended: true},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var calls []string
			c := clientOf(func(r *http.Request) (*http.Response, error) {
				body, err := io.ReadAll(r.Body)
				switch r.URL.Path {
				case "/v1/Streams.Write":
					var req api.WriteStreamRequest
					err = proto.Unmarshal(body, &req)
					calls = append(calls, req.Text)
					if len(calls) == 1 && test.firstWrite != "" {
						return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(test.firstWrite))}, err
					}
				case "/v1/Streams.Finish":
					var req api.FinishStreamRequest
					err = proto.Unmarshal(body, &req)
					calls = append(calls, req.Text+" "+req.Ending.String())
				}
				return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
			})
			pieces := func(yield func(string, error) bool) {
				for _, step := range test.steps {
					text, _ := step.(string)
					err, _ := step.(error)
					if pause, ok := step.(time.Duration); ok {
						time.Sleep(pause)
					} else if !yield(text, err) {
						return
					}
				}
			}
			result, err := c.AsUser("agent").StreamMessage(t.Context(), 1, pieces, StreamOptions{})
			if result != test.result || !errors.Is(err, test.err) || !slices.Equal(calls, test.calls) {
				t.Errorf("%s: %+v, %v after %.40q, want %+v, %v after %.40q", name, result, err, calls, test.result, test.err, test.calls)
			}
		})
	}
}
