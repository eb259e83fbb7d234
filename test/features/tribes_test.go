package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// createTribeGroup returns an open group that a member has made in the tribe.
func (d *tribeFixture) createTribeGroup(maker entity.Caller) uint64 {
	return do[*pb.CreateTribeGroupResponse](d.server, maker, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "Corner"}).ConversationId
}

func TestTribes_RestrictionsApplyInGroups(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	owner, member := d.people[0], d.people[1]
	group := d.createTribeGroup(member)
	do[*pb.ChangeGroupResponse](d.server, owner, "Groups.Change", &pb.ChangeGroupRequest{
		ConversationId: d.tribe,
		Permissions:    &pb.Permissions{Send: pb.Role_ADMIN, Withheld: []pb.Right_Kind{pb.Right_SEND_LINKS}},
	})
	d.Send(member, group, "only posts are for admins")
	if _, refused := d.Try(member, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: pb.TextContent("https://example.com")}); refused == nil {
		t.Error("a member sends a link in their own group")
	}
	do[*pb.ChangeGroupResponse](d.server, owner, "Groups.Change", &pb.ChangeGroupRequest{
		ConversationId: d.tribe,
		Permissions:    &pb.Permissions{Send: pb.Role_MEMBER},
	})
	if _, refused := d.Try(member, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "https://example.com"}); refused == nil {
		t.Error("a member lists a link as the name of a group")
	}
	if _, refused := d.Try(member, "Groups.Change", &pb.ChangeGroupRequest{
		ConversationId: group,
		Announcement:   proto.String("https://example.com"),
	}); refused == nil {
		t.Error("a member announces a link")
	}
}

func TestTribes_ModeratorsCanEnterOpenGroups(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	owner, maker := d.people[0], d.people[1]
	group := d.createTribeGroup(maker)
	remove := &pb.RemoveRequest{ConversationId: group, UserId: owner.User}
	closeAndRemove := func() {
		do[*pb.ChangeGroupResponse](d.server, maker, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, JoinRule: pb.JoinRule_INVITED})
		do[*pb.RemoveResponse](d.server, maker, "Groups.Remove", remove)
	}
	d.joinAs(owner.User, group)
	if _, refused := d.Try(maker, "Groups.Remove", remove); refused == nil {
		t.Fatal("a moderator is removed, and could come back at once")
	}
	closeAndRemove()
	do[*pb.ChangeGroupResponse](d.server, maker, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, JoinRule: pb.JoinRule_OPEN})
	d.joinAs(owner.User, group)
	do[*pb.RevokeResponse](d.server, owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: group, Seq: d.Send(maker, group, "abuse")})
	seq := d.Send(maker, group, "private")
	closeAndRemove()
	if _, refused := d.Try(owner, "Groups.Join", &pb.JoinRequest{ConversationId: group}); refused == nil {
		t.Error("a moderator enters a closed group")
	}
	d.sendReport(owner, &pb.SendReportRequest{ConversationId: group, Seq: seq})
	if len(d.cases(owner, d.tribe)) > 0 {
		t.Error("a moderator who was removed gets a message with its files by reporting it to themselves")
	}
}

func TestTribes_MemberCanDropGrantsButNotDenials(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	owner, bob := d.people[0], d.people[1]
	quiet := do[*pb.CreateCustomRoleResponse](d.server, owner, "Groups.CreateRole", &pb.CreateCustomRoleRequest{
		ConversationId: d.tribe,
		Name:           "quiet",
		Allows:         []pb.Right_Kind{pb.Right_DELETE_MESSAGES},
		Denies:         []pb.Right_Kind{pb.Right_SEND_LINKS},
	}).RoleId
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{
		ConversationId: d.tribe,
		UserId:         bob.User,
		Give:           []uint32{1, quiet},
	})
	do[*pb.SetRoleResponse](d.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: bob.User, Role: pb.Role_ADMIN})
	do[*pb.SetRoleResponse](d.server, bob, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: bob.User, Role: pb.Role_MEMBER})
	do[*pb.AssignRolesResponse](d.server, bob, "Groups.AssignRoles", &pb.AssignRolesRequest{
		ConversationId: d.tribe,
		UserId:         bob.User,
		Take:           []uint32{1, quiet},
	})
	do[*pb.AssignRolesResponse](d.server, bob, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: bob.User, Take: []uint32{quiet}})
	rights := do[*pb.GetGroupResponse](d.server, bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: d.tribe}).Rights
	if slices.Contains(rights, pb.Right_DELETE_MESSAGES) || slices.Contains(rights, pb.Right_SEND_LINKS) {
		t.Errorf("his rights are %v", rights)
	}
}

// Dialogs.Sync has a limited number of asks, so a tribe's posts must not need extra ones.
func TestTribes_MemberOfManyBusyTribesCanSync(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 25)
	d.SetLimit("query_asks", 200)
	reader := d.people[24]
	tribes := []uint64{d.tribe}
	for i := range 7 {
		d.createTribeWithPost(fmt.Sprint("Tribe ", strings.Repeat("a", i+1)))
		tribes = append(tribes, d.tribe)
	}
	token := do[*pb.SyncResponse](d.server, reader, "Dialogs.Sync", &pb.SyncRequest{}).Token
	for _, tribe := range tribes {
		for _, author := range d.people[1:21] {
			d.Send(author, tribe, "canary")
		}
	}
	synced := do[*pb.SyncResponse](d.server, reader, "Dialogs.Sync", &pb.SyncRequest{Token: token})
	text, err := wire.AppendJSON(nil, synced)
	if err != nil || strings.Contains(string(text), "canary") || strings.Count(string(text), "Stub") != 20*len(tribes) {
		t.Errorf("the sync is %s (%v), want a stub for each post", text, err)
	}
}

func TestTribes_BanDeletesMessagesEverywhere(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	for range 45 {
		d.publish(pb.TextContent("news"))
		d.Send(d.people[1], d.thread, "canary")
		d.Send(d.people[2], d.thread, "stays")
	}
	group := do[*pb.CreateTribeGroupResponse](d.server, d.people[1], "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{
		TribeId: d.tribe,
		Name:    "chat",
	}).ConversationId
	d.Join(d.people[2], group)
	d.Send(d.people[1], group, "canary")
	ban := &pb.RemoveRequest{ConversationId: d.tribe, UserId: d.people[1].User, DeleteMessages: true}
	if _, refused := d.Try(d.people[2], "Groups.Remove", ban); refused == nil || d.CountRowsWith("canary") != 46 {
		t.Fatalf("a member's attempt: %v, and %d comments are left", refused, d.CountRowsWith("canary"))
	}
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", ban)
	d.WaitAndSettle(time.Second)
	if d.CountRowsWith("canary") != 0 || d.CountRowsWith("stays") != 45 {
		t.Errorf("%d of their comments are left, and %d of another member's 45", d.CountRowsWith("canary"), d.CountRowsWith("stays"))
	}
}

func TestTribes_GroupsAreLimited(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	until := func(who entity.Caller, method string, req func() proto.Message) (done int) {
		for ; done <= 60; done++ {
			if _, refused := d.Try(who, method, req()); refused != nil {
				break
			}
		}
		return done
	}
	group := func() proto.Message { return &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "chat"} }
	if ofMember, ofOwner := until(d.people[1], "Tribes.CreateGroup", group), until(d.people[0], "Tribes.CreateGroup", group); ofMember != 5 || ofOwner != 45 {
		t.Errorf("a member has created %d groups and the owner %d, want 5 and 45", ofMember, ofOwner)
	}
}

func TestTribes_BanReachesGroupsAfterLeaving(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	ann, eve := d.people[0], d.people[1]
	group := do[*pb.CreateTribeGroupResponse](d.server, ann, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "crew"}).ConversationId
	d.Join(eve, group)
	photo := d.uploadImage(ann)
	seq := do[*pb.SendResponse](d.server, ann, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: photo}).Seq
	do[*pb.LeaveResponse](d.server, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	fetch := &pb.LocateFileRequest{File: &pb.FilePlace{Ref: photo.GetImage().Media.Ref, ConversationId: group, Seq: seq}}
	if out := d.CallInternal(eve, "Files.Locate", fetch); out.Err != nil {
		t.Fatal(out.Err)
	}
	d.ban(eve)
	if d.CallInternal(eve, "Files.Locate", fetch).Err == nil {
		t.Error("they still fetch the images of the tribe's group")
	}
}

func TestTribes_RepeatedBansScanThreadsOnce(t *testing.T) {
	t.Parallel()
	const threads = 120
	d := newTribeFixture(t, 2)
	for range threads {
		d.publish(pb.TextContent("hello"))
		d.Send(d.people[1], d.thread, "canary")
	}
	before := d.countTells(d.tribe)
	for range 10 {
		do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{
			ConversationId: d.tribe,
			UserId:         d.people[1].User,
			DeleteMessages: true,
		})
	}
	d.WaitAndSettle(time.Second)
	// Each comment also retracts a notice.
	if n := d.countTells(d.tribe) - before; n > 3*threads || d.CountRowsWith("canary") > 0 {
		t.Errorf("the tribe has sent %d tells for %d threads, and %d comments are left", n, threads, d.CountRowsWith("canary"))
	}
}

// countTells counts all tells that a conversation has ever sent.
func (s *server) countTells(conversation uint64) (n uint64) {
	if err := s.Registry.Dump(s.Rows(), entity.Conversation(1, conversation), "OutboxHead", nil, func(row entity.DumpedRow) bool {
		n = row.Row.(*pb.OutboxHead).Number
		return false
	}); err != nil {
		s.T.Fatal(err)
	}
	return n
}

func TestTribes_BanScansMessagesOnceInSmallSteps(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, all := s.createGroupOfSize(2)
	owner := all[0]
	early := all[1]
	late := s.SignUp("late")
	s.Send(early, team, "canary")
	for range 800 { // 9 MiB
		s.Send(owner, team, strings.Repeat("港", 4000))
	}
	s.Join(late, team)
	s.Send(late, team, "canary")
	tellsOfBan := func(of entity.Caller) uint64 {
		before := s.countTells(team)
		do[*pb.RemoveResponse](s, owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: team, UserId: of.User, DeleteMessages: true})
		return s.countTells(team) - before
	}
	first := tellsOfBan(early)
	newcomer := tellsOfBan(late)
	repeated := tellsOfBan(early)
	do[*pb.UnbanResponse](s, owner, "Groups.Unban", &pb.UnbanRequest{ConversationId: team, UserId: early.User})
	s.Join(early, team)
	s.Send(early, team, "canary")
	if returned := tellsOfBan(early); first < 9 || max(newcomer, repeated, returned) > 3 || s.CountRowsWith("canary") > 0 {
		t.Errorf("a first ban took %d tells, one of a newcomer %d, a repeated one %d, one after a return %d; %d messages are left",
			first, newcomer, repeated, returned, s.CountRowsWith("canary"))
	}
}

func TestTribes_BlockHidesLikesPinsAndAttributes(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	post := p.say("bob", tribe, "mine")
	p.run("ann", "Reactions.React", `conversation_id: %d seq: %d emoji: "❤"`, tribe, post)
	p.run("ann", "Pins.Pin", "conversation_id: %d seq: %d", tribe, post)
	p.run("ann", "Groups.SetAttributes", `conversation_id: %d user_id: "ann" attributes {key: "street" value: "Elm"}`, tribe)
	p.run("ann", "Privacy.Block", `user_id: "bob"`)
	if got := p.run("bob", "Reactions.Actors", "conversation_id: %d seq: %d", tribe, post).(*pb.ReactionActorsResponse).Actors; len(got) > 0 {
		t.Errorf("he sees the likes %v, want none", got)
	}
	if got := p.run("bob", "Pins.List", "conversation_id: %d", tribe).(*pb.ListPinsResponse).Pins[0].By; got != "" {
		t.Errorf("he sees that %s has pinned it", got)
	}
	if got := p.run("bob", "Groups.GetMembers", `conversation_id: %d user_ids: "ann"`,
		tribe).(*pb.GetGroupMembersResponse).Members[0].Attributes; len(got) > 0 {
		t.Errorf("he sees the attributes %v, want none", got)
	}
}

func TestTribes_JoiningMakesNoAcquaintance(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ann := d.people[0]
	bob := d.people[1]
	eve := d.people[2]
	chat := do[*pb.CreateTribeGroupResponse](d.server, ann, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "chat"}).ConversationId
	d.Join(eve, chat)
	if d.card(eve, bob, d.tribe).MayWrite || d.card(eve, ann, chat).MayWrite {
		t.Error("she may write to the members of an open tribe, or of its open group")
	}
	for _, via := range []uint64{d.tribe, chat} {
		got := do[*pb.InviteAllResponse](d.server, eve, "Groups.InviteAll", &pb.InviteAllRequest{
			ConversationId: d.createClosedGroup(eve),
			Via:            via,
		})
		if slices.Contains(got.UserIds, ann.User) {
			t.Errorf("she adds %v to a group, want only invitations", got.UserIds)
		}
	}
	do[*pb.ChangeGroupResponse](d.server, ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, JoinRule: pb.JoinRule_INVITED})
	kim := d.SignUp("kim")
	d.invite(ann, d.tribe, kim.User)
	d.Join(kim, d.tribe)
	d.Join(kim, chat)
	if d.card(eve, ann, d.tribe).MayWrite || d.card(ann, eve, d.tribe).MayWrite || d.card(eve, ann, chat).MayWrite {
		t.Error("to close the tribe makes acquaintances of those who have walked in")
	}
	if !d.card(kim, ann, d.tribe).MayWrite || !d.card(kim, ann, chat).MayWrite {
		t.Error("somebody who was invited into a closed tribe is no acquaintance")
	}
}

func TestTribes_AnnouncementIsHiddenFromStrangers(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("ann", "Groups.Change", `conversation_id: %d announcement: "tulips"`, tribe)
	p.SignUp("zoe")
	for who, want := range map[string]string{"bob": "tulips", "zoe": ""} {
		if got := p.run(who, "Groups.Get", "conversation_id: %d", tribe).(*pb.GetGroupResponse).Announcement; got != want {
			t.Errorf("%s reads %q, want %q", who, got, want)
		}
	}
	p.run("ann", "Tribes.Dissolve", "conversation_id: %d", tribe)
	p.WaitAndSettle(400 * 24 * time.Hour)
	if p.CountRowsWith("tulips") > 0 {
		t.Errorf("%d rows have it after the end of the tribe", p.CountRowsWith("tulips"))
	}
}
