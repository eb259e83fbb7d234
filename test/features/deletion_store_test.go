package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/featuretest"
)

func (s *server) wantErased(texts ...string) {
	s.T.Helper()
	s.WaitAndSettle(time.Minute)
	for _, text := range texts {
		if s.AnyRowHas([]byte(text)) {
			s.T.Errorf("%q is still stored", text)
		}
	}
}

func (s *server) clearAndLeave(c entity.Caller, group uint64) {
	s.T.Helper()
	do[*pb.ClearHistoryResponse](s, c, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: group})
	do[*pb.LeaveResponse](s, c, "Groups.Leave", &pb.LeaveRequest{ConversationId: group})
}

// fill puts a name, a message, a reply and a photo into the group. It returns the texts.
func (f *chatFixture) fill() []string {
	do[*pb.ChangeGroupResponse](f.server, f.bob, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: f.group, Name: new("Secret club")})
	root := f.Send(f.ann, f.group, "the question")
	f.Send(f.cat, f.threadOf(f.cat, root), "the answer")
	f.sendFile(f.cat, f.group, f.uploadImage(f.cat))
	return []string{"Secret club", "the question", "the answer"}
}

func TestDeletion_DissolvedGroupLeavesStore(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	f.SetLimits(minimumLimits)
	texts := f.fill()
	do[*pb.ScheduleResponse](f.server, f.ann, "Timers.Schedule", &pb.ScheduleRequest{
		ConversationId: f.group,
		Content:        pb.TextContent("happy birthday"),
		At:             f.Now().Add(24 * time.Hour).UnixMilli(),
	})
	f.Send(f.ann, f.group, "the first of many")
	saved := f.Send(f.ann, f.group, "a recipe")
	f.Send(f.cat, f.threadOf(f.cat, saved), "needs more salt")
	for i := range 600 { // Several batches.
		f.Send(f.ann, f.group, fmt.Sprint("one of many ", i))
	}
	elsewhere := f.CreateGroup(f.cat)
	f.forwardTo(f.cat, f.group, elsewhere, saved)

	do[*pb.DissolveResponse](f.server, f.bob, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: f.group})
	f.wantErased(append(texts, "happy birthday", "of many", "needs more salt")...)
	f.wantFiles(0)
	if got := f.texts(f.cat, elsewhere); f.CountRowsWith("a recipe") != 1 || !slices.Equal(got, []string{"a recipe"}) {
		t.Errorf("the other group has %q, want the only copy of the recipe", got)
	}
	if _, err := f.Try(f.bob, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: f.group}); err == nil || err.Reason != "conversation_not_found" {
		t.Errorf("deleting it again: error = %v, want conversation_not_found", err)
	}
	f.DeleteAccount(f.ann) // A copy still goes with its author's account.
	f.wantErased("a recipe")
}

func TestDeletion_DissolvedGroupIsUnreadableAtOnce(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	photo := f.uploadImage(f.cat)
	seq := f.sendFile(f.cat, f.group, photo)
	f.Send(f.ann, f.group, "the question")
	if _, err := f.Do("bob Groups.Dissolve hold", fmt.Sprint("conversation_id: ", f.group)); err != nil {
		t.Fatal(err)
	}
	if !f.AnyRowHas([]byte("the question")) {
		t.Fatal("the purge has already run")
	}
	history, _ := f.Registry.NewCall(f.Registry.ByName("Messages.History"), f.ann, &pb.HistoryRequest{ConversationId: f.group})
	page, _ := f.Registry.Query(f.Rows(), history, entity.Env{Now: f.Now(), Policy: f.Policy()}).Reply.(*pb.HistoryResponse)
	if slices.ContainsFunc(page.GetEvents(), func(e *pb.Event) bool { return e.Type != holeType }) {
		t.Errorf("a former member reads %v", page)
	}
	download, _ := f.Registry.NewInternalCall(f.ann, &pb.LocateFileRequest{File: &pb.FilePlace{Ref: photo.GetImage().Media.Ref, ConversationId: f.group, Seq: seq}})
	if f.Registry.Query(f.Rows(), download, entity.Env{Now: f.Now(), Policy: f.Policy()}).Err == nil {
		t.Error("a former member downloads the photo")
	}
}

func TestDeletion_DissolvedTribeTakesItsGroups(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	d.Send(d.people[1], d.createTribeGroup(d.people[1]), "see you at the lake")
	do[*pb.DissolveTribeResponse](d.server, d.people[0], "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: d.tribe})
	d.WaitAndSettle(8 * 24 * time.Hour)
	d.wantErased("see you at the lake", "the caves are open", "Paddlers")
}

func TestDeletion_GroupWithoutReadersLeavesStore(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	texts := f.fill()
	kept := f.Send(f.bob, f.group, "the address")
	f.clearAndLeave(f.ann, f.group)
	do[*pb.ClearHistoryResponse](f.server, f.cat, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: f.group, Through: kept - 1})
	do[*pb.LeaveResponse](f.server, f.cat, "Groups.Leave", &pb.LeaveRequest{ConversationId: f.group})
	f.WaitAndSettle(time.Minute)
	if !f.AnyRowHas([]byte("the question")) {
		t.Fatal("a message was erased while a member could read it")
	}

	f.clearAndLeave(f.bob, f.group)
	f.wantErased("the question", "the answer")
	f.wantFiles(0)
	if got := f.texts(f.cat, f.group); !slices.Equal(got, []string{"the address"}) {
		t.Errorf("a former member reads %q, want the message that they kept", got)
	}
	do[*pb.DeleteResponse](f.server, f.cat, "Messages.Delete", &pb.DeleteRequest{ConversationId: f.group, Seqs: []uint64{kept}})
	f.wantErased(append(texts, "the address")...)
}

func TestDeletion_ErasureOfLastReaderErasesDirectChat(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	chat := f.OpenDirect(f.ann, f.bob)
	f.Send(f.bob, chat, "cleared words")
	do[*pb.ClearHistoryResponse](f.server, f.bob, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: chat})
	deleted := f.Send(f.bob, chat, "deleted words")
	do[*pb.DeleteResponse](f.server, f.bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: chat, Seqs: []uint64{deleted}})
	f.Send(f.bob, chat, "kept words")
	f.DeleteAccount(f.ann)
	f.wantErased("cleared words", "deleted words")
	if got := f.texts(f.bob, chat); !slices.Equal(got, []string{"kept words"}) {
		t.Errorf("the chat has %q, want the message that bob kept", got)
	}
}

func TestDeletion_ErasureOfBlockerErasesWhatOnlyTheyKept(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	f.SetLimits(map[string]any{"revoke_direct_by_either": true, "revoke_window_direct": policy.Unlimited})
	chat := f.OpenDirect(f.ann, f.bob)
	f.Send(f.bob, chat, "cleared words")
	f.Block(f.ann, f.bob)
	do[*pb.ClearDirectResponse](f.server, f.bob, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
	f.DeleteAccount(f.ann)
	f.wantErased("cleared words")
}

func TestDeletion_DeclinedRequestIsDeleted(t *testing.T) {
	t.Parallel()
	for _, blocksFirst := range []bool{false, true} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		chat := do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId
		s.Send(bob, chat, "unwanted words")
		if blocksFirst {
			s.Block(ann, bob)
		}
		do[*pb.DeclineDirectResponse](s, ann, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: chat})
		if slices.Contains(s.texts(ann, chat), "unwanted words") || !slices.Contains(s.texts(bob, chat), "unwanted words") {
			t.Errorf("ann has %q and bob has %q, want the message only for bob", s.texts(ann, chat), s.texts(bob, chat))
		}
		do[*pb.ClearHistoryResponse](s, bob, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: chat, DeleteChat: true})
		s.wantErased("unwanted words")
	}
}

func TestDeletion_DeletedFileLeavesNoNameOrPreview(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	owner := g.people[1]
	ref := do[*pb.BeginFileResponse](g.server, owner, "Files.Begin", &pb.BeginFileRequest{Bytes: 9, Name: "biopsy.png"}).Ref
	facts := &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Bytes: 9, Blur: []byte("blurred pixels")}
	g.CallInternal(owner, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Metadata: facts})
	group := g.CreateGroup(owner)
	g.Join(g.people[2], group)
	g.sendFile(owner, group, &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}, Caption: "my results"}}})
	document := g.sendFile(owner, group, &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: &pb.Media{Ref: ref}}}})
	g.forwardTo(g.people[2], group, g.CreateGroup(g.people[2]), document)
	do[*pb.AddToAlbumResponse](g.server, owner, "Albums.Add", g.addRequest(ref, 1))
	if !g.AnyRowHas([]byte("blurred pixels")) {
		t.Fatal("no row has the preview")
	}
	do[*pb.DeleteFileResponse](g.server, owner, "Files.Delete", &pb.DeleteFileRequest{Ref: ref})
	g.wantErased("biopsy", "blurred pixels")
	if !g.AnyRowHas([]byte("my results")) {
		t.Error("the caption is gone")
	}
}

// oldDissolution dissolves a group as earlier builds did, without erasing it. An unused internal method triggers it.
var oldDissolution = entity.Feature{Name: "old dissolution", Parts: []entity.Part{
	entity.Before(func(tx *entity.Tx, _ *pb.CloseOnceRequest) error {
		seq := tx.Emit(&pb.GroupPhotoChanged{}) // Only its author matters.
		info := conversation.Info.Edit(tx)
		info.DissolvedAt = seq
		conversation.Info.Put(tx, info)
		tx.Continue(&pb.DissolvePageRequest{})
		return nil
	}),
}}

func TestDeletion_UpgradeErasesGroupsDeletedEarlier(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(append(slices.Clone(feature.All), oldDissolution)...)
	if err != nil {
		t.Fatal(err)
	}
	f := &chatFixture{server: &server{featuretest.NewServer(t, reg)}}
	f.ann, f.bob, f.cat = f.SignUp("ann"), f.SignUp("bob"), f.SignUp("cat")
	f.group = f.CreateGroup(f.bob)
	f.Join(f.ann, f.group)
	f.Join(f.cat, f.group)
	texts := f.fill()

	dan := f.SignUp("dan")
	ownerless, live := f.CreateGroup(dan), f.CreateGroup(f.cat)
	f.Join(f.cat, ownerless)
	f.Send(f.cat, ownerless, "nobody deleted this")
	f.Send(f.cat, live, "still in use")
	eve := f.SignUp("eve")
	f.Join(eve, f.group)
	f.DeleteAccount(eve) // An earlier erasure does not keep a deleted group.
	for id, by := range map[uint64]entity.Caller{f.group: f.bob, ownerless: dan} {
		call := &entity.Call{Method: reg.ByName("Files.CloseOnce"), To: entity.Conversation(1, id), Caller: by, Req: &pb.CloseOnceRequest{}}
		if out, err := f.Call(call); err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
	}
	f.DeleteAccount(dan) // Cat is an active member, but may have blocked Dan, which prevents succession.
	f.WaitAndSettle(time.Minute)
	if !slices.Contains(f.texts(f.cat, f.group), "the question") {
		t.Fatal("the group was erased before the upgrade")
	}

	for _, id := range []uint64{f.group, ownerless, live, f.group, ownerless} { // A second sweep changes nothing.
		if err := f.Sweep(entity.Conversation(1, id)); err != nil {
			t.Fatal(err)
		}
	}
	f.wantErased(texts...)
	f.wantFiles(0)
	if len(f.texts(f.cat, ownerless)) != 1 || len(f.texts(f.cat, live)) != 1 {
		t.Error("the upgrade erased a group that nobody had deleted")
	}
}
