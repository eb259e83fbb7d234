package session

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

func TestRecheck_EndsChannelWithoutEvent(t *testing.T) {
	ann := caller(1, "ann", "phone")
	signal := func(fx *fixture, from entity.Ref, body proto.Message, to *entity.Audience, at int64) {
		e := event(from, 0, body)
		e.Audience = to
		e.At = at
		fx.hub.Published(e)
		fx.hub.Released()
	}
	for name, cause := range map[string]func(fx *fixture, thread entity.Ref){
		"they leave the tribe": func(fx *fixture, _ entity.Ref) { fx.emit(ann.Ref(), "ann", &pb.DialogLeft{ConversationId: 9}) },
		"they block somebody":  func(fx *fixture, _ entity.Ref) { fx.emit(ann.Ref(), "ann", &pb.PersonBlocked{UserId: "bob"}) },
		"a friendship ends":    func(fx *fixture, _ entity.Ref) { fx.emit(ann.Ref(), "ann", &pb.FriendChanged{UserId: "bob"}) },
		"somebody blocks them": func(fx *fixture, _ entity.Ref) {
			fx.emit(caller(1, "bob", "").Ref(), "bob", &pb.PersonBlocked{UserId: "ann"})
		},
		"the thread says so": func(fx *fixture, thread entity.Ref) {
			signal(fx, thread, &pb.AccessChanged{}, entity.AllSubscribers, 1)
		},
		"the tribe tells them": func(fx *fixture, _ entity.Ref) {
			signal(fx, entity.Conversation(1, 9), &pb.AccessChanged{}, &entity.Audience{Users: []uint64{ann.Number}}, 1)
		},
		"comments go on for long": func(fx *fixture, thread entity.Ref) {
			for second := range int64(recheckEvery) {
				signal(fx, thread, &pb.Commented{}, entity.AllSubscribers, second*1000)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t)
			thread := fx.large(5, 0, "ann")
			fc := fx.open(wire.JSON)
			fc.connect("ann")
			fc.watch("c:5")
			cause(fx, thread)
			fx.settle()
			if fc.session.find(thread) == nil {
				t.Fatal("the channel has ended, although they may still read")
			}
			cause(fx, thread)
			for len(fx.work) > 1 || len(fx.work) == 1 && !fc.session.reading {
				fx.do()
			}
			fx.do() // The backend has read the position, but has not replied yet.
			delete(fx.log(thread).reach, "ann")
			cause(fx, thread)
			fx.settle()
			if fc.session.find(thread) != nil {
				t.Error("the session still has the channel")
			}
		})
	}
}

func TestChannel_StubHidesContent(t *testing.T) {
	fx := newFixture(t)
	tribe := fx.conversation(5, 1, "ann", "bob")
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fx.emit(tribe, "bob", &pb.MessageSent{}, func(e *entity.Event) { e.Stubbed = true })
	fx.say(tribe, "hi")
	expect(t, fc.got(), "c:5 #2 Stub", "c:5 #3 MessageSent")
}
