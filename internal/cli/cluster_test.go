package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith/actors/host"
	"kith/actors/pb"
	"kith/gateway/session"
	"kith/internal/server"
)

// This file has what people do not notice. What operators do is in cluster_operator_test.go.

// wantTalk checks that a device gets the numbered texts of talk, once and in order.
func (l *listener) wantTalk(t *testing.T, s *served, sent int) {
	t.Helper()
	for i := range sent {
		if got := nextOf[pb.MessageSent](t, s, l.events).GetContent().GetText().GetText(); got != fmt.Sprint(i) {
			t.Fatalf("message %d of %d is %q", i, sent, got)
		}
	}
}

func TestAServerGrowsAndChangesItsLeaderWhilePeopleTalk(t *testing.T) {
	t.Parallel()
	a := aNode(t, t.TempDir(), "a")
	id := a.direct(t)
	bob := a.listens(t, "bob", "phone")
	stop := a.listens(t, "ann", "phone").talk(t, id)
	b, c := a.grow(t)
	for _, next := range []*served{b, c, a, c} {
		next.leads(t)
	}
	c.end(t)
	soon(t, "another node leads", func() bool { return a.Host.Leading() != nil || b.Host.Leading() != nil })
	sent := stop()
	bob.wantTalk(t, a, sent)
	c = c.again(t).ready(t)
	numbered := 0
	for _, text := range c.history(t, id) {
		if text != "" {
			numbered++
		}
	}
	if numbered != sent || sent == 0 {
		t.Errorf("%d messages were acknowledged, and the history has %d", sent, numbered)
	}
	a.wantEqualStores(t, 3)
}

func TestEveryNodeServesEverything(t *testing.T) {
	hook, provider := newTenantServer(t), httptest.NewServer(paced())
	t.Cleanup(provider.Close)
	a, b, c := trio(t, append(hook.settings, "assistants.ask.url="+provider.URL+"/v1", "assistants.ask.model=small")...)
	a.leads(t)
	id := b.direct(t)
	for name, try := range map[string]func(*testing.T){
		"what one node has acknowledged, all have": func(t *testing.T) {
			for i := range 20 {
				if seq := b.say(t, "ann", id, fmt.Sprint("fresh ", i)); c.history(t, id)[seq] == "" {
					t.Fatalf("another node lacks message %d", seq)
				}
			}
		},
		"presence and typing": func(t *testing.T) { presenceAcross(t, b, c, id) },
		"rooms":               func(t *testing.T) { roomAcross(t, b, c) },
		"files":               func(t *testing.T) { filesAcross(t, a, b, c, id) },
		"search": func(t *testing.T) {
			b.bury(t, "kingfisher")
			for _, s := range []*served{a, b, c} {
				s.indexed(t)
				s.wantFound(t, "kingfisher")
			}
		},
		"signing out": func(t *testing.T) {
			laptop := c.listens(t, "cat", "laptop")
			must(t, b.post(t, b.aToken(t, "cat", "phone", time.Hour), "Devices.SignOut", `{"device_id":"laptop"}`))
			if code := receive(t, laptop.ended); code != uint32(session.SignedOut.Code) {
				t.Errorf("the connection to another node ended with %d", code)
			}
		},
		"assistants": func(t *testing.T) {
			asker := &asking{served: c}
			asker.agree(t, "ann", "assistants")
			asker.talk = asker.conversation(t, "ann", "Directs.Open", `{"user_id":"`+askID+`"}`)
			ann := b.listens(t, "ann", "watch")
			defer ann.Close()
			asker.ask(t, "repeat: "+strings.Repeat("piece by piece ", 20))
			nextOf[pb.AnswerPiece](t, b, ann.signals)
		},
		"the console": func(t *testing.T) { c.consolePage(t).ask("/admin/users", "{}") },
	} {
		t.Run(name, try)
	}
	for _, leader := range []*served{b, c, a} { // Webhooks move with the lead.
		leader.leads(t)
		text := "for the hook of " + leader.Config.Cluster.Name
		c.say(t, "ann", id, text)
		hook.await(t, text)
	}
	a.wantEqualStores(t, 3)
}

func presenceAcross(t *testing.T, b, c *served, in json.Number) {
	ann, bob := b.listens(t, "ann", "tablet"), c.listens(t, "bob", "tablet")
	online := func() bool {
		return strings.Contains(c.sharer(t, "bob").calls("People.Get", `{"user_ids":["ann"]}`).text, `"online":true`)
	}
	soon(t, "ann is online on another node", online)
	_, err := ann.CallJSON(t.Context(), "Typing.Type", []byte(`{"conversation_id":`+in.String()+`,"activity":"RECORDING"}`))
	must(t, err)
	if got := nextOf[pb.Typed](t, c, bob.signals); got.Activity != pb.Activity_RECORDING {
		t.Errorf("bob is told %v", got)
	}
	ann.Close()
	soon(t, "ann has left", func() bool { return !online() })
}

func roomAcross(t *testing.T, b, c *served) {
	room := b.sharer(t, "ann").calls("Rooms.Create", `{"request_id":"hall","name":"Hall"}`).field("conversation_id")
	dan, eve := b.listens(t, "dan", "phone"), c.listens(t, "eve", "phone")
	must(t, dan.Subscribe(t.Context(), "c:"+room))
	must(t, eve.Subscribe(t.Context(), "c:"+room))
	soon(t, "both are in the room", func() bool {
		return b.sharer(t, "ann").calls("Rooms.Get", `{"conversation_id":%s}`, room).field("people") == "2"
	})
	soon(t, "the leader knows that dan is there", func() bool {
		_, err := dan.CallJSON(t.Context(), "Rooms.Say", []byte(`{"conversation_id":`+room+`,"content":{"text":{"text":"hello hall"}}}`))
		return err == nil
	})
	if got := nextOf[pb.RoomSaid](t, c, eve.signals).GetContent().GetText().GetText(); got != "hello hall" {
		t.Errorf("eve hears %q", got)
	}
}

func filesAcross(t *testing.T, a, b, c *served, in json.Number) {
	file := noise(100_000)
	ref := b.sharer(t, "ann").begins(len(file))
	b.sharer(t, "ann").patches(ref, 0, file[:40_000]).want(t, 204, "")
	c.sharer(t, "ann").patches(ref, c.sharer(t, "ann").offset(ref), file[c.sharer(t, "ann").offset(ref):])
	sent := b.sharer(t, "ann").sends(in.String(), "file", ref)
	link := c.sharer(t, "bob").links(sent)
	for _, s := range []*served{a, b, c} {
		s.sharer(t, "bob").gets(sent.path(), file)
		s.nobody(t).gets(link, file)
	}
}

func TestAFileOutlivesTheNodeThatTookIt(t *testing.T) {
	a, b, c := trio(t)
	id := a.direct(t)
	c.end(t)
	ref := b.store(t, "ann", "letter", "dear bob")
	b.carry(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, ref)
	b.end(t)
	c = c.again(t).ready(t)
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
}

func TestNoNodeKeepsWhatAnErasedPersonWrote(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	id := b.confide(t)
	b.carry(t, "ann", id, `{"file":{"media":{"ref":%q}}}`, b.store(t, "ann", "letter", "canary-word in a file"))
	awaitObjects(t, c.Config.FilesDir(), "canary-word in a file")
	if c.end(t); len(leftIn(t, filepath.Join(c.dir, "cluster"), canaries...)) == 0 {
		t.Fatal("the test does not find what the log has")
	}
	must(t, (&EraseCmd{AdminFlags: b.admin(), User: "ann", Yes: true}).run(nil, io.Discard))
	a.settled()
	c = c.again(t).ready(t) // It was away for the erasure.
	for _, s := range []*served{a, b, c} {
		awaitObjects(t, s.Config.FilesDir())
	}
	a.settled()
	for _, s := range []*served{a, b, c} {
		must(t, s.Host.CatchUp())
		soon(t, s.Config.Cluster.Name+" has purged", s.AgePurge(server.PurgeAfter))
	}
	for _, s := range []*served{a, b, c} {
		s.end(t)
		if left := leftIn(t, s.dir, canaries...); len(left) > 0 {
			t.Errorf("%s still has %v", s.Config.Cluster.Name, left)
		}
	}
}

func TestANodeWithoutAMajoritySendsItsClientsAway(t *testing.T) {
	a, b, c := trio(t)
	id := a.direct(t)
	ann := a.listens(t, "ann", "phone")
	b.end(t)
	c.end(t)
	if code := receive(t, ann.ended); code != uint32(session.CutOff.Code) {
		t.Errorf("the connection ended with %d", code)
	}
	if out, err := a.call("bob", "Messages.History", `{"conversation_id":`+id.String()+`}`); err == nil {
		t.Errorf("it answers what may be out of date: %s", out)
	}
	sharer{t: t, url: "http://" + a.InternalPort.Addr().String()}.asks("GET", "/readyz", nil).want(t, 503, "no leader")
	b.again(t)
	soon(t, "it serves again", func() bool {
		_, err := a.call("bob", "Messages.History", `{"conversation_id":`+id.String()+`}`)
		return err == nil
	})
}

// A wrongClock is some time ahead.
type wrongClock struct {
	host.Clock
	by time.Duration
}

func (c wrongClock) Now() time.Time { return c.Clock.Now().Add(c.by) }

func TestANodeWithAWrongClockServesTheRightTimeAndDoesNotLead(t *testing.T) {
	a, _, c := trio(t)
	id := a.direct(t)
	for _, by := range []time.Duration{59 * time.Minute, -25 * time.Hour} {
		c.end(t)
		cfg := c.Config
		cfg.Clock = wrongClock{host.MachineClock(), by}
		var err error
		c, err = start(t, cfg)
		must(t, err)
		soon(t, "the status names the clock", func() bool { return strings.Contains(a.status(), "The clock of c") })
		c.ready(t).say(t, "ann", id, "what time is it?")
		soon(t, "c says that it cannot lead", func() bool {
			err := a.Host.GiveLead("c")
			return err != nil && strings.Contains(err.Error(), "its clock")
		})
		for _, s := range []*served{a, c} {
			if off := time.Until(s.Host.Now()); off.Abs() > time.Minute {
				t.Errorf("with a clock that is %v ahead, the time of %s is %v ahead", by, s.Config.Cluster.Name, off)
			}
		}
	}
}

func TestWritingGoesOnWhileAMajorityHasRoom(t *testing.T) {
	const full = "storage.min_free_bytes=1024GiB"
	a, b, c := trio(t)
	id := a.direct(t)
	c.end(t)
	c = c.again(t, full)
	soon(t, "the status names the disk", func() bool { return strings.Contains(a.status(), "The disk of c is nearly full") })
	soon(t, "c takes a message", func() bool {
		_, err := c.call("ann", "Messages.Send", `{"conversation_id":`+id.String()+`,"content":{"text":{"text":"room enough"}}}`)
		return err == nil
	})
	b.end(t)
	soon(t, "messages are refused", func() bool {
		_, err := a.call("ann", "Messages.Send", `{"conversation_id":`+id.String()+`,"content":{"text":{"text":"one more"}}}`)
		return err != nil && strings.Contains(err.Error(), "the disk is nearly full")
	})
}
