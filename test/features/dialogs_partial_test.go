package features_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/sim"
)

func storeOfChat(id uint64) int { return sim.StoreOf(entity.Conversation(1, id).Shard()) }

func TestDialogs_ListOmitsOnlyUnavailableChats(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	s.createMixedChats(alice, 35)
	all, _ := s.listAllDialogs(alice, &pb.ListDialogsRequest{})
	for down := range sim.Stores {
		if down == sim.StoreOf(alice.Ref().Shard()) {
			continue
		}
		s.Down = func(store int) bool { return store == down }
		listed := map[uint64]bool{}
		for req, more := (&pb.ListDialogsRequest{People: true, Totals: true, Limit: 10}), true; more; more = req.Cursor != "" {
			page := do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", req)
			if !page.Partial || len(page.People) == 0 {
				t.Errorf("store %d down: partial = %t with %d cards, want a partial page with cards", down, page.Partial, len(page.People))
			}
			for _, d := range page.Dialogs {
				listed[d.ConversationId] = d.State != nil
			}
			req.Cursor = page.Cursor
		}
		for _, d := range all {
			isDown := storeOfChat(d.ConversationId) == down
			mayNeedDownTribe := d.Info.ParentId != 0 && storeOfChat(d.Info.ParentId) == down
			if listed[d.ConversationId] == isDown && (isDown || !mayNeedDownTribe) {
				t.Errorf("store %d down: listed = %t for a chat on store %d", down, !isDown, storeOfChat(d.ConversationId))
			}
		}
	}
}

func TestGroups_MembersAndCardsOmitOnlyUnavailableUsers(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	owner := caller(1, "owner")
	tribe := do[*pb.CreateTribeResponse](s, owner, "Tribes.Create", &pb.CreateTribeRequest{Name: "choir", Visibility: pb.Conversation_PUBLIC}).ConversationId
	alice := caller(1, "alice")
	s.Join(alice, tribe)
	isUp := func(store int) bool { return store == storeOfChat(tribe) || store == sim.StoreOf(alice.Ref().Shard()) }
	var all, want []string
	for i := range 20 {
		member := caller(1, fmt.Sprint("member", i))
		s.Join(member, tribe)
		all = append(all, member.User)
		if isUp(sim.StoreOf(member.Ref().Shard())) {
			want = append(want, member.User)
		}
	}
	s.Down = func(store int) bool { return !isUp(store) }

	people := do[*pb.GetPeopleResponse](s, alice, "People.Get", &pb.GetPeopleRequest{UserIds: all, ConversationId: tribe})
	var got []string
	for _, card := range people.People {
		got = append(got, card.UserId)
	}
	if !people.Partial || len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("People.Get returned %v with partial = %t, want %v and true", got, people.Partial, want)
	}

	members := do[*pb.GroupMembersResponse](s, alice, "Groups.Members", &pb.GroupMembersRequest{ConversationId: tribe})
	for _, id := range all {
		listed := slices.ContainsFunc(members.Members, func(m *pb.GroupMember) bool { return m.UserId == id })
		if !members.Partial || listed != slices.Contains(want, id) {
			t.Errorf("Groups.Members: listed = %t for %s with partial = %t, want only %v and true", listed, id, members.Partial, want)
		}
	}
}

// Stores fail and return between any two pages, while chats get messages, settings and members.
func TestDialogs_PartialSyncsMissNothing(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	rng := rand.New(rand.NewPCG(3, 4))
	chats := s.createMixedChats(alice, 24)
	home := sim.StoreOf(alice.Ref().Shard())
	through := map[uint64]uint64{}
	archived := map[uint64]bool{}
	req := &pb.SyncRequest{Limit: 4, People: true}
	sync := func(outages bool) (partial bool) {
		for more := true; more; {
			down := rng.IntN(sim.Stores)
			s.Down = func(store int) bool { return outages && store == down && store != home }
			page := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", req)
			for _, d := range page.Dialogs {
				id := d.Dialog.ConversationId
				if _, known := through[id]; known && !d.Reset_ && !d.More && len(d.Events) > 0 && d.Events[0].Seq > through[id]+1 {
					t.Errorf("chat %d continues at %d after %d", id, d.Events[0].Seq, through[id])
				}
				through[id] = d.Through
				archived[id] = d.Dialog.GetSettings().GetArchived()
			}
			req.Token = page.Token
			more = page.More
			partial = page.Partial
		}
		s.Down = nil
		return partial
	}
	wantArchived := map[uint64]bool{}
	partials := 0
	for round := range 30 {
		if sync(true) {
			partials++
		}
		for range 3 {
			chat := chats[rng.IntN(len(chats))]
			s.Send(chat.partner, chat.id, "news")
		}
		id := chats[rng.IntN(len(chats))].id
		wantArchived[id] = !wantArchived[id]
		do[*pb.SetArchivedResponse](s, alice, "Dialogs.SetArchived", &pb.SetArchivedRequest{ConversationId: id, Archived: wantArchived[id]})
		partner := caller(1, fmt.Sprint("newcomer", round))
		s.Join(alice, s.CreateGroup(partner))
	}
	if sync(false) || partials == 0 {
		t.Fatalf("%d syncs were partial during outages; want some, and none afterward", partials)
	}
	current, _, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	for _, d := range current {
		if id := d.Dialog.ConversationId; through[id] != d.Through || archived[id] != wantArchived[id] {
			t.Errorf("chat %d is at %d with archived = %t, want %d and %t", id, through[id], archived[id], d.Through, wantArchived[id])
		}
	}
	if again, _, _ := s.syncAll(alice, req.Token, &pb.SyncRequest{}); len(again) > 0 {
		t.Errorf("a sync without news returns %d chats", len(again))
	}
}

func TestDialogs_SyncAsksOnlyStoresWithChats(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	id := s.CreateGroup(alice)
	needed := []int{sim.StoreOf(alice.Ref().Shard()), storeOfChat(id)}
	s.Unreachable = func(store int) bool { return !slices.Contains(needed, store) }
	first := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{})
	s.Send(alice, id, "hello")
	second := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: first.Token})
	if first.Partial || second.Partial || len(second.Dialogs) != 1 || len(second.Dialogs[0].Events) != 1 {
		t.Errorf("the syncs are %v and %v, want complete ones, and one event in the second", first, second)
	}
}
