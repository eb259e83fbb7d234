package search_test

import (
	"fmt"
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

// Scripts have no index, so they do not cover the prefetching of indexed posts and comments.
func TestPrefetch_SeveralStoresFindTheSame(t *testing.T) {
	n := newNode(t)
	tribe := n.tribe("ann", "eve")
	author := func(i int) string { return fmt.Sprint("author", i) }
	for i := range 8 {
		do[*pb.JoinResponse](n, author(i), &pb.JoinRequest{ConversationId: tribe})
		n.say(author(i), tribe, 40, "queue")
		n.discuss(author(i), tribe, "a secret harbor", pb.Readers_FRIENDS)
		thread := n.discuss(author(i), tribe, "by the harbor", pb.Readers_MEMBERS)
		for j := range i {
			n.say(author(j), thread, 6, "which harbor?")
		}
		n.say("eve", n.group("eve"), 2, "harbor")
		n.settle()
		if i == 6 {
			n.catchUp() // The last author's messages stay unindexed.
		}
	}
	do[*pb.BlockResponse](n, author(1), &pb.BlockRequest{UserId: "eve"})
	n.settle()
	rows := n.db.Snapshot()
	index := n.index.Snapshot()
	defer func() {
		n.must(rows.Close())
		n.must(index.Close())
	}()
	stores := featuretest.Loopback{Stores: 4, Rows: rows, Env: entity.Env{Now: n.clock.Now(), Policy: &n.policy, Index: index}}
	for _, words := range []string{"harbor", "harbro"} {
		req := &pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: words}}
		want, _, _ := n.findAll("eve", 0, req.Filter, 0)
		var got []*pb.FoundMessage
		for more := true; more; more = req.Cursor != "" {
			page := stores.Query(t, n.host.Registry, rows, entity.UserCaller(n.tenant, "eve", "phone"), req).(*pb.SearchMessagesResponse)
			if stores.RoundTrips > entity.MaxExtraRoundTrips {
				t.Errorf("%s: a page takes %d round trips, want at most %d", words, stores.RoundTrips, entity.MaxExtraRoundTrips)
			}
			got = append(got, page.Found...)
			req.Cursor = page.Cursor
		}
		if len(want) < 100 || !slices.EqualFunc(got, want, func(a, b *pb.FoundMessage) bool { return a.String() == b.String() }) {
			t.Errorf("%s: four stores find %d messages, want the same %d as one store", words, len(got), len(want))
		}
	}
}
