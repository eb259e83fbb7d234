package bench

import (
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// BenchmarkErase measures how long it takes to erase a user who has 500 dialogs and wrote one in every thousand
// messages of a group. Run it with -benchtime 1000000x, for a group with a million messages.
func BenchmarkErase(b *testing.B) {
	m := newDialogUser(b)
	group := m.call("Groups.Create", &pb.CreateGroupRequest{
		RequestId: "group",
		Name:      "group",
		UserIds:   []string{"friend0"},
	}).(*pb.CreateGroupResponse).ConversationId
	text := pb.TextContent(strings.Repeat("what people say ", 8))
	const atOnce = 500
	for n := 0; n < b.N; n += atOnce {
		var wave sync.WaitGroup
		for i := n; i < min(b.N, n+atOnce); i++ {
			user := "friend0"
			if i%1000 == 0 {
				user = "ann"
			}
			wave.Add(1)
			m.submit(user, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: text}, func(r entity.Result) {
				if r.Err != nil {
					b.Error(r.Err)
				}
				wave.Done()
			})
		}
		wave.Wait()
	}
	began := time.Now()
	used := cpuOf(b, syscall.RUSAGE_SELF)
	b.ResetTimer()
	m.call("Accounts.Delete", &pb.DeleteAccountRequest{UserId: "ann"})
	for !m.host.Settled() {
		time.Sleep(time.Millisecond)
	}
	b.StopTimer()
	b.ReportMetric(time.Since(began).Seconds(), "s")
	b.ReportMetric((cpuOf(b, syscall.RUSAGE_SELF) - used).Seconds(), "cpu-s")
	b.ReportMetric(0, "ns/op")
	if places := m.erasure(); places <= dialogsOfOne {
		b.Errorf("%d places were told to forget ann", places)
	}
}

// erasure returns the number of places that were told to erase ann's data.
func (m *dialogUser) erasure() uint32 {
	who := entity.Caller{Tenant: m.t, User: "ann", Number: entity.UserNumber(m.t, "ann")}
	answer := make(chan entity.Result, 1)
	m.host.Submit(&entity.Call{Method: m.reg.ByName("Accounts.ErasureStatus"), To: who.Ref(), Caller: who, Req: &pb.ErasureStatusRequest{}},
		func(r entity.Result) { answer <- r })
	return (<-answer).Reply.(*pb.ErasureStatusResponse).Places
}

// fakeBackend answers the calls that would leave the server.
type fakeBackend struct{}

// Answer implements host.ExternalResolver.
func (fakeBackend) Answer(q *entity.PendingAsk, done func()) {
	q.Answer(q.Method.NewReply(), nil)
	go done() // The goroutine ends when done returns.
}
