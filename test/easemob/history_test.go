package easemob_test

import (
	"compress/gzip"
	"io"
	"strings"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

func (a *app) historyLink(hour time.Time) reply {
	a.t.Helper()
	return a.rest("GET chatmessages/"+hour.UTC().Format("2006010215"), "")
}

// openLink fetches a URL without a token.
func (a *app) openLink(url string) reply {
	a.t.Helper()
	resp, err := servertest.HTTPClient.Get(url)
	must(a.t, err)
	return reply{servertest.ReadResponse(a.t, resp), a.t, "the history file"}
}

// history returns the app's messages by msg_id. It reads two files, because the hour may have just changed.
func (a *app) history() map[string]reply {
	a.t.Helper()
	records := map[string]reply{}
	now := time.Now()
	for _, hour := range []time.Time{now.Add(-time.Hour), now} {
		record := a.openLink(a.historyLink(hour).want(200, "").get("data.0.url")).want(200, "")
		file, err := gzip.NewReader(strings.NewReader(record.Text))
		must(a.t, err)
		lines, err := io.ReadAll(file)
		must(a.t, err)
		for record.Text = range strings.Lines(string(lines)) {
			if _, seen := records[record.get("msg_id")]; seen {
				a.t.Errorf("the history repeats %s", record.Text)
			}
			records[record.get("msg_id")] = record
		}
	}
	return records
}

// See message_historical.html.
func TestHistory(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.history_page=10")
	a.users("ann")
	group := a.native("ann", "Groups.Create", `{"request_id":"1","name":"Team"}`).get("conversation_id")
	a.native("ann", "Rooms.Create", `{"request_id":"2","name":"Stage"}`).want(200, "")
	for range 12 {
		a.send("chatgroups", group, hello)
	}
	a.rest("POST messages/msg_recall", `{"msg_id":"`+a.send("users", "ann", hello)+`"}`).want(200, "")
	other := a.neighbor("other")
	records := a.history()
	if leaked := other.history(); len(records) != 12 || len(leaked) != 0 {
		t.Errorf("the app has %d messages and its neighbor %d, want 12 and 0", len(records), len(leaked))
	}
	for _, r := range records {
		r.want(200, `{"chat_type":"groupchat","direction":"outgoing","from":"admin","to":"`+group+`"}`)
	}

	a.rest("GET chatmessages/today", "").want(400, `{"error":"illegal_argument"}`)
	a.historyLink(time.Now().Add(2*time.Hour)).want(400, "")
	a.neighbor("private", "policy.backend_reads_messages=false").historyLink(time.Now()).want(403, `{"reason":"message_export_disabled"}`)

	link := a.historyLink(time.Now()).get("data.0.url")
	for old, forged := range map[string]string{"Expires=": "Expires=9", "/acme/": "/other/", "chatmessages/2": "chatmessages/1"} {
		a.openLink(strings.Replace(link, old, forged, 1)).want(403, "")
	}
	a.admin("tenants/secret", map[string]any{"tenant": a.name})
	a.openLink(link).want(401, "")
}
