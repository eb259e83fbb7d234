package features_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A chatFixture is an open group that bob owns, and that ann and cat have joined.
type chatFixture struct {
	*server
	ann, bob, cat entity.Caller
	group         uint64
}

func newChatFixture(t *testing.T) *chatFixture {
	f := &chatFixture{server: newServer(t)}
	f.ann, f.bob, f.cat = f.SignUp("ann"), f.SignUp("bob"), f.SignUp("cat")
	f.group = f.CreateGroup(f.bob)
	f.Join(f.ann, f.group)
	f.Join(f.cat, f.group)
	return f
}

// inBothErasureModes runs a test where erasure deletes a user's messages, and where it anonymizes them.
func inBothErasureModes(t *testing.T, test func(t *testing.T, f *chatFixture)) {
	for name, deletes := range map[string]bool{"deleting": true, "anonymizing": false} {
		t.Run(name, func(t *testing.T) {
			f := newChatFixture(t)
			p := *f.Policy()
			policy.KeyOf("account_delete_messages").Set(&p, deletes)
			f.SetPolicy(p)
			test(t, f)
		})
	}
}

func (f *chatFixture) threadOf(c entity.Caller, root uint64) uint64 {
	f.T.Helper()
	return do[*pb.GetThreadResponse](f.server, c, "Threads.Open", &pb.GetThreadRequest{ConversationId: f.group, Seq: root}).Thread.ThreadId
}

func (s *server) deleteForEveryone(c entity.Caller, conversation, seq uint64) {
	s.T.Helper()
	do[*pb.RevokeResponse](s, c, "Messages.Revoke", &pb.RevokeRequest{ConversationId: conversation, Seq: seq})
}

func (s *server) sendFile(c entity.Caller, conversation uint64, content *pb.Content) uint64 {
	s.T.Helper()
	return do[*pb.SendResponse](s, c, "Messages.Send", &pb.SendRequest{ConversationId: conversation, Content: content}).Seq
}

func (s *server) canDownload(c entity.Caller, ref string, conversation, seq uint64) bool {
	call, _ := s.Registry.NewInternalCall(c, &pb.LocateFileRequest{File: &pb.FilePlace{Ref: ref, ConversationId: conversation, Seq: seq}})
	out, err := s.Call(call)
	return err == nil && out.Err == nil
}

// wantFiles waits for unused files to be deleted, and checks how many remain in the blob index.
func (s *server) wantFiles(want int) {
	s.T.Helper()
	s.WaitAndSettle(time.Minute)
	if got := s.CountRows("IndexedBlob"); got != want {
		s.T.Errorf("%d files are stored, want %d", got, want)
	}
}

// sendSticker makes creator upload a pack with one sticker, and sender send it.
func (f *chatFixture) sendSticker(creator, sender entity.Caller) (ref string, seq uint64) {
	ref = f.uploadImage(creator).GetImage().Media.Ref
	do[*pb.CreateStickerPackResponse](f.server, creator, "Stickers.CreatePack", &pb.CreateStickerPackRequest{
		Title:    "Cats",
		Stickers: []*pb.StickerSource{{Ref: ref}},
	})
	return ref, f.sendFile(sender, f.group, &pb.Content{Type: &pb.Content_Sticker{Sticker: &pb.Sticker{Media: &pb.Media{Ref: ref}}}})
}

func TestDeletion_KeepsRepliesToRoot(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(f *chatFixture, root uint64){
		"by its author":   func(f *chatFixture, root uint64) { f.deleteForEveryone(f.ann, f.group, root) },
		"by a moderator":  func(f *chatFixture, root uint64) { f.deleteForEveryone(f.bob, f.group, root) },
		"with an account": func(f *chatFixture, _ uint64) { f.DeleteAccount(f.ann) },
		"with a ban": func(f *chatFixture, _ uint64) {
			do[*pb.RemoveResponse](f.server, f.bob, "Groups.Remove", &pb.RemoveRequest{ConversationId: f.group, UserId: "ann", DeleteMessages: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newChatFixture(t)
			root := f.Send(f.ann, f.group, "the question")
			thread := f.threadOf(f.cat, root)
			reply := f.Send(f.cat, thread, "the answer")
			remove(f, root)
			f.WaitAndSettle(time.Minute)
			if f.AnyRowHas([]byte("the question")) {
				t.Error("the root's text is still stored")
			}
			if got := f.texts(f.bob, f.threadOf(f.bob, root)); !slices.Equal(got, []string{"the answer"}) {
				t.Errorf("replies = %q, want the answer", got)
			}
			listed := do[*pb.ListThreadsResponse](f.server, f.bob, "Threads.List", &pb.ListThreadsRequest{ConversationId: f.group}).Threads
			if len(listed) != 1 || listed[0].Replies != 1 || listed[0].Root.GetSeq() != root || listed[0].Root.By != "" {
				t.Errorf("threads = %v, want one with an anonymous root", listed)
			}

			f.deleteForEveryone(f.cat, thread, reply)
			if _, err := f.Try(f.bob, "Threads.Open", &pb.GetThreadRequest{ConversationId: f.group, Seq: root}); err == nil {
				t.Error("the placeholder outlives its last reply")
			}
		})
	}
}

func TestDeletion_KeepsOtherUsersAlbumItems(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(g *albumFixture){
		"by its creator":  func(g *albumFixture) { g.deleteForEveryone(g.people[1], g.tribe, g.seq) },
		"with an account": func(g *albumFixture) { g.DeleteAccount(g.people[1]) },
	} {
		t.Run(name, func(t *testing.T) {
			g := newAlbumFixture(t, 3)
			own := g.add(g.people[1], 150) // More than one batch.
			theirs := g.add(g.people[2], 1)
			remove(g)
			g.wantFiles(1)
			if g.AnyRowHas([]byte("Caves")) {
				t.Error("the album's title is still stored")
			}
			if n := g.countVisible(g.people[0]); n != 1 || !g.canFetch(g.people[0], theirs) || g.canFetch(g.people[0], own) {
				t.Errorf("the album shows %d items, want only the other user's", n)
			}
			if _, err := g.Try(g.people[2], "Albums.Add", g.addRequest(theirs, 1)); err == nil {
				t.Error("a deleted album accepts items")
			}

			do[*pb.RemoveAlbumItemResponse](g.server, g.people[2], "Albums.Remove", &pb.RemoveAlbumItemRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: 151})
			g.wantFiles(0)
			if _, err := g.Try(g.people[0], "Posts.Get", &pb.GetPostRequest{ConversationId: g.tribe, Seq: g.seq}); err == nil {
				t.Error("the placeholder outlives its last item")
			}
		})
	}
}

func TestDeletion_PlaceholderKeepsItsAudience(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(d *tribeFixture, seq uint64){
		"by its author":   func(d *tribeFixture, seq uint64) { d.deleteForEveryone(d.people[1], d.tribe, seq) },
		"with an account": func(d *tribeFixture, _ uint64) { d.DeleteAccount(d.people[1]) },
	} {
		t.Run(name, func(t *testing.T) {
			d := newTribeFixture(t, 4)
			chosen, other := d.people[2], d.people[3]
			seq := do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{
				ConversationId: d.tribe,
				Content:        pb.TextContent("a surprise party"),
				Readers:        &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{chosen.User}},
			}).Seq
			thread := do[*pb.OpenThreadResponse](d.server, chosen, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: seq}).ConversationId
			d.Send(chosen, thread, "I will bring cake")
			remove(d, seq)
			d.WaitAndSettle(time.Minute)

			post := do[*pb.ListPostsResponse](d.server, chosen, "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}).Posts[0]
			if post.Seq != seq || post.Content != nil || post.By != "" || post.Comments != 1 {
				t.Errorf("the first post = %v, want an empty placeholder with one comment", post)
			}
			comments := &pb.ListCommentsRequest{ConversationId: d.tribe, Seq: seq}
			if got := do[*pb.ListCommentsResponse](d.server, chosen, "Comments.List", comments); len(got.Comments) != 1 || got.CommentError == nil {
				t.Errorf("comments = %v, want one, and no way to add more", got)
			}
			if _, err := d.Try(other, "Comments.List", comments); err == nil {
				t.Error("a member outside the audience reads the comments")
			}
			if _, err := d.Try(other, "Posts.Get", &pb.GetPostRequest{ConversationId: d.tribe, Seq: seq}); err == nil {
				t.Error("a member outside the audience sees the placeholder")
			}
		})
	}
}

func TestDeletion_ErasureKeepsFilesThatOthersReferTo(t *testing.T) {
	t.Parallel()
	inBothErasureModes(t, func(t *testing.T, f *chatFixture) {
		sticker, stickerSeq := f.sendSticker(f.ann, f.cat)
		photo := f.uploadImage(f.ann).GetImage().Media.Ref
		do[*pb.SetRoleResponse](f.server, f.bob, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: f.group, UserId: "ann", Role: pb.Role_ADMIN})
		do[*pb.ChangeGroupResponse](f.server, f.ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: f.group, Photo: &photo})

		selfie := f.uploadImage(f.ann)
		do[*pb.ChangeProfileResponse](f.server, f.ann, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Ann"), Avatar: &selfie.GetImage().Media.Ref})
		other := f.CreateGroup(f.cat)
		f.forwardTo(f.cat, f.group, other, f.sendFile(f.ann, f.group, selfie), stickerSeq)
		do[*pb.ScheduleResponse](f.server, f.ann, "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: f.group,
			Content:        f.uploadImage(f.ann),
			At:             f.Now().Add(time.Hour).UnixMilli(),
		})
		f.wantFiles(4)

		f.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
		f.DeleteAccount(f.ann)
		f.wantFiles(2)
		if !f.canDownload(f.bob, sticker, f.group, stickerSeq) || !f.canDownload(f.bob, photo, f.group, 0) {
			t.Error("the sticker or the group's photo is gone")
		}

		f.WaitAndSettle(31 * 24 * time.Hour) // The user ID becomes free.
		if files := do[*pb.ListFilesResponse](f.server, f.SignUp("ann"), "Files.List", &pb.ListFilesRequest{}); len(files.Files) != 0 {
			t.Errorf("the ID's next owner has the files %v", files.Files)
		}
		f.deleteForEveryone(f.bob, f.group, stickerSeq)
		do[*pb.ChangeGroupResponse](f.server, f.bob, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: f.group, Photo: new("")})
		f.wantFiles(0)
	})
}

func TestDeletion_ErasureKeepsWhatWasImportedForOthers(t *testing.T) {
	t.Parallel()
	inBothErasureModes(t, func(t *testing.T, f *chatFixture) {
		club := do[*pb.ImportChatResponse](f.server, f.ann, "Imports.Group", &pb.ImportGroupRequest{SourceId: "club", Name: "Club"}).ConversationId
		eves, own := f.uploadImage(f.ann), f.uploadImage(f.ann)
		at := f.Now().Add(-time.Hour).UnixMilli()
		results := do[*pb.ImportMessagesResponse](f.server, f.ann, "Imports.Messages", &pb.ImportMessagesRequest{
			ConversationId: club,
			Messages: []*pb.ImportMessage{
				{SourceId: "1", At: at, Author: &pb.ImportAuthor{Name: "Eve"}, Content: eves},
				{SourceId: "2", At: at, Author: &pb.ImportAuthor{UserId: "ann"}, Content: own},
			},
		}).Results
		do[*pb.ChangeGroupResponse](f.server, f.ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: club, JoinRule: pb.JoinRule_OPEN})
		f.Join(f.bob, club)
		f.Send(f.ann, f.group, "hello")
		ref := eves.GetImage().Media.Ref
		if _, err := f.Try(f.ann, "Files.Delete", &pb.DeleteFileRequest{Ref: ref}); err == nil || err.Reason != "file_used_by_others" {
			t.Errorf("deleting another author's file: error = %v, want file_used_by_others", err)
		}

		do[*pb.SetRoleResponse](f.server, f.ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: club, UserId: "bob", Role: pb.Role_ADMIN})
		f.DeleteAccount(f.ann)
		f.wantFiles(1)
		if !f.canDownload(f.bob, ref, club, results[0].Seq) {
			t.Error("the imported author's photo is gone")
		}
	})
}

// With this many files, some have their orphan and their content in one shard.
func TestDeletion_ErasureFreesFilesInEveryShard(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	for range 80 {
		f.sendFile(f.ann, f.group, f.uploadImage(f.ann))
		f.Wait(time.Second)
	}
	f.wantFiles(80)
	f.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	f.DeleteAccount(f.ann)
	f.wantFiles(0)
}

func TestDeletion_OrphanedFileExpires(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	f.SetLimit("file_ttl", 48*time.Hour)
	f.sendSticker(f.ann, f.cat)
	f.DeleteAccount(f.ann)
	f.wantFiles(1)
	f.Wait(48 * time.Hour)
	f.wantFiles(0)
}

func TestDeletion_OwnersErasureKeepsFormerAdminsPosts(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	channel := f.createChannel(f.ann)
	f.Join(f.bob, channel)
	setRole := func(role pb.Role) {
		do[*pb.SetRoleResponse](f.server, f.ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: channel, UserId: "bob", Role: role})
	}
	setRole(pb.Role_ADMIN)
	f.Send(f.bob, channel, "crocuses")
	f.Send(f.ann, channel, "daffodils")
	setRole(pb.Role_MEMBER)
	f.DeleteAccount(f.ann)
	f.WaitAndSettle(time.Minute)
	if got := f.texts(f.bob, channel); !slices.Equal(got, []string{"crocuses", ""}) {
		t.Errorf("posts = %q, want only the former admin's", got)
	}
}

func TestDeletion_ChatContinuesWithoutSuccessor(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	group, channel := f.CreateGroup(f.ann), f.createChannel(f.ann)
	f.Join(f.bob, group)
	f.Join(f.bob, channel)
	f.Send(f.bob, group, "before")
	f.Block(f.bob, f.ann)
	f.DeleteAccount(f.ann)
	f.WaitAndSettle(time.Minute)
	f.Send(f.bob, group, "after")
	if got := f.texts(f.bob, group); !slices.Equal(got, []string{"before", "after"}) {
		t.Errorf("the group has %q, want both of bob's messages", got)
	}
	for _, chat := range []uint64{group, channel} {
		if info := do[*pb.GetGroupResponse](f.server, f.bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: chat}); info.Role != pb.Role_MEMBER {
			t.Errorf("bob's role = %v, want MEMBER", info.Role)
		}
	}
}

func TestDeletion_LastMembersExitKeepsPosts(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	seq := d.Send(d.people[1], d.tribe, "my trip report")
	for _, who := range slices.Backward(d.people) {
		do[*pb.LeaveResponse](d.server, who, "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	}
	d.WaitAndSettle(time.Minute)
	if post := do[*pb.GetPostResponse](d.server, d.people[1], "Posts.Get", &pb.GetPostRequest{ConversationId: d.tribe, Seq: seq}).Post; post.Content == nil {
		t.Error("the post is gone")
	}
}

func TestDeletion_BotsMessagesStay(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	if _, err := f.Do("ann/server Bots.Register", `username:"shop_bot" owner_id:"ann" settings{name:"Shop"}`); err != nil {
		t.Fatal(err)
	}
	bot := entity.BotCaller(1, "bot~shop_bot", "ann")
	chat := do[*pb.OpenDirectResponse](f.server, f.cat, "Directs.Open", &pb.OpenDirectRequest{UserId: bot.User}).ConversationId
	f.Send(f.cat, chat, "/start")
	key := f.Send(bot, chat, "Your license key: ABC-123")
	manual := f.uploadImage(bot)
	manualSeq := f.sendFile(bot, chat, manual)
	f.forwardTo(f.cat, chat, f.group, key, manualSeq)
	do[*pb.DeleteBotResponse](f.server, f.ann, "Bots.Delete", &pb.DeleteBotRequest{BotId: bot.User})
	f.wantFiles(1)
	if !slices.Contains(f.texts(f.cat, chat), "Your license key: ABC-123") || !slices.Contains(f.texts(f.cat, f.group), "Your license key: ABC-123") {
		t.Error("the key or its copy is gone")
	}
	if !f.canDownload(f.cat, manual.GetImage().Media.Ref, chat, manualSeq) {
		t.Error("the bot's file is gone")
	}
}

func TestDeletion_OnlyModeratorDeletesReplies(t *testing.T) {
	t.Parallel()
	f := newChatFixture(t)
	root := f.Send(f.ann, f.group, "the question")
	f.Send(f.cat, f.threadOf(f.cat, root), "the answer")
	withReplies := &pb.RevokeRequest{ConversationId: f.group, Seq: root, WithReplies: true}
	if _, err := f.Try(f.ann, "Messages.Revoke", withReplies); err == nil {
		t.Fatal("an ordinary member deleted another user's reply")
	}
	f.WaitAndSettle(time.Minute)
	if !f.AnyRowHas([]byte("the question")) || !f.AnyRowHas([]byte("the answer")) {
		t.Fatal("a rejected call deleted a message")
	}
	do[*pb.RevokeResponse](f.server, f.bob, "Messages.Revoke", withReplies)
	f.wantErased("the question", "the answer")

	g := newAlbumFixture(t, 3)
	g.add(g.people[2], 1)
	g.deleteForEveryone(g.people[1], g.tribe, g.seq)
	g.wantFiles(1)
	do[*pb.RevokeResponse](g.server, g.people[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: g.tribe, Seq: g.seq, WithReplies: true})
	g.wantFiles(0)
}
