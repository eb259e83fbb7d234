package bench

import (
	"fmt"
	"net/netip"
	"syscall"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// BenchmarkLiveMove measures a live location update through the real host and store. Each update checks the sender's
// rules for every member.
func BenchmarkLiveMove(b *testing.B) {
	w := newLoginServer(b, 0)
	w.hub.Registry.ByName("Live.Move").Pace = 0 // Without this, every update after the first would be ignored.
	number, _ := w.host.Tenant(tenant)
	for _, c := range []struct{ members, sharing, near uint32 }{{2, 1, 0}, {2, 2, 100}, {20, 1, 0}, {200, 1, 0}, {200, 20, 100}} {
		person := func(i uint32) entity.Caller {
			who, _, _ := verifier(number).Verify(fmt.Sprint("walker", i), netip.Addr{})
			return who
		}
		me := person(0)
		group := w.call(me, "Groups.Create", &pb.CreateGroupRequest{
			RequestId: fmt.Sprint(c),
			Name:      "walk",
			JoinRule:  pb.JoinRule_OPEN,
		}).(*pb.CreateGroupResponse).ConversationId
		for i := range c.members {
			w.call(person(i), "Groups.Join", &pb.JoinRequest{ConversationId: group})
		}
		var move *pb.MoveLiveRequest
		for i := range c.sharing {
			who := person(c.sharing - 1 - i)
			w.call(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "live_location", Version: 1})
			seq := w.call(who, "Live.Start", &pb.StartLiveRequest{ConversationId: group, Seconds: 3600}).(*pb.StartLiveResponse).Seq
			move = &pb.MoveLiveRequest{ConversationId: group, Seq: seq, Point: &pb.LivePoint{Latitude: 48.861, Longitude: 2.336}, NearM: c.near}
			w.call(who, "Live.Move", move)
		}
		b.Run(fmt.Sprintf("%d members, %d sharing, alert at %d m", c.members, c.sharing, c.near), func(b *testing.B) {
			began := cpuOf(b, syscall.RUSAGE_SELF)
			for b.Loop() {
				w.call(me, "Live.Move", move)
			}
			b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
		})
	}
}
