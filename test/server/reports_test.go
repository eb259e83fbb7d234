package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith/gateway/httpapi"
	"kith/internal/server/servertest"
)

func TestReports_OperatorHandlesEscalation(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	heard := make(chan string, 1)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "report.escalated") && len(heard) == 0 {
			heard <- string(body)
		}
	}))
	t.Cleanup(hook.Close)
	s.setWebhook(hook.URL)
	var tribe struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Tribes.Create", `{"request_id":"1","name":"Paddlers","visibility":"PUBLIC"}`, &tribe)
	ann, bob, file := s.clientFor(t, "ann"), s.clientFor(t, "bob"), strings.Repeat("evidence", 600_000) // Two pieces.
	bob.call("Groups.Join", `{"conversation_id":%s}`, tribe.ID)
	ref := ann.upload([]byte(file), "name=a.txt")
	seq := s.sendContent(t, "ann", tribe.ID, `{"file":{"media":{"ref":%q}}}`, ref)
	bob.call("Reports.Send", `{"conversation_id":%s,"seq":%d,"reason":"CHILD_SAFETY"}`, tribe.ID, seq)
	ann.call("Messages.Revoke", `{"conversation_id":%s,"seq":%d}`, tribe.ID, seq)
	select {
	case body := <-heard:
		if !strings.Contains(body, tribe.ID.String()) || strings.Contains(body, "bob") {
			t.Errorf("the webhook gets %s, want the tribe and not the reporter", body)
		}
	case <-time.After(servertest.Timeout):
		t.Fatal("the webhook hears nothing")
	}

	key := httpClient{t, s.HTTPURL(), bearer(s.runKey(t, httpapi.KeysRequest{Create: "desk", Scopes: []string{"moderate"}}, ""))}
	key.request("GET", fmt.Sprintf("/v1/files/%s?conversation_id=%s", ref, tribe.ID), nil).Want(t, 200, "evidence")
	p := s.openConsole(t)
	var waiting struct{ Items []struct{ Case uint64 } }
	if list := p.request("/admin/reports", "{}", &waiting); !strings.Contains(list, "Paddlers") || !strings.Contains(p.request("/admin/overview", "{}"), "Reports need review") {
		t.Fatalf("the console lists %s, or has no notice", list)
	}
	which, got := fmt.Sprintf(`"conversation":%s,"case":%d`, tribe.ID, waiting.Items[0].Case), ""
	for from, more := 0, true; more; from++ {
		var piece struct {
			Data []byte
			More bool
		}
		p.request("/admin/reports/file", fmt.Sprintf(`{%s,"ref":%q,"from":%d}`, which, ref, from), &piece)
		got, more = got+string(piece.Data), piece.More
	}
	if got != file || s.metric(t, "kith_reports_waiting", "true") != 1 {
		t.Errorf("the console has %d bytes of %d, or the metric is not 1", len(got), len(file))
	}
	for _, action := range []string{"hide", "dissolve", "dismiss"} {
		p.request("/admin/reports/decide", fmt.Sprintf(`{%s,"do":%q}`, which, action))
	}
	p.await("/admin/reports", `"items":[]`)
	if _, err := s.Call("bob", "Tribes.Get", fmt.Sprintf(`{"conversation_id":%s}`, tribe.ID)); err == nil {
		t.Error("the tribe is still there")
	}
	if looks := p.request("/admin/inspections", ""); !strings.Contains(looks, "viewed a report") || !strings.Contains(looks, "asked to delete a tribe") {
		t.Errorf("recorded: %s", looks)
	}
}
