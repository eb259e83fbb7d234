package session

import (
	"testing"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

func TestAChannelEndsWithoutAnEventOfItsLog(t *testing.T) {
	ann := caller(1, "ann", "phone")
	signal := func(w *world, from entity.Ref, body entity.Message, to *entity.Audience, at int64) {
		e := event(from, 0, body)
		e.Audience, e.At = to, at
		w.hub.Published(e)
		w.hub.Released()
	}
	for name, cause := range map[string]func(w *world, thread entity.Ref){
		"they leave the tribe": func(w *world, _ entity.Ref) { w.emit(ann.Ref(), "ann", &pb.DialogLeft{ConversationId: 9}) },
		"they block somebody":  func(w *world, _ entity.Ref) { w.emit(ann.Ref(), "ann", &pb.PersonBlocked{UserId: "bob"}) },
		"a friendship ends":    func(w *world, _ entity.Ref) { w.emit(ann.Ref(), "ann", &pb.FriendChanged{UserId: "bob"}) },
		"somebody blocks them": func(w *world, _ entity.Ref) {
			w.emit(caller(1, "bob", "").Ref(), "bob", &pb.PersonBlocked{UserId: "ann"})
		},
		"the thread says so": func(w *world, thread entity.Ref) { signal(w, thread, &pb.AccessChanged{}, entity.AllSubscribers, 1) },
		"the tribe tells them": func(w *world, _ entity.Ref) {
			signal(w, entity.Conversation(1, 9), &pb.AccessChanged{}, &entity.Audience{Users: []uint64{ann.Number}}, 1)
		},
		"comments go on for long": func(w *world, thread entity.Ref) {
			for second := range int64(recheckEvery) {
				signal(w, thread, &pb.Commented{}, entity.AllSubscribers, second*1000)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			thread, l := w.large(5, 0, "ann"), w.open(wire.JSON)
			l.connect("ann")
			l.watch("c:5")
			cause(w, thread)
			w.settle()
			if l.session.find(thread) == nil {
				t.Fatal("the channel has ended, although they may still read")
			}
			cause(w, thread)
			for len(w.work) > 1 || len(w.work) == 1 && !l.session.reading {
				w.do()
			}
			w.do() // The position is read, and the answer is on its way.
			delete(w.log(thread).reach, "ann")
			cause(w, thread)
			w.settle()
			if l.session.find(thread) != nil {
				t.Error("the session still has the channel")
			}
		})
	}
}

func TestAVeiledEventSaysOnlyThatThereIsOne(t *testing.T) {
	w := newWorld(t)
	tribe, l := w.conversation(5, 1, "ann", "bob"), w.open(wire.JSON)
	l.connect("ann")
	w.emit(tribe, "bob", &pb.MessageSent{}, func(e *entity.Event) { e.Stubbed = true })
	w.say(tribe, "hi")
	expect(t, l.got(), "c:5 #2 Veiled", "c:5 #3 MessageSent")
}
