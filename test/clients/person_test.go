package clients

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A person is a user with any number of devices.
type person struct {
	server *server
	tenant string
	id     string
}

// userCounter numbers the people of a run, so that tests on the same server do not share
// users.
var userCounter atomic.Uint64

// people returns new users.
func (s *server) people(tenant string, names ...string) []*person {
	n := userCounter.Add(1)
	var all []*person
	for _, name := range names {
		all = append(all, &person{s, tenant, fmt.Sprintf("%s-%d", name, n)})
	}
	return all
}

// own returns the channel of the person's own log.
func (p *person) own() string { return "u:" + p.id }

// token returns a token for one of the user's devices.
func (p *person) token(t testing.TB, device string) string {
	t.Helper()
	return p.server.tokenFor(t, p.tenant, p.id, device, time.Hour)
}

// post calls a method over HTTP, and fails the test on an error.
func (p *person) post(t testing.TB, method string, req object) object {
	t.Helper()
	reply, err := p.try(t, method, req)
	if err != nil {
		t.Fatalf("%s: %s %v: %v", p.id, method, req, err)
	}
	return reply
}

// try is like post, but returns the error.
func (p *person) try(t testing.TB, method string, req object) (object, error) {
	t.Helper()
	return p.server.post(p.token(t, "curl"), method, req, asJSON)
}

// refused calls a method over HTTP, and checks that it fails with the given code.
func (p *person) refused(t testing.TB, code, method string, req object) {
	t.Helper()
	reply, err := p.try(t, method, req)
	var r *refusal
	if !errors.As(err, &r) || r.Code != code {
		t.Errorf("%s: %s %v: got %v, %v, want the refusal %s", p.id, method, req, reply, err, code)
	}
}

// direct opens the direct conversation with another person from both sides, so that neither has to
// accept a request.
func (p *person) direct(t testing.TB, with *person) uint64 {
	t.Helper()
	with.post(t, "Directs.Open", object{"user_id": p.id})
	return p.post(t, "Directs.Open", object{"user_id": with.id}).number(t, "conversation_id")
}

// awaitDialog waits until a conversation is in the user's chat list. Before that, its other member counts as a
// stranger, and can invite the user to a group but not add them.
func (p *person) awaitDialog(t *testing.T, conversation uint64) {
	t.Helper()
	until(t, func() error {
		for _, d := range p.post(t, "Dialogs.List", object{}).list("dialogs") {
			if d.number(t, "conversation_id") == conversation {
				return nil
			}
		}
		return fmt.Errorf("%s has no dialog %d", p.id, conversation)
	})
}

// group creates a group and makes the members join it in this order. settings are
// additional fields of Groups.Create.
func (p *person) group(t testing.TB, settings object, members ...*person) uint64 {
	t.Helper()
	req := object{"request_id": fmt.Sprintf("group-%d", userCounter.Add(1)), "name": "a group", "join_rule": "OPEN"}
	for name, value := range settings {
		req[name] = value
	}
	id := p.post(t, "Groups.Create", req).number(t, "conversation_id")
	for _, m := range members {
		m.post(t, "Groups.Join", object{"conversation_id": id})
	}
	return id
}

// say sends a text over HTTP and returns its seq.
func (p *person) say(t testing.TB, conversation uint64, words string) uint64 {
	t.Helper()
	return p.post(t, "Messages.Send", object{"conversation_id": conversation, "content": text(words)}).number(t, "seq")
}

// history pages through all events of a conversation that the user can read, oldest first.
func (p *person) history(t testing.TB, conversation uint64) []event {
	t.Helper()
	var all []event
	for after := uint64(0); ; {
		page := p.post(t, "Messages.History", object{"conversation_id": conversation, "after": after, "limit": 100})
		for _, o := range page.list("events") {
			all = append(all, o.event(t))
		}
		if more, _ := page["more_after"].(bool); !more {
			return all
		}
		if len(all) == 0 || all[len(all)-1].Seq <= after {
			t.Fatalf("history of %d says that there is more after %d and does not go on", conversation, after)
		}
		after = all[len(all)-1].Seq
	}
}

// messages returns the MessageSent events in the history.
func (p *person) messages(t testing.TB, conversation uint64) []event {
	t.Helper()
	var sent []event
	for _, e := range p.history(t, conversation) {
		if e.Type == "MessageSent" {
			sent = append(sent, e)
		}
	}
	return sent
}

// same compares events and reports the first difference.
func same(t testing.TB, what string, got, want []event) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Errorf("%s: event %d is %v, want %v", what, i, got[i], want[i])
			return
		}
	}
	if len(got) != len(want) {
		t.Errorf("%s: there are %d events, want %d", what, len(got), len(want))
	}
}

// texts joins the texts of messages, for short comparisons.
func texts(events []event) string {
	var all []string
	for _, e := range events {
		all = append(all, e.text())
	}
	return strings.Join(all, " ")
}

// codes maps the numeric codes of errors over WebSocket to their names.
var codes = map[uint32]string{
	100: "internal", 107: "invalid", 101: "unauthorized", 103: "denied", 404: "not_found", 409: "conflict",
	413: "too_large", 410: "expired", 111: "exhausted", 503: "overloaded", 104: "unsupported",
	500: "damaged", 504: "unknown",
}

// statuses maps the names of errors to their HTTP statuses.
var statuses = map[string]int{
	"internal": 500, "invalid": 400, "unauthorized": 401, "denied": 403, "not_found": 404, "conflict": 409,
	"too_large": 413, "expired": 410, "exhausted": 429, "overloaded": 503, "unsupported": 404,
	"damaged": 500, "unknown": 504,
}

func codeNamed(wire uint32) string {
	if name, ok := codes[wire]; ok {
		return name
	}
	return fmt.Sprintf("wire %d", wire)
}
