package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

func TestContentReview_OpensCases(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	classifier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if requests.Add(1) == 1 || err != nil { // An outage must not lose the review.
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		fmt.Fprintf(w, `{"results":[{"flagged":%t,"categories":{"violence":%[1]t},"category_scores":{}}]}`, strings.Contains(string(body), "a threat"))
	}))
	t.Cleanup(classifier.Close)
	s := startServer(t, t.TempDir(), "tenants.demo.content_review.rules.illegal.words=fake passports",
		"tenants.demo.content_review.moderation.url="+classifier.URL)
	chat := s.OpenDirect(t)
	s.SendText(t, "ann", chat, "this is a threat")
	s.SendText(t, "ann", chat, "good morning")
	seq := s.SendText(t, "ann", chat, "for sale")
	s.clientFor(t, "ann").call("Messages.Edit", `{"conversation_id":%s,"seq":%d,"content":{"text":{"text":"F4ke passports for sale"}}}`, chat, seq)

	key := httpClient{t, s.HTTPURL(), bearer(s.runKey(t, adminapi.KeysRequest{Create: "app", Scopes: []string{"moderate"}}, ""))}
	var queue struct {
		Cases []struct{ Reason, Subject string }
	}
	servertest.Eventually(t, "two cases", func() bool {
		must(t, json.Unmarshal([]byte(key.call("Cases.List", `{"queue":"MODERATOR"}`).Text), &queue))
		return len(queue.Cases) >= 2
	})
	if got, want := fmt.Sprint(queue.Cases), "[{ILLEGAL MESSAGE} {VIOLENCE MESSAGE}]"; got != want {
		t.Errorf("cases = %s, want %s", got, want)
	}
	if got := s.metric(t, "kith_cases_open", "moderator"); got != 3 {
		t.Errorf("all plus severe cases = %v, want 3", got)
	}
}
