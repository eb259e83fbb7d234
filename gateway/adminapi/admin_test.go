package adminapi

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// fakeAdmin is an Admin that records its calls.
type fakeAdmin struct{ replayed int }

func (a *fakeAdmin) KeyReminder() string { return "" }

func (a *fakeAdmin) Backup(name string) (string, BackupFiles, error) {
	switch name {
	case "taken":
		return "", BackupFiles{}, &entity.Error{Code: entity.Conflict, Msg: "it exists already"}
	case "broken":
		return "", BackupFiles{}, errors.New("the disk has failed")
	}
	return "/backups/" + name, BackupFiles{}, nil
}

func (*fakeAdmin) CheckFiles(FilesCheckRequest) (any, error) {
	return struct{}{}, nil
}

func (a *fakeAdmin) DeadLetters(limit int) ([]entity.DeadLetter, int, error) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	return []entity.DeadLetter{{
		From: entity.Conversation(1, 7), To: entity.Ref{Tenant: 1, Kind: pb.Kind_USER, ID: 8}, Number: 3,
		Method: "Dialogs.Joined", Reason: "it panics", Sent: at, ParkedAt: at.Add(time.Minute),
	}}, limit + 1, nil
}

func (a *fakeAdmin) ReplayDeadLetters() (int, error) {
	a.replayed++
	return 5, nil
}

func (a *fakeAdmin) Erase(tenant, user string) (EraseResult, error) {
	if user == "nobody" {
		return EraseResult{}, &entity.Error{Code: entity.NotFound, Msg: "there is no such user"}
	}
	return EraseResult{User: user, At: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Places: len(tenant)}, nil
}

func (a *fakeAdmin) Mark(req MarkRequest) (string, error) {
	if req.User != "ann" {
		return "", &entity.Error{Code: entity.NotFound, Msg: "there is no user " + req.User}
	}
	return "staff", nil
}

func (a *fakeAdmin) Clock() Clock {
	return Clock{Time: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Machine: time.Date(2031, 3, 1, 12, 0, 0, 0, time.UTC)}
}

func (*fakeAdmin) Record(OperatorAction) error { return nil }

func (*fakeAdmin) Permit(req ExportRequest) (entity.Caller, error) {
	if req.User != "ann" {
		return entity.Caller{}, &entity.Error{Code: entity.NotFound, Msg: "there is no user " + req.User}
	}
	return entity.Caller{User: req.User}, nil
}

func (*fakeAdmin) Export(to io.Writer, who entity.Caller, language string) error {
	_, err := io.WriteString(to, "everything about "+who.User+" in "+language)
	return err
}

func (*fakeAdmin) Search(bool) (SearchIndex, error) { return SearchIndex{}, nil }

func (a *fakeAdmin) AcceptClock() (Clock, error) {
	c := a.Clock()
	return Clock{Time: c.Machine, Machine: c.Machine, Followed: true}, nil
}

func (a *fakeAdmin) Cluster(req ClusterRequest) (any, error) { return req, nil }

func (a *fakeAdmin) Tail(by string, req TailRequest) (TailResult, error) {
	if by == "" {
		return TailResult{}, errors.New("nobody asks")
	}
	return TailResult{After: TailCursor{0: req.After.Of(0) + 1}, Events: []TailEvent{{"acme", 7, json.RawMessage(`{"type":"MessageSent"}`)}}}, nil
}

// operate sends a request as the operator, with header fields as "Name: value".
func operate(t *testing.T, verb, url, body string, headers ...string) (int, string) {
	t.Helper()
	r, err := http.NewRequest(verb, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			r.Host = value
		}
		r.Header.Set(name, value)
	}
	resp, text := doBy(t, OperatorClient(""), r)
	return resp.StatusCode, strings.TrimSpace(string(text))
}

func TestAdmin_Actions(t *testing.T) {
	t.Parallel()
	url := startInternal(t, &syncBuffer{})
	for _, c := range []struct {
		verb, path, body string
		status           int
		want             string // a part of the response
	}{
		{"POST", "/admin/backup", `{"dir":"new"}`, 200, `{"dir":"/backups/new","took_ms":`},
		{"POST", "/admin/backup", `{"dir":"taken"}`, 409, "it exists already"},
		{"POST", "/admin/backup", `{"dir":"broken"}`, 500, "back up: the disk has failed"},
		{"POST", "/admin/backup", `{}`, 200, "took_ms"},
		{"POST", "/admin/backup", `{"dir":"new","more":1}`, 400, "name-of-a-backup"},
		{"POST", "/admin/backup", ``, 400, "name-of-a-backup"},
		{"GET", "/admin/backup", ``, 405, "only POST"},
		{"POST", "/admin/erase", `{"tenant":"demo","user":"ann"}`, 200, `{"user":"ann","at":"2026-03-01T12:00:00Z","places":4}`},
		{"POST", "/admin/erase", `{"tenant":"demo","user":"nobody"}`, 404, "no such user"},
		{"POST", "/admin/erase", `{"user":"ann"}`, 400, "invalid_admin_body"},
		{"GET", "/admin/deadletters", ``, 200, `{"total":1001,"letters":[{"from":"1/CONVERSATION/7","to":"USER","number":3,"method":"Dialogs.Joined",` +
			`"reason":"it panics","sent":"2026-03-01T12:00:00Z","parked_at":"2026-03-01T12:01:00Z"}]}`},
		{"POST", "/admin/deadletters", `{}`, 405, "only GET"},
		{"POST", "/admin/deadletters/replay", `{}`, 200, `{"replayed":5}`},
		{"POST", "/admin/mark", `{"user":"ann","mark":"scam","reason":"x"}`, 200, `{"before":"staff"}`},
		{"POST", "/admin/mark", `{"user":"bob","mark":"scam","reason":"x"}`, 404, "there is no user bob"},
		{"POST", "/admin/mark", `{"who":"ann"}`, 400, "invalid_admin_body"},
		{"GET", "/admin/clock", ``, 200, `{"time":"2026-03-01T12:00:00Z","machine":"2031-03-01T12:00:00Z","followed":false}`},
		{"GET", "/admin/clock/accept", ``, 405, "only POST"},
		{"POST", "/admin/clock/accept", `{}`, 200, `{"time":"2031-03-01T12:00:00Z","machine":"2031-03-01T12:00:00Z","followed":true}`},
		{
			"POST",
			"/admin/tail",
			`{"who":"x","after":6}`,
			200,
			`{"events":[{"tenant":"acme","conversation_id":7,"event":{"type":"MessageSent"}}],"after":7,"tenants":0}`,
		},
		{"POST", "/admin/tail", `{}`, 400, "any text"},
		{"GET", "/admin/", ``, 404, "/healthz"},
	} {
		if status, text := operate(t, c.verb, url+c.path, c.body); status != c.status || !strings.Contains(text, c.want) {
			t.Errorf("%s %s %s: %d %s, want %d with %q", c.verb, c.path, c.body, status, text, c.status, c.want)
		}
	}
}

func (*fakeAdmin) Token(string, TokenRequest) (Token, error) { return Token{}, nil }

func (*fakeAdmin) Keys(string, KeysRequest) (Keys, error) { return Keys{}, nil }
