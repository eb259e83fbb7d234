package server_test

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/internal/server/gctune"
	"kith.example/loadtest"
)

// fillers is the number of calls in flight while a benchmark fills its store, so that many share an fsync.
const fillers = 128

// A growthServer is a server whose methods a benchmark calls without a transport.
type growthServer struct {
	*testServer
	b      *testing.B
	tenant entity.Tenant
}

func newGrowthServer(b *testing.B, set ...string) growthServer {
	gctune.Configure(os.Getenv, os.DirFS("/"))
	s := startServer(b, b.TempDir(), append(set, "storage.cache_bytes=64MiB", "storage.mem_table_bytes=16MiB")...)
	tenant, _ := s.Host.Tenant("demo")
	return growthServer{s, b, tenant}
}

func (s growthServer) as(userID string, req proto.Message) proto.Message {
	return s.call(entity.UserCaller(s.tenant, userID, "phone"), req)
}

func (s growthServer) call(caller entity.Caller, req proto.Message) proto.Message {
	call, refused := s.Host.Registry.NewInternalCall(caller, req)
	if refused != nil {
		s.b.Error(refused)
		return nil
	}
	reply, err := s.Host.Await(call)
	if err != nil {
		s.b.Errorf("%s: %v", call.Method.Name, err)
	}
	return reply
}

// fill calls do with each number below n, and waits for the background work.
func (s growthServer) fill(n int, do func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range fillers {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !s.b.Failed(); i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	all.Wait()
	s.settle()
}

// settle waits until all tells are delivered and the search index is current.
func (s growthServer) settle() {
	for {
		time.Sleep(50 * time.Millisecond)
		if index, _ := s.Host.IndexStatus(); index.Behind == 0 && s.Host.Leading().Settled() {
			return
		}
	}
}

// cpu returns the CPU time that the process has used.
func (s growthServer) cpu() time.Duration {
	usage, err := loadtest.OwnUsage()
	must(s.b, err)
	return usage.CPU
}

// BenchmarkEraseMessages measures the erasure of a user who wrote all messages of a group, including the update of the
// search index. Run it with -benchtime 1x.
func BenchmarkEraseMessages(b *testing.B) {
	for _, messages := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(messages), func(b *testing.B) {
			s := newGrowthServer(b)
			create := &pb.CreateGroupRequest{RequestId: "group", Name: "Group", JoinRule: pb.JoinRule_OPEN}
			group := s.as("bob", create).(*pb.CreateGroupResponse).ConversationId
			s.as("ann", &pb.JoinRequest{RequestId: "join", ConversationId: group})
			s.fill(messages, func(i int) {
				text := fmt.Sprintf("message number %d, about what people say on day %d", i, i%365)
				s.as("ann", &pb.SendRequest{RequestId: fmt.Sprint(i), ConversationId: group, Content: pb.TextContent(text)})
			})
			began := s.cpu()
			s.as("ann", &pb.DeleteAccountRequest{RequestId: "delete", UserId: "ann"})
			s.settle()
			used := s.cpu() - began
			b.ReportMetric(used.Seconds(), "cpu-s")
			b.ReportMetric(float64(used.Microseconds())/float64(messages), "cpu-us/message")
			b.ReportMetric(0, "ns/op")
			page := s.as("bob", &pb.HistoryRequest{ConversationId: group, Limit: 1}).(*pb.HistoryResponse)
			var last pb.MessageSent
			must(b, last.UnmarshalVT(page.Events[0].Body))
			if !last.Revoked {
				b.Errorf("the last message is %v, want it revoked", &last)
			}
		})
	}
}

// BenchmarkNameSearch measures one search of the directory, and of a group that has a quarter of the accounts. Half of the
// users are called Anna. Run it with -benchtime 20x.
func BenchmarkNameSearch(b *testing.B) {
	for _, accounts := range []int{20_000, 200_000} {
		b.Run(fmt.Sprint(accounts), func(b *testing.B) {
			s := newGrowthServer(b, "tenants.demo.policy.member_directory=true")
			group := s.fillWithNames(accounts)
			for _, c := range []struct {
				name, words string
				want        int // the least number of results
			}{
				{"nobody", "zebedee", 0},
				{"one", surname(accounts - 4), 1},
				{"half", "ann", 25},
				{"half and one", "anna " + surname(accounts-4), 1},
			} {
				b.Run("directory/"+c.name, func(b *testing.B) {
					s.timeSearch(b, &pb.SearchMemberDirectoryRequest{Words: c.words}, c.want)
				})
				b.Run("members/"+c.name, func(b *testing.B) {
					s.timeSearch(b, &pb.SearchMembersRequest{ConversationId: group, Words: c.words}, c.want)
				})
			}
		})
	}
}

// surname returns a different word of six letters for each number.
func surname(n int) string {
	word := []byte("m")
	for range 5 {
		word = append(word, byte('a'+n%26))
		n /= 26
	}
	return string(word)
}

// fillWithNames creates accounts, and returns a group with every fourth of them.
func (s growthServer) fillWithNames(accounts int) (group uint64) {
	create := &pb.CreateGroupRequest{RequestId: "group", Name: "Group", JoinRule: pb.JoinRule_OPEN}
	group = s.as("reader", create).(*pb.CreateGroupResponse).ConversationId
	s.fill(accounts, func(i int) {
		id := fmt.Sprint("user", i)
		s.call(entity.KeyCaller(s.tenant, "bench", ""), &pb.CreateUserRequest{UserId: id})
		s.as(id, &pb.ChangeProfileRequest{RequestId: "name", FirstName: new([]string{"Anna", "Boris"}[i%2]), LastName: new(surname(i))})
		if i%4 == 0 {
			s.as(id, &pb.JoinRequest{RequestId: "join", ConversationId: group})
		}
	})
	for !s.as("reader", &pb.FindInNameIndexRequest{Index: user.NameIndex}).(*pb.FindInNameIndexResponse).GetReady() {
		time.Sleep(time.Second)
	}
	return group
}

// timeSearch reports the CPU time of a search, which must be complete or fill its page.
func (s growthServer) timeSearch(b *testing.B, req proto.Message, want int) {
	type page interface {
		GetPeople() []*pb.PersonItem
		GetCursor() string
	}
	began := s.cpu()
	for b.Loop() {
		got := s.as("reader", req).(page)
		if n := len(got.GetPeople()); n < want || want <= 1 && (n != want || got.GetCursor() != "") {
			b.Fatalf("found %d users and the cursor %q, want %d", n, got.GetCursor(), want)
		}
	}
	b.ReportMetric((s.cpu()-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}
