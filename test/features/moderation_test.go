package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// These tests follow reports to the operator, who is the caller "moderator".

func (s *server) complains(who entity.Caller, req *pb.SendReportRequest) {
	s.t.Helper()
	if req.Reason == 0 {
		req.Reason = pb.CaseReport_SPAM
	}
	do[*pb.SendReportResponse](s, who, "Reports.Send", req)
}

func (s *server) cases(who entity.Caller, place uint64) []*pb.ReportCaseItem {
	s.t.Helper()
	return do[*pb.ListReportsResponse](s, who, "Reports.List", &pb.ListReportsRequest{ConversationId: place}).Cases
}

func (s *server) removals(who entity.Caller) (all []string) {
	for _, n := range do[*pb.RemovalNoticesResponse](s, who, "Reports.Notices", &pb.RemovalNoticesRequest{}).Notices {
		all = append(all, strings.TrimSpace(fmt.Sprint(n.Kind, " ", n.Reason)))
	}
	return all
}

func TestATribeIsReportedToTheOperatorAlone(t *testing.T) {
	g := newGallery(t, 3)
	owner, admin, stranger := g.people[0], g.people[1], g.signUp("stranger")
	do[*pb.SetRoleResponse](g.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: g.tribe, UserId: admin.User, Role: pb.Role_ADMIN})
	cover := g.add(admin, 0)
	describe := func(text string) {
		do[*pb.ChangeTribeResponse](g.server, admin, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Description: &text, Cover: &cover})
	}
	describe("harmless")
	g.complains(stranger, &pb.SendReportRequest{ConversationId: g.tribe})
	describe("vile")
	g.ban(g.people[2])
	g.complains(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, Text: "they have banned me"})
	g.complains(stranger, &pb.SendReportRequest{ConversationId: g.tribe})
	all := g.cases(moderator, g.tribe)
	if len(all) != 2 || !strings.Contains(all[1].Content.String(), "vile") || all[1].About.Reporters != 2 || all[1].Reports[1].Text == "" {
		t.Fatalf("the operator has %v, want a case for each description, and what the banned person has written", all)
	}
	if len(g.cases(admin, g.tribe))+len(g.notices(admin)) > 0 {
		t.Error("a moderator learns that the tribe was reported")
	}
	g.Outside("Accounts.Record", &pb.RecordErasureResponse{})
	g.deleteAccount(admin)
	if g.after(time.Minute); g.rowsWith(cover) > 0 || len(g.cases(moderator, g.tribe)) != 2 {
		t.Errorf("%d rows have the cover of an erased person; want none, and both cases", g.rowsWith(cover))
	}
	do[*pb.ChangeTribeResponse](g.server, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Visibility: pb.Conversation_HIDDEN})
	if _, err := g.try(g.signUp("other"), "Reports.Send", &pb.SendReportRequest{ConversationId: g.tribe, Reason: 1}); err == nil || err.Code != entity.NotFound {
		t.Errorf("a stranger reports a hidden tribe: %v, want not_found", err)
	}
}

func TestAPageAndAllOnItAreReportedToTheOperator(t *testing.T) {
	g := &gallery{discussion: &discussion{server: newServer(t)}}
	star, fan, stranger := g.signUp("star"), g.signUp("fan"), g.signUp("stranger")
	g.tribe = do[*pb.OpenPageResponse](g.server, star, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	g.openTo(star, pb.Audience_EVERYBODY)
	g.follow(fan, "star")
	g.seq = do[*pb.CreateAlbumResponse](g.server, star, "Albums.Create", &pb.CreateAlbumRequest{ConversationId: g.tribe, Title: "Caves", Readers: &pb.Readers{Kind: pb.Readers_PUBLIC}}).Seq
	ref := g.add(star, 1)
	thread := do[*pb.OpenThreadResponse](g.server, fan, "Comments.Open", &pb.OpenThreadRequest{ConversationId: g.tribe, Seq: g.seq}).ConversationId
	for _, req := range []*pb.SendReportRequest{{Seq: g.seq, ItemId: 1}, {PlaceId: thread, Seq: g.send(fan, thread, "rude")}, {Seq: g.seq}, {}} {
		req.ConversationId = g.tribe
		g.complains(stranger, req)
	}
	all := g.cases(moderator, g.tribe)
	if len(all) != 4 || !g.fetchesOfTribe(moderator, ref) {
		t.Fatalf("the operator has %v, want four cases and the picture", all)
	}
	if _, err := g.try(star, "Reports.List", &pb.ListReportsRequest{ConversationId: g.tribe}); err == nil || g.fetchesOfTribe(fan, ref) || g.fetches(moderator, ref) {
		t.Error("the owner of the page lists its cases, a follower fetches their file, or a key fetches that of a post")
	}
	for _, c := range all[:2] {
		do[*pb.DecideReportResponse](g.server, moderator, "Reports.Decide", &pb.DecideReportRequest{ConversationId: g.tribe, CaseId: c.Id, Remove: true, Reason: "no"})
	}
	if got := fmt.Sprint(g.seen(fan), g.removals(star), g.removals(fan), g.rowsWith("rude")); got != "0 [ALBUM_ITEM no] [COMMENT no] 0" {
		t.Errorf("items, notices and rows with the comment: %s", got)
	}
	g.deleteAccount(star)
	if g.after(time.Minute); g.rowsWith("Caves")+g.rowsOfTable("OperatorCase") > 0 {
		t.Error("the cases have outlived the erasure of the owner")
	}
}

func TestNoTribeKeepsACaseFromTheOperator(t *testing.T) {
	d := newDiscussion(t, 3)
	owner, friend := d.people[0], d.people[1]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	d.complains(d.people[2], &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post})
	do[*pb.DecideReportResponse](d.server, friend, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: d.cases(friend, d.tribe)[0].Id})
	if len(d.cases(friend, d.tribe)) != 0 || len(d.cases(moderator, d.tribe)) != 1 {
		t.Fatal("a moderator has dismissed a case about the owner for the operator, or not for themselves")
	}
	do[*pb.DissolveTribeResponse](d.server, owner, "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: d.tribe})
	d.after(8 * 24 * time.Hour)
	if all := d.cases(moderator, d.tribe); len(all) != 1 || all[0].Content == nil {
		t.Errorf("after the end of the tribe the operator has %v, want the case with its copy", all)
	}
	if d.after(23 * 24 * time.Hour); d.rowsWith("the caves are open")+d.rowsOfTable("OperatorCase") > 0 {
		t.Error("the case has outlived report_life")
	}
}

func TestTheOperatorFindsGraveCasesFirstAndThoseThatAreHandedOver(t *testing.T) {
	d := newDiscussion(t, 3)
	owner, spammer, reporter := d.people[0], d.people[1], d.people[2]
	report := func(seq uint64, reason pb.CaseReport_Reason) {
		d.complains(reporter, &pb.SendReportRequest{ConversationId: d.tribe, Seq: seq, Reason: reason})
	}
	waiting := func() (all []string) {
		for cursor, more := "", true; more; more = cursor != "" {
			page := do[*pb.WaitingReportsResponse](d.server, moderator, "Reports.Waiting", &pb.WaitingReportsRequest{Cursor: cursor, Limit: 1})
			for _, c := range page.Cases {
				all = append(all, fmt.Sprint(c.Kind, " ", c.Grave, " of ", page.All.Grave+page.All.Others))
			}
			cursor = page.Cursor
		}
		return all
	}
	d.limit("max_reports_per_day", 200)
	first := d.send(spammer, d.tribe, "spam")
	report(first, pb.CaseReport_SPAM)
	for range 49 { // The moderators have no room for more about this person.
		report(d.send(spammer, d.tribe, "spam"), pb.CaseReport_SPAM)
	}
	if got := waiting(); len(got) > 0 {
		t.Errorf("spam makes the operator have %q", got)
	}
	report(d.send(spammer, d.tribe, "worse"), pb.CaseReport_ILLEGAL)
	do[*pb.DecideReportResponse](d.server, owner, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: d.cases(owner, d.tribe)[1].Id, Escalate: true})
	report(first, pb.CaseReport_CHILD_SAFETY)
	report(0, pb.CaseReport_HATE)
	if got := strings.Join(waiting(), ", "); got != "POST true of 4, POST true of 4, POST false of 4, TRIBE false of 4" {
		t.Errorf("the operator has %s", got)
	}
	if _, err := d.try(owner, "Reports.Waiting", &pb.WaitingReportsRequest{}); err == nil {
		t.Error("a user lists what waits for the operator")
	}
	d.limits(smallestSteps)
	d.deleteAccount(spammer)
	if d.after(time.Minute); fmt.Sprint(waiting()) != "[TRIBE false of 1]" {
		t.Errorf("after an erasure the operator has %q", waiting())
	}
}

func TestModeratorsSeeAReportedForwardWhileItStands(t *testing.T) {
	g := newGallery(t, 3)
	author, spreader := g.signUp("author"), g.people[1]
	direct, picture := g.openDirect(author, spreader), g.picture(author)
	seq := do[*pb.SendResponse](g.server, author, "Messages.Send", &pb.SendRequest{ConversationId: direct, Content: picture}).Seq
	group := do[*pb.CreateTribeGroupResponse](g.server, spreader, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: g.tribe, Name: "crew"}).ConversationId
	g.enter(g.people[2], group)
	g.forwardTo(spreader, direct, group, seq)
	g.complains(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, PlaceId: group, Seq: g.send(spreader, group, "look") - 1})
	ref := picture.GetImage().Media.Ref
	if c := g.cases(g.people[0], g.tribe)[0]; c.Content.GetImage() == nil || !g.fetchesOfTribe(g.people[0], ref) {
		t.Errorf("the case is %v, want one with a picture that can be fetched", c)
	}
	g.Outside("Accounts.Record", &pb.RecordErasureResponse{})
	g.deleteAccount(author)
	if g.after(time.Minute); g.cases(g.people[0], g.tribe)[0].Content != nil || g.rowsWith(ref) > 0 {
		t.Error("the picture has outlived the erasure of its author")
	}
}

func TestAnAuthorLearnsThatAModeratorHasDeletedTheirs(t *testing.T) {
	d := newDiscussion(t, 3)
	owner, author, guest := d.people[0], d.people[1], d.people[2]
	post := d.send(author, d.tribe, "mine")
	thread := do[*pb.OpenThreadResponse](d.server, guest, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: post}).ConversationId
	revoke := func(who entity.Caller, in, seq uint64) {
		do[*pb.RevokeResponse](d.server, who, "Messages.Revoke", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	}
	revoke(author, thread, d.send(guest, thread, "one")) // No moderator.
	revoke(owner, thread, d.send(guest, thread, "two"))
	if _, err := d.try(author, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: d.send(guest, thread, "three"), Reason: "a letter"}); err == nil {
		t.Error("any member can give a reason")
	}
	do[*pb.RevokeResponse](d.server, owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: post, Reason: "Rule 1"})
	revoke(owner, d.tribe, d.post)
	if got := fmt.Sprint(d.removals(guest), d.removals(author), d.removals(owner)); got != "[COMMENT] [POST Rule 1] []" {
		t.Errorf("the notices are %s", got)
	}
}

func TestWhatWasRemovedFromAnAlbumStaysOut(t *testing.T) {
	g := newGallery(t, 4)
	maker, uploader := g.people[1], g.people[2]
	again := func(ref string) bool {
		_, err := g.try(uploader, "Albums.Add", g.adding(ref, 1))
		return err == nil
	}
	remove := func(who entity.Caller, id uint64) {
		do[*pb.RemoveAlbumItemResponse](g.server, who, "Albums.Remove", &pb.RemoveAlbumItemRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: id})
	}
	own, unwanted, pleaded, reported := g.add(uploader, 1), g.add(uploader, 1), g.add(uploader, 1), g.add(uploader, 1)
	remove(uploader, 1)
	remove(maker, 2)
	g.plead(g.people[3], 3)
	remove(uploader, 3)
	do[*pb.DecideReportResponse](g.server, g.people[0], "Reports.Decide", &pb.DecideReportRequest{ConversationId: g.tribe, CaseId: g.reports(g.people[3], 4)[0].Id, Remove: true, Reason: "no"})
	uploadAgain := func(like string) string {
		ref := do[*pb.BeginFileResponse](g.server, uploader, "Files.Begin", &pb.BeginFileRequest{Bytes: 9}).Ref
		g.callInside(uploader, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(like), Facts: &pb.FileFacts{Kind: pb.FileFacts_PICTURE, Bytes: 9}})
		return ref
	}
	for ref, want := range map[string]bool{own: true, unwanted: false, pleaded: false, reported: false} {
		if got := again(uploadAgain(ref)); got != want {
			t.Errorf("%s can be added again: %v, want %v", ref, got, want)
		}
	}
}

func TestAFewCannotUseUpASharedAlbum(t *testing.T) {
	g := newGallery(t, 4)
	ref := g.add(g.people[2], 100)
	if _, err := g.try(g.people[2], "Albums.Add", g.adding(ref, 1)); err == nil || err.Code != entity.TooLarge {
		t.Errorf("item 101 of a member: %v, want too_large", err)
	}
	for i := range 10 {
		troll := g.signUp(fmt.Sprint("troll", i))
		for id := 1; id <= 30; id++ {
			g.plead(troll, id+60*(i%2))
		}
		g.after(time.Second)
	}
	for i := 0; g.rowsOfTable("RemovalPlea") < 300; i++ { // They cannot plead about what is hidden.
		troll := g.signUp(fmt.Sprint("another", i))
		for id := 31; id <= 60; id++ {
			g.plead(troll, id)
		}
	}
	if err := g.plead(g.people[3], 100); err != nil || g.rowsOfTable("RemovalPlea") != 300 {
		t.Errorf("a first plea is answered with %v, and there are %d; want it among 300", err, g.rowsOfTable("RemovalPlea"))
	}
}

func TestAnInvitationIsPushedWithoutWordsAndOnceAnHour(t *testing.T) {
	const invited = "|You have an invitation"
	p := newPocket(t)
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	var groups []uint64
	invite := func() {
		groups = append(groups, p.run("ann", "Groups.Create", `request_id: "g%d" name: "Abuse"`, len(groups)).(*pb.CreateGroupResponse).ConversationId)
		p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, groups[len(groups)-1])
	}
	declineAll := func() {
		for _, i := range p.run("bob", "Groups.Invitations", "").(*pb.InvitationsResponse).Invitations {
			p.run("bob", "Groups.Decline", "conversation_id: %d", i.ConversationId)
		}
	}
	invite()
	p.want("the first", invited)
	invite()
	p.want("the second")
	p.after(time.Hour)
	p.want("an hour later", invited)
	declineAll()
	p.want("none is left", "back")
	invite()
	p.want("another within the hour", invited+" (silent)")
}

func TestAPushThatIsGivenUpIsAnEvent(t *testing.T) {
	p, givenUp := newPocket(t), 0
	p.Heard = func(e *entity.Event) {
		if p.hear(e); e.Type.Name == "PushGivenUp" {
			givenUp++
		}
	}
	for i := range 51 {
		group := p.run("ann", "Groups.Create", `request_id: "g%d" name: "Garden" join_rule: OPEN`, i).(*pb.CreateGroupResponse).ConversationId
		p.run("bob", "Groups.Join", "conversation_id: %d", group)
		p.say("ann", group, "hello")
		p.owe() // Nothing is sent.
	}
	if givenUp != 1 {
		t.Errorf("%d of 51 were given up at once, want 1", givenUp)
	}
	for range 27 {
		p.after(time.Hour)
	}
	if givenUp != 51 {
		t.Errorf("%d were given up after a day, want 51", givenUp)
	}
}

// groupIn returns an open group that a member has made in the tribe.
func (d *discussion) groupIn(maker entity.Caller) uint64 {
	return do[*pb.CreateTribeGroupResponse](d.server, maker, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "Corner"}).ConversationId
}

func TestWhatATribeWithholdsIsWithheldInItsGroups(t *testing.T) {
	d := newDiscussion(t, 2)
	owner, member := d.people[0], d.people[1]
	group := d.groupIn(member)
	do[*pb.ChangeGroupResponse](d.server, owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, Permissions: &pb.Permissions{Send: pb.Role_ADMIN, Withheld: []pb.Right_Kind{pb.Right_SEND_LINKS}}})
	d.send(member, group, "only posts are for admins")
	if _, refused := d.try(member, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: say("https://example.com")}); refused == nil {
		t.Error("a member sends a link in their own group")
	}
	do[*pb.ChangeGroupResponse](d.server, owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, Permissions: &pb.Permissions{Send: pb.Role_MEMBER}})
	if _, refused := d.try(member, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "https://example.com"}); refused == nil {
		t.Error("a member lists a link as the name of a group")
	}
	if _, refused := d.try(member, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, Announcement: proto.String("https://example.com")}); refused == nil {
		t.Error("a member announces a link")
	}
}

func TestTheOpenGroupsOfATribeAreOpenToItsModerators(t *testing.T) {
	d := newDiscussion(t, 2)
	owner, maker := d.people[0], d.people[1]
	group := d.groupIn(maker)
	remove := &pb.RemoveRequest{ConversationId: group, UserId: owner.User}
	closeAndRemove := func() {
		do[*pb.ChangeGroupResponse](d.server, maker, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, JoinRule: pb.JoinRule_INVITED})
		do[*pb.RemoveResponse](d.server, maker, "Groups.Remove", remove)
	}
	d.joins(owner.User, group)
	if _, refused := d.try(maker, "Groups.Remove", remove); refused == nil {
		t.Fatal("a moderator is removed, and could come back at once")
	}
	closeAndRemove()
	do[*pb.ChangeGroupResponse](d.server, maker, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, JoinRule: pb.JoinRule_OPEN})
	d.joins(owner.User, group)
	do[*pb.RevokeResponse](d.server, owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: group, Seq: d.send(maker, group, "abuse")})
	seq := d.send(maker, group, "private")
	closeAndRemove()
	if _, refused := d.try(owner, "Groups.Join", &pb.JoinRequest{ConversationId: group}); refused == nil {
		t.Error("a moderator enters a closed group")
	}
	if _, refused := d.try(owner, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, PlaceId: group, Seq: seq, Reason: pb.CaseReport_SPAM}); refused == nil {
		t.Error("a moderator who was removed gets a message with its files by reporting it to themselves")
	}
}

func TestAMemberGivesUpWhatARoleAllowsButNotWhatItDenies(t *testing.T) {
	d := newDiscussion(t, 2)
	owner, bob := d.people[0], d.people[1]
	quiet := do[*pb.CreateCustomRoleResponse](d.server, owner, "Groups.CreateRole", &pb.CreateCustomRoleRequest{ConversationId: d.tribe, Name: "quiet", Allows: []pb.Right_Kind{pb.Right_DELETE_MESSAGES}, Denies: []pb.Right_Kind{pb.Right_SEND_LINKS}}).RoleId
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: bob.User, Give: []uint32{1, quiet}})
	do[*pb.SetRoleResponse](d.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: bob.User, Role: pb.Role_ADMIN})
	do[*pb.SetRoleResponse](d.server, bob, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: bob.User, Role: pb.Role_MEMBER})
	do[*pb.AssignRolesResponse](d.server, bob, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: bob.User, Take: []uint32{1, quiet}})
	do[*pb.AssignRolesResponse](d.server, bob, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: bob.User, Take: []uint32{quiet}})
	rights := do[*pb.GetGroupResponse](d.server, bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: d.tribe}).Rights
	if slices.Contains(rights, pb.Right_DELETE_MESSAGES) || slices.Contains(rights, pb.Right_SEND_LINKS) {
		t.Errorf("his rights are %v", rights)
	}
}
