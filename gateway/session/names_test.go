package session

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// Features can add entity kinds that this package does not know. Clients receive their logs like conversation logs,
// even if an entity has the same ID as a conversation. Kind 90 is too large for the compact channel representation.
func TestChannel_AnyEntityKind(t *testing.T) {
	for _, kind := range []pb.Kind{pb.Kind_OUTSIDE, 90} { // No feature defines these kinds.
		more := entity.Feature{Name: "pages", Parts: []entity.Part{entity.Kind(kind, entity.KindRules{Channel: "x:"})}}
		registry, err := entity.New(slices.Concat(feature.All, []entity.Feature{more})...)
		if err != nil {
			t.Fatal(err)
		}
		fx := newFixture(t, func(c *Config) { c.Registry = registry })
		c := fx.conversation(5, 1, "ann")
		page := entity.Ref{Tenant: 1, Kind: kind, ID: 5}
		fx.log(page).reach["ann"] = entity.FullScope.Intervals
		for range 700 { // This many events overflow a compact channel's counter.
			fx.say(page, "hi")
		}

		fc := fx.open(wire.JSON)
		if got := fc.connect("ann", "c:5@1", "x:5@699"); !slices.Contains(got, "x:5 #700 MessageSent") {
			t.Errorf("kind %d: after connecting %q, want the missed events", kind, got)
		}
		fx.say(c, "in the conversation")
		fx.say(page, "on the page")
		fx.say(c, "in the conversation")
		expect(t, fc.got(), "c:5 #2 MessageSent", "x:5 #701 MessageSent", "c:5 #3 MessageSent")

		fx.emit(page, "ann", &pb.MessageRevoked{Seq: 1}, func(e *entity.Event) { e.LastFor = entity.Everybody })
		fx.settle()
		fx.say(c, "in the conversation")
		expect(t, fc.got(), "x:5 #702 MessageRevoked", "-x:5 2000", "c:5 #4 MessageSent")
	}
}
