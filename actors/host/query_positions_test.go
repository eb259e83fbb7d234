package host

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// While tells to a user are pending, the user's rows may lack some conversations. If the tells do not arrive in time,
// the positions are marked as incomplete.
func TestInitialPositions_IncompleteWhileTellsArePending(t *testing.T) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	n := newNode(t, func(c *Config) { c.Registry = reg })
	tenant, _ := n.Tenant("acme")
	ann := entity.Caller{Tenant: tenant, User: "ann", Number: entity.UserNumber(tenant, "ann"), Device: "phone"}
	call := &entity.Call{Method: reg.ByName("Devices.Connect"), To: ann.Ref(), Caller: ann, Req: &pb.ConnectDeviceRequest{}}
	n.Submit(call, func(entity.Result) {})
	n.settle()
	for _, c := range []struct{ expected, deaf, waits int }{{0, 0, 0}, {1, 0, maxTellWaits}, {1, 1, 0}} {
		expected := c.expected
		n.outbox.to = map[entity.Ref]int{ann.Ref(): expected}
		n.outbox.blocked = map[entity.Ref]int{ann.Ref(): c.deaf} // The login does not wait for blocked tells.
		var got []entity.InitialPositions
		n.InitialPositions(ann, nil, nil, func(w entity.InitialPositions) { got = append(got, w) })
		for range c.waits {
			n.pass(waitForTells)
		}
		n.settle()
		if len(got) != 1 || got[0].Positions[0].Err != nil || got[0].More != (expected > 0) {
			t.Errorf("with %d tells on their way she is told %+v", expected, got)
		}
	}
}

// Two readers look up a log's head, and between their lookups a member leaves, which invalidates the cache entry. The
// first reader's result may be stale, and must not be cached.
func TestHeadCache_DiscardsReadFromBeforeInvalidation(t *testing.T) {
	var h headCache
	ref := entity.Conversation(1, 5)
	_, room := h.get(ref)
	old := entity.LogState{Seq: 3, Revision: 3, PushToMembers: true}
	h.update(&entity.Event{Ref: ref, Seq: 4, Revision: 4, LastFor: 7, Audience: &entity.Audience{Users: []uint64{7}}})
	h.get(ref)
	h.put(ref, room, old)
	if at, room := h.get(ref); room == nil && at.Seq < 4 {
		t.Errorf("the log stands at %d, and 4 has been published", at.Seq)
	}
}
