package session

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// discardConn is a connection whose socket accepts everything and stores nothing.
type discardConn struct{}

func (discardConn) Dirty()           {}
func (discardConn) Write([]byte) int { return 0 }

// BenchmarkPublished measures the delivery of one message to 1,000 sessions, which are either listed in its audience or
// subscribed to the conversation. It includes queuing and flushing, but not socket writes.
func BenchmarkPublished(b *testing.B) {
	for _, large := range []bool{false, true} {
		b.Run(fmt.Sprint("watchers=", large), func(b *testing.B) {
			fx := newFixture(b)
			ref, all := fx.audience(1000)
			audience := &entity.Audience{Subscribers: large}
			if !large {
				for _, s := range all {
					audience.Users = append(audience.Users, s.caller.Number)
				}
				slices.Sort(audience.Users)
			}
			body := &pb.MessageSent{Content: pb.TextContent("See you at eight, in front of the station?")}
			seq := uint64(1)
			b.ReportAllocs()
			for b.Loop() {
				seq++
				e := event(ref, seq, body)
				e.Audience = audience
				fx.hub.Published(e)
				for _, s := range all {
					s.Flush()
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(len(all)), "ns/delivery")
			if all[0].own.pos == 0 || all[0].channels[0].pos != seq {
				b.Fatal("the sessions did not receive the message")
			}
		})
	}
}

// audience connects sessions of different users that all have the channel of one
// conversation.
func (fx *fixture) audience(sessions int) (ref entity.Ref, all []*Session) {
	ref = fx.conversation(5, 1)
	for i := range sessions {
		user := fmt.Sprint("user", i)
		fx.log(ref).reach[user] = entity.FullScope.Intervals
		s := fx.hub.Open(discardConn{}, wire.Protobuf)
		fc := &fakeConn{fx: fx, protocol: wire.Protobuf, session: s, window: -1}
		s.conn = discardConn{}
		fc.send(fc.connectCommand(user, "c:5@1"))
		fx.settle()
		s.Flush()
		all = append(all, s)
	}
	return ref, all
}

// BenchmarkSearch measures building a conversation's subscriber index from 10,000 sessions. The hub builds the index
// when the conversation first publishes an event to subscribers.
func BenchmarkSearch(b *testing.B) {
	fx := newFixture(b)
	fx.audience(10_000)
	for b.Loop() {
		fx.hub.buildIndex(entity.Conversation(1, 6))
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/10_000, "ns/session")
}

// BenchmarkReceive measures decoding an RPC, passing it to the backend, and queuing its reply.
func BenchmarkReceive(b *testing.B) {
	for _, p := range []wire.Protocol{wire.JSON, wire.Protobuf} {
		b.Run(p.String(), func(b *testing.B) {
			fx := newFixture(b)
			fc := fx.open(p)
			fc.connect("ann")
			fc.session.conn = discardConn{}
			cmd := &protocol.Command{Id: 7, Rpc: &protocol.RPCRequest{
				Method: "Messages.Send",
				Data:   []byte(`{"conversation_id":5,"request_id":"0123456789","content":{"text":{"text":"See you at eight?"}}}`),
			}}
			message, err := protocol.NewJSONCommandEncoder().Encode(cmd)
			if p == wire.Protobuf {
				message, err = protocol.NewProtobufCommandEncoder().Encode(cmd)
			}
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				fc.session.Receive(message)
				fx.settle()
				fx.calls = fx.calls[:0]
				fc.session.Flush()
			}
		})
	}
}

// BenchmarkFollow measures the memory per card subscription when 1,000 users follow 50 users each. It also measures the
// time that recording one card change adds to publishing.
func BenchmarkFollow(b *testing.B) {
	const users, each = 1000, 50
	n := newCardFixture(b)
	var all []*fakeConn
	for i := range users {
		all = append(all, n.signedIn(fmt.Sprint("user", i)))
	}
	before := heap()
	for i, fc := range all {
		for j := range each {
			fc.send(fc.watchCommand(fmt.Sprint("p:user", (i+j+1)%users)))
		}
		n.settle()
		fc.got()
		fc.watches = nil
	}
	n.calls = nil
	n.asked = nil
	size := heap() - before
	e := event(entity.User(1, "user7"), 1000, &pb.PrivacyChanged{})
	e.Audience = &entity.Audience{}
	for b.Loop() {
		n.hub.Published(e)
	}
	b.ReportMetric(float64(size)/users/each, "B/person")
}

func heap() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
