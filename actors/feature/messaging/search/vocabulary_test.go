package search_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Search.Within uses no vocabulary, so it shows what a search of all chats must find.
func TestVocabulary_SkipsNoMatch(t *testing.T) {
	n := newNode(t)
	rng := rand.New(rand.NewPCG(1, 2))
	texts := []string{"running late", "send an e-mail", "Café au lait", "東京都の天気", "хорошие книги", "happy 🎉", "the harbour"}
	queries := []string{"runs", "email", "cafe", `"au lait"`, "京都", "книга", "happiness", "🎉", "harb", "harbuor", "late run", "zebra"}
	chats := []uint64{n.group("ann", "eve"), n.group("ann", "eve"), n.group("ann", "eve"), n.group("ann", "eve")}
	last := map[uint64]uint64{}
	matches := 0
	for step := range 300 {
		in := chats[rng.IntN(1+rng.IntN(len(chats)))] // The first chat outgrows its vocabulary.
		content := texts[rng.IntN(len(texts))]
		switch rng.IntN(8) {
		case 0, 1:
			_, _ = n.try("ann", &pb.EditRequest{ConversationId: in, Seq: last[in], Content: text(content)}) // The message may be gone.
		case 2:
			_, _ = n.try("ann", &pb.RevokeRequest{ConversationId: in, Seq: last[in]}) // As above.
		case 3:
			_, _ = n.try("eve", &pb.DeleteRequest{ConversationId: in, Seqs: []uint64{last[in]}}) // As above.
		default:
			last[in] = n.say("ann", in, 1, content)
		}
		n.catchUp()
		filter := &pb.SearchFilter{Words: queries[rng.IntN(len(queries))]}
		var want []*pb.FoundMessage
		for _, id := range chats {
			found, _, _ := n.findAll("eve", id, filter, 50)
			want = append(want, found...)
		}
		got, _, _ := n.findAll("eve", 0, filter, 50)
		if !slices.Equal(positionsOf(got), positionsOf(want)) {
			t.Fatalf("step %d: %s finds %v, want %v", step, filter.Words, positionsOf(got), positionsOf(want))
		}
		matches += len(got)
	}
	if matches == 0 {
		t.Error("no search has found anything")
	}
}

func positionsOf(found []*pb.FoundMessage) (all []string) {
	for _, m := range found {
		all = append(all, fmt.Sprint(m.ConversationId, "/", m.Seq))
	}
	slices.Sort(all)
	return all
}

func TestVocabulary_OmitsUnreadableMessages(t *testing.T) {
	n := newNode(t)
	in := n.group("ann")
	do[*pb.ChangeGroupResponse](n, "ann", &pb.ChangeGroupRequest{ConversationId: in, HistoryHidden: new(true)})
	n.say("ann", in, 1, "secret1")
	do[*pb.JoinResponse](n, "eve", &pb.JoinRequest{ConversationId: in})
	n.say("ann", in, 1, "welcome")
	n.settle()
	rowsOf := func(req proto.Message) int {
		call, _ := n.host.Registry.NewInternalCall(entity.UserCaller(n.tenant, "eve", "phone"), req)
		done := make(chan entity.Result, 1)
		n.host.Submit(call, func(r entity.Result) { done <- r })
		return (<-done).Rows
	}
	read := func(word string) int { return rowsOf(&pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: word}}) }
	read("first1") // The first search reads the vocabulary.
	if hidden, absent, visible := read("secret1"), read("secret2"), read("welcome"); hidden != absent || visible <= absent {
		t.Errorf("a hidden word reads %d rows, an absent one %d and a visible one %d; want only the last to read more", hidden, absent, visible)
	}
}
