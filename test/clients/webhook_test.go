package clients

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Two secrets of the tenant, an old and a new one. The receiver knows one of them.
const (
	oldSecret = "whsec_b2xkIG9sZCBvbGQgb2xkIG9sZCBvbGQgb2xkIQ=="
	newSecret = "whsec_bmV3IG5ldyBuZXcgbmV3IG5ldyBuZXcgbmV3IQ=="
)

// A receiver is the tenant's server: the program from the guide, which verifies events
// with the npm package standardwebhooks. It does not run until it is started.
type receiver struct {
	address string

	condition // guards the fields below
	got       []delivery
	faults    []string
}

// A delivery is the receiver's output for one verified webhook request.
type delivery struct {
	ID        string `json:"id"`
	Type      string `json:"type"`
	Timestamp string `json:"timestamp"`
	Data      struct {
		Tenant         string `json:"tenant"`
		ConversationID uint64 `json:"conversation_id"`
		Event          event  `json:"event"`
	} `json:"data"`
}

func newReceiver(t testing.TB) *receiver {
	t.Helper()
	l, err := net.Listen("tcp", loopback()+":0")
	must(t, err)
	must(t, l.Close()) // No other server uses this address, so the port stays free.
	return &receiver{address: l.Addr().String()}
}

// start runs the program until the returned function is called or the test ends.
func (r *receiver) start(t testing.TB, secret string) (stop func()) {
	t.Helper()
	host, port, err := net.SplitHostPort(r.address)
	must(t, err)
	cmd := exec.Command("node", "npm/receiver.mjs")
	cmd.Env = append(environment(), "HOST="+host, "PORT="+port, "WEBHOOK_SECRET="+secret)
	var faults bytes.Buffer
	cmd.Stderr = &faults
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	over := make(chan struct{})
	go func() {
		defer close(over)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			r.take(lines.Text())
		}
		_ = cmd.Wait() // It was killed, so there is always an error.
	}()
	stop = func() {
		_ = cmd.Process.Kill() // It may already have been stopped.
		<-over
		if faults.Len() > 0 {
			t.Errorf("the receiver says: %s", faults.String())
		}
	}
	t.Cleanup(stop)
	return stop
}

func (r *receiver) take(line string) {
	var d delivery
	decoder := json.NewDecoder(strings.NewReader(line))
	decoder.UseNumber() // So that events can be compared with the history.
	err := decoder.Decode(&d)
	r.change(func() {
		if err != nil {
			r.faults = append(r.faults, fmt.Sprintf("%v in %s", err, line))
		}
		r.got = append(r.got, d)
	})
}

// reaches waits for an event of a conversation and returns all events up to it, each
// once. It checks that repetitions have the same id and that events arrive in order.
func (r *receiver) reaches(t testing.TB, conversation, seq uint64) []delivery {
	t.Helper()
	var all []delivery
	arrived := r.await(func() bool {
		all = nil
		last := uint64(0)
		ids := map[string]uint64{}
		for _, d := range r.got {
			if d.Data.ConversationID != conversation {
				continue
			}
			e := d.Data.Event
			if known, ok := ids[d.ID]; ok && known == e.Seq {
				continue // The response to the earlier attempt was lost.
			}
			if e.Seq <= last {
				r.faults = append(r.faults, fmt.Sprintf("event %d came after %d as %s", e.Seq, last, d.ID))
			}
			last, ids[d.ID] = e.Seq, e.Seq
			all = append(all, d)
		}
		return last >= seq
	})
	r.read(func() {
		for _, fault := range r.faults {
			t.Error(fault)
		}
	})
	if !arrived {
		t.Fatalf("event %d did not arrive in %v; only %v", seq, waitTimeout, all)
	}
	return all
}

// hooked returns the configuration of a tenant whose webhook is the receiver.
func (r *receiver) hooked() string {
	return fmt.Sprintf("\n[tenants.hooked]\nprofile = \"bench\"\n[tenants.hooked.webhook]\nurl = \"http://%s/hook?key=canary\"\nsecret = %q\n"+
		"insecure_http = true\ninsecure_private_addresses = true\n", r.address, oldSecret+" "+newSecret)
}

// startWith starts a server for one test with additional configuration.
func startWith(t testing.TB, more string) *server {
	t.Helper()
	s, err := newServer(t.TempDir())
	must(t, err)
	s.more = more
	must(t, s.run())
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the server's log ends:\n%s", s.log.tail())
		}
	})
	return s
}

// kinds returns the types and seqs of deliveries.
func kinds(all []delivery) string {
	var list []string
	for _, d := range all {
		list = append(list, fmt.Sprint(d.Type, "/", d.Data.Event.Seq))
	}
	return strings.Join(list, " ")
}

// The receiver is down while people write, edit and revoke, and for a moment the server
// is down, too. When both are running again, all events arrive, signed and in order.
// The content of a message that was revoked in the meantime is never sent.
func TestWebhook_DeliversInOrderAfterOutage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	requireNode(t)
	r := newReceiver(t)
	s := startWith(t, r.hooked())
	people := s.people("hooked", "ann", "bob")
	ann, bob := people[0], people[1]
	direct := ann.direct(t, bob)
	secret := ann.say(t, direct, "canary")
	second := ann.say(t, direct, "second")
	ann.post(t, "Messages.Edit", object{"conversation_id": direct, "seq": second, "content": text("second, édité 🙂")})
	revoked := ann.post(t, "Messages.Revoke", object{"conversation_id": direct, "seq": secret}).number(t, "seq")
	group := bob.group(t, nil, ann)
	other := bob.say(t, group, "elsewhere")

	must(t, s.kill())
	must(t, s.run())
	stop := r.start(t, newSecret)
	all := r.reaches(t, direct, revoked)
	if got, want := kinds(all), "direct.opened/1 message.sent/2 message.sent/3 message.edited/4 message.revoked/5"; got != want {
		t.Fatalf("deliveries = %s, want %s", got, want)
	}
	history := ann.history(t, direct)
	for i, seq := range []uint64{secret, second} {
		same(t, "the delivered message", []event{all[seq-1].Data.Event}, history[i:i+1])
	}
	if text := all[2].Data.Event.text(); text != "second, édité 🙂" {
		t.Errorf("the edited message says %q", text)
	}
	if tenant := all[0].Data.Tenant; tenant != "hooked" || all[0].Timestamp == "" {
		t.Errorf("tenant = %q, timestamp = %q", tenant, all[0].Timestamp)
	}
	if got, want := kinds(r.reaches(t, group, other)), "group.created/1 member.joined/2 message.sent/3"; got != want {
		t.Errorf("deliveries of the group = %s, want %s", got, want)
	}

	stop()
	ann.say(t, direct, "six")
	must(t, s.stop())
	must(t, s.run())
	r.start(t, oldSecret) // The events are signed with both secrets.
	seven := bob.say(t, direct, "seven")
	if got := kinds(r.reaches(t, direct, seven)[5:]); got != "message.sent/6 message.sent/7" {
		t.Errorf("deliveries after both were down = %s", got)
	}
	r.read(func() {
		if text := fmt.Sprintf("%+v", r.got); strings.Contains(text, "canary") {
			t.Error("what was revoked has left the server")
		}
	})
	log, err := os.ReadFile(s.log.file.Name())
	must(t, err)
	for _, private := range []string{"canary", "second", oldSecret, newSecret} {
		if bytes.Contains(log, []byte(private)) {
			t.Errorf("the log has %q in it", private)
		}
	}
	// The seventh event was sent after the sixth had been counted.
	if n := s.metric(t, "kith_webhook_attempts_total", `outcome="delivered",tenant="hooked"`); n < 1 {
		t.Errorf("%v deliveries are counted since the last start, want one at least", n)
	}
}

func TestWebhook_GuideReceiverRejectsForgeries(t *testing.T) {
	t.Parallel()
	requireNode(t)
	program, err := os.ReadFile("npm/receiver.mjs")
	must(t, err)
	guide, err := os.ReadFile(repository + "/docs/backend.md")
	must(t, err)
	if !strings.Contains(string(guide), string(program)) {
		t.Error("npm/receiver.mjs is not in the guide to webhooks as it stands")
	}
	r := newReceiver(t)
	s := startWith(t, r.hooked())
	people := s.people("hooked", "ann", "bob")
	direct := people[0].direct(t, people[1])
	r.start(t, newSecret)
	r.reaches(t, direct, 1)
	resp, err := httpClient.Post("http://"+r.address+"/hook", "application/json", strings.NewReader(`{"type":"message.sent"}`))
	must(t, err)
	_, err = readAll(resp)
	must(t, err)
	if resp.StatusCode != http.StatusBadRequest {
		t.Errorf("without a signature: status %d, want 400", resp.StatusCode)
	}
}
