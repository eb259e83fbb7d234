package bench

import (
	"fmt"
	"net/netip"
	"syscall"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// fakePresence replaces the gateway, and reports every user as present in every room.
type fakePresence struct{}

func (fakePresence) InRoom(entity.Ref, uint64) bool                             { return true }
func (fakePresence) Occupants(entity.Ref, uint64, int) ([]entity.Occupant, int) { return nil, 0 }

// BenchmarkRoom compares a room message with a group message, sent one at a time through the real host and store. There
// are no subscribers: BenchmarkPublished in package session measures delivery.
func BenchmarkRoom(b *testing.B) {
	w := newLoginServer(b, 0)
	w.host.Rooms = fakePresence{}
	number, _ := w.host.Tenant(tenant)
	for _, key := range []string{"room_messages_per_second", "speaker_messages_per_minute"} {
		policy.KeyOf(key).Set(w.host.Policy(number), 1_000_000_000) // Above the configurable maximum.
	}
	me, _, _ := verifier(number).Verify("me", netip.Addr{})
	group := w.call(me, "Groups.Create", &pb.CreateGroupRequest{RequestId: "group", Name: "team"}).(*pb.CreateGroupResponse).ConversationId
	room := w.call(me, "Rooms.Create", &pb.CreateRoomRequest{RequestId: "room", Name: "lobby"}).(*pb.CreateRoomResponse).ConversationId
	content := pb.TextContent("a message of about fifty bytes, as people write them")
	measure := func(method string, req func(i int) proto.Message) {
		b.Run(method, func(b *testing.B) {
			b.ReportAllocs()
			began := cpuOf(b, syscall.RUSAGE_SELF)
			revision := w.host.Published(entity.Ref{})
			for i := 0; b.Loop(); i++ {
				w.call(me, method, req(i))
			}
			b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
			b.ReportMetric(float64(w.host.Published(entity.Ref{})-revision)/float64(b.N), "fsyncs/op")
		})
	}
	measure("Messages.Send", func(i int) proto.Message {
		return &pb.SendRequest{ConversationId: group, RequestId: fmt.Sprint(i), Content: content}
	})
	measure("Rooms.Send", func(int) proto.Message { return &pb.SendToRoomRequest{ConversationId: room, Content: content} })
}
