package clients

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/centrifuge-go"

	"kith.example/internal/datadir/datadirtest"
)

// roomSubscription is a device's subscription to a room.
type roomSubscription struct {
	*device
	heard   []string // room messages received
	in, out bool
}

// subscribeRoom waits until the server has let the device in, or has refused it.
func (d *device) subscribeRoom(room uint64) *roomSubscription {
	d.t.Helper()
	v := &roomSubscription{device: d}
	d.client.OnMessage(func(e centrifuge.MessageEvent) {
		if bytes.Contains(e.Data, []byte("RoomMessage")) {
			d.change(func() { v.heard = append(v.heard, string(e.Data)) })
		}
	})
	sub, err := d.client.NewSubscription(logOf(room))
	must(d.t, err)
	sub.OnSubscribed(func(centrifuge.SubscribedEvent) { d.change(func() { v.in = true }) })
	sub.OnUnsubscribed(func(centrifuge.UnsubscribedEvent) { d.change(func() { v.out = true }) })
	must(d.t, sub.Subscribe())
	d.until("an answer to its subscription", func() bool { return v.in || v.out })
	return v
}

func (s *roomSubscription) awaitMessage(words string) {
	s.t.Helper()
	s.until(words, func() bool { return strings.Contains(strings.Join(s.heard, ""), words) })
}

// The tenant's webhook is down, so any events queued for it stay in the store. Checking the store also covers backups
// and exports, which contain only its rows.
func TestRooms_MessagesNeverReachDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startWith(t, newReceiver(t).hooked()+"[tenants.hooked.policy]\nspeaker_messages_per_minute = 1\n")
	people := s.people("hooked", "ann", "bob", "cat", "dan")
	ann := people[0]
	bob := people[1]
	cat := people[2]
	dan := people[3]
	room := ann.post(t, "Rooms.Create", object{"request_id": "room", "name": "lobby", "seats": 2}).number(t, "conversation_id")
	saying := func(words string) object { return object{"conversation_id": room, "content": text(words)} }
	enters := func(p *person, name string) *roomSubscription {
		return p.device(t, name, speaksJSON).subscribeRoom(room)
	}
	speaker := enters(bob, "phone")
	_ = enters(cat, "phone")
	late := enters(dan, "phone")
	owner := enters(ann, "phone")
	if !late.out || !owner.in {
		t.Errorf("a full room has refused a guest: %v, and let its owner in: %v; want both", late.out, owner.in)
	}
	for range 5 {
		speaker.ask("Rooms.Send", saying("canary-in-a-room"))
	}
	owner.awaitMessage("canary-in-a-room")
	if _, err := speaker.call(timeoutContext(t), "Rooms.Send", saying("canary-too-fast")); err == nil || !strings.Contains(err.Error(), "too fast") {
		t.Errorf("the sixth message in a row: %v, want a refusal", err)
	}

	began := time.Now()
	owner.ask("Rooms.SetStatus", object{"conversation_id": room, "user_id": bob.id, "kind": "BANNED"})
	speaker.until("the end of its subscription", func() bool { return speaker.out })
	t.Logf("who was banned was out after %v", time.Since(began))
	if again := enters(bob, "laptop"); !again.out {
		t.Error("who is banned gets in with another device")
	}
	ann.say(t, ann.direct(t, bob), "canary-in-a-chat")

	must(t, s.kill())
	files := datadirtest.ReadDecrypted(t, s.data())
	logs := datadirtest.ReadRaw(t, s.dir)
	for canary, want := range map[string]bool{"canary-in-a-chat": true, "canary-in-a-room": false, "canary-too-fast": false} {
		if got := len(files.Find(t, canary))+len(logs.Find(t, canary)) > 0; got != want {
			t.Errorf("a file has %s: %v, want %v", canary, got, want)
		}
	}
	must(t, s.run())
	bob.refused(t, "denied", "Rooms.Get", object{"conversation_id": room})
}
