package bench

import (
	"fmt"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

const peopleOnScreen = 50

// BenchmarkPeople measures the cards of 50 people with whom the caller has direct conversations:
// in one request, and for a client that subscribes to each of them. The latter writes nothing.
func BenchmarkPeople(b *testing.B) {
	w := newLoginServer(b, peopleOnScreen)
	number, _ := w.host.Tenant(tenant)
	me, _, _ := verifier(number).Verify("me", netip.Addr{})
	var ids []string
	for i := range peopleOnScreen {
		ids = append(ids, fmt.Sprint("friend", i))
	}
	b.Run("get", func(b *testing.B) {
		b.ReportAllocs()
		began := cpuOf(b, syscall.RUSAGE_SELF)
		for b.Loop() {
			if got := w.call(me, "People.Get", &pb.GetPeopleRequest{UserIds: ids}).(*pb.GetPeopleResponse); len(got.People) != len(ids) {
				b.Fatalf("%d cards", len(got.People))
			}
		}
		b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
	})
	b.Run("follow", func(b *testing.B) {
		s := w.hub.Open(w, wire.JSON)
		s.Receive([]byte(connect))
		w.await(s, `"connect":`, 1)
		time.Sleep(100 * time.Millisecond) // Wait until the user's presence is written.
		var all, end []string
		for i, id := range ids {
			all = append(all, fmt.Sprintf(`{"id":%d,"subscribe":{"channel":"p:%s"}}`, i+2, id))
			end = append(end, fmt.Sprintf(`{"id":%d,"unsubscribe":{"channel":"p:%s"}}`, i+100, id))
		}
		began := cpuOf(b, syscall.RUSAGE_SELF)
		revision := w.host.Published(entity.Ref{})
		for b.Loop() {
			s.Receive([]byte(strings.Join(all, "\n")))
			w.await(s, `"subscribe":`, len(all))
			s.Receive([]byte(strings.Join(end, "\n")))
			w.await(s, `"unsubscribe":`, len(all))
		}
		b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
		b.ReportMetric(float64(w.host.Published(entity.Ref{})-revision), "commits")
		s.Closed()
	})
}

// await reads until a number of replies have arrived.
func (w *loginServer) await(s interface{ Flush() bool }, what string, replies int) {
	for replies > 0 {
		<-w.heard
		s.Flush()
		replies -= strings.Count(string(w.reply), what)
	}
}

// BenchmarkMay measures one permission check by user.May, as requested by another entity. The user allows invitations
// from contacts and has one exception, so the check reads all tables.
func BenchmarkMay(b *testing.B) {
	w := newLoginServer(b, 1)
	number, _ := w.host.Tenant(tenant)
	me, _, _ := verifier(number).Verify("me", netip.Addr{})
	friend, _, _ := verifier(number).Verify("friend0", netip.Addr{})
	w.call(friend, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience_CONTACTS})
	w.call(friend, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
		Act:     pb.PrivacyAction_INVITE,
		UserIds: []string{"somebody"},
		Rule:    pb.SetPrivacyExceptionRequest_REFUSED,
	})
	r := w.hub.Registry
	call := &entity.Call{Method: r.ByName("Groups.MayAdd"), To: friend.Ref(), Caller: me, Req: &pb.MayAddRequest{UserId: "friend0"}}
	view := w.store.Snapshot()
	turn := entity.Env{Now: time.Now(), Policy: benchPolicy(b)}
	defer func() { _ = view.Close() }() // The view is read-only.
	b.ReportAllocs()
	began := cpuOf(b, syscall.RUSAGE_SELF)
	for b.Loop() {
		if out := r.Query(view, call, turn); out.Err != nil || out.Reply.(*pb.MayAddResponse).Yes {
			b.Fatal("a stranger may add the user: ", out.Err)
		}
	}
	b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
}
