package server_test

import (
	"crypto/rand"
	"fmt"
	"runtime"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/internal/server/servertest"
)

// BenchmarkSetsPages measures the CPU time of all nodes for a page of 20 items, for a user with 50 tribes of
// different authors. Each replica set has one node, so a read index costs no messages.
func BenchmarkSetsPages(b *testing.B) {
	s, err := servertest.StartNode(b, b.TempDir(), "n0", benchStore...)
	must(b, err)
	joinTribes(b, s, 50)
	tribe := fillTribe(b, s, 20)
	must(b, s.DB.Purge(b.Context())) // A split also purges, and SSTables are slower to read than the memtable.
	measurePages(b, s, tribe, "1 set")
	upper := splitForBenchmark(b, s, "n32")
	splitForBenchmark(b, s, "n16")
	splitForBenchmark(b, upper, "n48")
	measurePages(b, s, tribe, "4 sets")
}

var benchStore = []string{"storage.cache_bytes=32MiB"}

func joinTribes(b *testing.B, s *servertest.Server, count int) {
	for i := range count {
		var tribe struct {
			ID uint64 `json:"conversation_id"`
		}
		owner := fmt.Sprint("user", i)
		s.MustCall(b, owner, "Tribes.Create", `{"name":"`+rand.Text()+`","visibility":"PUBLIC"}`, &tribe)
		s.MustCall(b, "ann", "Groups.Join", fmt.Sprintf(`{"conversation_id":%d}`, tribe.ID), &struct{}{})
		s.MustCall(b, owner, "Messages.Send", fmt.Sprintf(`{"conversation_id":%d,"content":{"text":{"text":"harbor walk"}}}`, tribe.ID), &struct{}{})
	}
	s.AwaitSettled()
}

// fillTribe creates a public tribe with one post by each of several authors, and returns its ID.
func fillTribe(b *testing.B, s *servertest.Server, authors int) uint64 {
	var tribe struct {
		ID uint64 `json:"conversation_id"`
	}
	s.MustCall(b, "bob", "Tribes.Create", `{"name":"Many authors","visibility":"PUBLIC"}`, &tribe)
	for i := range authors {
		author := fmt.Sprint("user", i)
		s.MustCall(b, author, "Groups.Join", fmt.Sprintf(`{"conversation_id":%d}`, tribe.ID), &struct{}{})
		s.MustCall(b, author, "Messages.Send", fmt.Sprintf(`{"conversation_id":%d,"content":{"text":{"text":"hello"}}}`, tribe.ID), &struct{}{})
	}
	s.AwaitSettled()
	return tribe.ID
}

func splitForBenchmark(b *testing.B, s *servertest.Server, name string) *servertest.Server {
	invitation, err := s.Host.Invite(servertest.UniqueAddr())
	must(b, err)
	learner, err := servertest.StartNode(b, b.TempDir(), name, append(benchStore, "cluster.listen="+servertest.UniqueAddr(), "cluster.join="+invitation)...)
	must(b, err)
	time.Sleep(2 * time.Second) // The learner catches up, and builds its search index.
	must(b, s.Host.Split(s.Host.Owned().First, []string{name}))
	return learner
}

func measurePages(b *testing.B, s *servertest.Server, tribe uint64, name string) {
	time.Sleep(2 * time.Second) // The search index catches up.
	synced := struct {
		Token string
		More  bool
	}{More: true}
	for synced.More {
		synced.More = false
		s.MustCall(b, "ann", "Dialogs.Sync", `{"token":"`+synced.Token+`"}`, &synced)
	}
	for _, page := range []struct{ user, method, request string }{
		{"ann", "Dialogs.List", `{"limit":20}`},
		{"ann", "Dialogs.Sync", `{"token":"` + synced.Token + `"}`},
		{"bob", "Posts.List", fmt.Sprintf(`{"conversation_id":%d,"limit":20}`, tribe)},
		{"ann", "Feed.List", `{"limit":20}`},
		{"ann", "Search.Messages", `{"filter":{"words":"harbor"},"limit":20}`},
	} {
		req := s.Host.Registry.ByName(page.method).New()
		must(b, protojson.Unmarshal([]byte(page.request), req))
		// The call is addressed to the caller's own entity.
		call, _ := s.Host.Registry.NewInternalCall(entity.UserCaller(s.Tenants.Named("demo").Number, page.user, "cli"), req)
		b.Run(name+"/"+page.method, func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			before := serverCPUTime(b)
			size := 0
			for b.Loop() {
				reply, err := s.Host.Await(call)
				must(b, err)
				size = proto.Size(reply)
			}
			if size == 0 {
				b.Fatal("the page is empty")
			}
			b.ReportMetric(float64((serverCPUTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/op")
			b.ReportMetric(float64(size), "reply-bytes")
		})
	}
}
