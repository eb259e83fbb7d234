package entity_test

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
	"kith.example/test/sim"
)

func TestEvent_MarshalRoundTrips(t *testing.T) {
	r, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	types := r.EventTypes()
	if len(types) < 30 {
		t.Fatalf("there are %d types of events", len(types))
	}
	for _, typ := range types {
		for _, audience := range []*entity.Audience{nil, {}, {Users: []uint64{1, 1 << 51}}, entity.AllSubscribers} {
			event := entity.Event{
				Ref: entity.Conversation(3, 7), Seq: 300, Revision: 1 << 40, At: 1772366400000, By: "ann", Type: typ, Body: typ.New(),
				Audience: audience, LastFor: entity.Everybody,
			}
			h := entity.Header{Class: typ.Class, Number: typ.Number, Ordinal: 9, Prev: 290, At: event.At, By: 4, KeyID: 5}
			if typ.Class == pb.Class_SIGNAL {
				event.Seq = 0
				event.Revision = 0
				event.LastFor = 0
				h = entity.Header{By: 4}
			}
			event.SetHeader(h)
			sim.Fill(event.Body)
			b, err := event.Marshal()
			if err != nil {
				t.Fatal(err)
			}
			got, err := r.UnmarshalEvent(b)
			if err != nil {
				t.Fatalf("%s: %v", typ.Name, err)
			}
			body := got.Body
			got.Body = event.Body
			if !proto.Equal(body, event.Body) || !reflect.DeepEqual(*got, event) {
				t.Errorf("%+v %v became %+v %v", event, event.Body, *got, body)
			}
		}
	}
	// An event of an unknown type, from a newer server, keeps its seq.
	strange := &entity.Event{Ref: one, Seq: 3, Type: &entity.EventType{Number: 0x7ABC}, Body: &Said{Text: "x"}}
	b, err := strange.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := r.UnmarshalEvent(b); err != nil || got.Seq != 3 || got.Body != nil || got.Type.Name != "Unreadable" {
		t.Errorf("an event of a type that nobody knows became %+v, %v", got, err)
	}
}
