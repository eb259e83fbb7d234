package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// These tests follow reports to the operator, who is the caller "moderator".

func (s *server) sendReport(who entity.Caller, req *pb.SendReportRequest) {
	s.T.Helper()
	if req.Reason == 0 {
		req.Reason = pb.CaseReport_SPAM
	}
	do[*pb.SendReportResponse](s, who, "Reports.Send", req)
}

func (s *server) cases(who entity.Caller, place uint64) []*pb.ReportCaseItem {
	s.T.Helper()
	return do[*pb.ListReportsResponse](s, who, "Reports.List", &pb.ListReportsRequest{ConversationId: place}).Cases
}

func (s *server) removals(who entity.Caller) (all []string) {
	for _, n := range do[*pb.RemovalNoticesResponse](s, who, "Reports.Notices", &pb.RemovalNoticesRequest{}).Notices {
		all = append(all, strings.TrimSpace(fmt.Sprint(n.Kind, " ", n.Reason)))
	}
	return all
}

func TestModeration_TribeReportGoesOnlyToOperator(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	owner, admin, stranger := g.people[0], g.people[1], g.SignUp("stranger")
	do[*pb.SetRoleResponse](g.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: g.tribe, UserId: admin.User, Role: pb.Role_ADMIN})
	cover := g.add(admin, 0)
	describe := func(text string) {
		do[*pb.ChangeTribeResponse](g.server, admin, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Description: &text, Cover: &cover})
	}
	describe("harmless")
	g.sendReport(stranger, &pb.SendReportRequest{ConversationId: g.tribe})
	describe("vile")
	g.ban(g.people[2])
	g.sendReport(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, Text: "they have banned me"})
	g.sendReport(stranger, &pb.SendReportRequest{ConversationId: g.tribe})
	all := g.cases(moderator, g.tribe)
	if len(all) != 2 || !strings.Contains(all[1].Content.String(), "vile") || all[1].About.Reporters != 2 || all[1].Reports[1].Text == "" {
		t.Fatalf("the operator has %v, want a case for each description, and what the banned person has written", all)
	}
	if len(g.cases(admin, g.tribe))+len(g.notices(admin)) > 0 {
		t.Error("a moderator learns that the tribe was reported")
	}
	g.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	g.DeleteAccount(admin)
	if g.WaitAndSettle(time.Minute); g.CountRowsWith(cover) > 0 || len(g.cases(moderator, g.tribe)) != 2 {
		t.Errorf("%d rows have the cover of an erased person; want none, and both cases", g.CountRowsWith(cover))
	}
	do[*pb.ChangeTribeResponse](g.server, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Visibility: pb.Conversation_HIDDEN})
	if _, err := g.Try(g.SignUp("other"), "Reports.Send", &pb.SendReportRequest{ConversationId: g.tribe, Reason: 1}); err == nil || err.Code != entity.NotFound {
		t.Errorf("a stranger reports a hidden tribe: %v, want not_found", err)
	}
}

func TestModeration_PageReportsGoToOperator(t *testing.T) {
	t.Parallel()
	g := &albumFixture{tribeFixture: &tribeFixture{server: newServer(t)}}
	star, fan, stranger := g.SignUp("star"), g.SignUp("fan"), g.SignUp("stranger")
	g.tribe = do[*pb.OpenPageResponse](g.server, star, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	g.openTo(star, pb.Audience_EVERYBODY)
	g.follow(fan, "star")
	g.seq = do[*pb.CreateAlbumResponse](g.server, star, "Albums.Create", &pb.CreateAlbumRequest{ConversationId: g.tribe, Title: "Caves", Readers: &pb.Readers{Kind: pb.Readers_PUBLIC}}).Seq
	ref := g.add(star, 1)
	thread := do[*pb.OpenThreadResponse](g.server, fan, "Comments.Open", &pb.OpenThreadRequest{ConversationId: g.tribe, Seq: g.seq}).ConversationId
	for _, req := range []*pb.SendReportRequest{{Seq: g.seq, ItemId: 1}, {PlaceId: thread, Seq: g.Send(fan, thread, "rude")}, {Seq: g.seq}, {}} {
		req.ConversationId = g.tribe
		g.sendReport(stranger, req)
	}
	all := g.cases(moderator, g.tribe)
	if len(all) != 4 || !g.canFetchTribeFile(moderator, ref) {
		t.Fatalf("the operator has %v, want four cases and the image", all)
	}
	if _, err := g.Try(star, "Reports.List", &pb.ListReportsRequest{ConversationId: g.tribe}); err == nil || g.canFetchTribeFile(fan, ref) || g.canFetch(moderator, ref) {
		t.Error("the owner of the page lists its cases, a follower fetches their file, or a key fetches that of a post")
	}
	for _, c := range all[:2] {
		do[*pb.DecideReportResponse](g.server, moderator, "Reports.Decide", &pb.DecideReportRequest{ConversationId: g.tribe, CaseId: c.Id, Remove: true, Reason: "no"})
	}
	if got := fmt.Sprint(g.countVisible(fan), g.removals(star), g.removals(fan), g.CountRowsWith("rude")); got != "0 [ALBUM_ITEM no] [COMMENT no] 0" {
		t.Errorf("items, notices and rows with the comment: %s", got)
	}
	g.DeleteAccount(star)
	if g.WaitAndSettle(time.Minute); g.CountRowsWith("Caves")+g.CountRows("OperatorCase") > 0 {
		t.Error("the cases have outlived the erasure of the owner")
	}
}

func TestModeration_TribeCannotHideCaseFromOperator(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner, friend := d.people[0], d.people[1]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	d.sendReport(d.people[2], &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post})
	do[*pb.DecideReportResponse](d.server, friend, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: d.cases(friend, d.tribe)[0].Id})
	if len(d.cases(friend, d.tribe)) != 0 || len(d.cases(moderator, d.tribe)) != 1 {
		t.Fatal("a moderator has dismissed a case about the owner for the operator, or not for themselves")
	}
	do[*pb.DissolveTribeResponse](d.server, owner, "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: d.tribe})
	d.WaitAndSettle(8 * 24 * time.Hour)
	if all := d.cases(moderator, d.tribe); len(all) != 1 || all[0].Content == nil {
		t.Errorf("after the end of the tribe the operator has %v, want the case with its copy", all)
	}
	if d.WaitAndSettle(23 * 24 * time.Hour); d.CountRowsWith("the caves are open")+d.CountRows("OperatorCase") > 0 {
		t.Error("the case has outlived report_ttl")
	}
}

func TestModeration_SevereAndEscalatedCasesComeFirst(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner, spammer, reporter := d.people[0], d.people[1], d.people[2]
	report := func(seq uint64, reason pb.CaseReport_Reason) {
		d.sendReport(reporter, &pb.SendReportRequest{ConversationId: d.tribe, Seq: seq, Reason: reason})
	}
	waiting := func() (all []string) {
		for cursor, more := "", true; more; more = cursor != "" {
			page := do[*pb.WaitingReportsResponse](d.server, moderator, "Reports.Waiting", &pb.WaitingReportsRequest{Cursor: cursor, Limit: 1})
			for _, c := range page.Cases {
				all = append(all, fmt.Sprint(c.Kind, " ", c.Severe, " of ", page.All.Severe+page.All.Others))
			}
			cursor = page.Cursor
		}
		return all
	}
	d.SetLimit("max_reports_per_day", 200)
	first := d.Send(spammer, d.tribe, "spam")
	report(first, pb.CaseReport_SPAM)
	for range 49 { // The moderators have no room for more about this person.
		report(d.Send(spammer, d.tribe, "spam"), pb.CaseReport_SPAM)
	}
	if got := waiting(); len(got) > 0 {
		t.Errorf("spam makes the operator have %q", got)
	}
	report(d.Send(spammer, d.tribe, "worse"), pb.CaseReport_ILLEGAL)
	do[*pb.DecideReportResponse](d.server, owner, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: d.cases(owner, d.tribe)[1].Id, Escalate: true})
	report(first, pb.CaseReport_CHILD_SAFETY)
	report(0, pb.CaseReport_HATE)
	if got := strings.Join(waiting(), ", "); got != "POST true of 4, POST true of 4, POST false of 4, TRIBE false of 4" {
		t.Errorf("the operator has %s", got)
	}
	if _, err := d.Try(owner, "Reports.Waiting", &pb.WaitingReportsRequest{}); err == nil {
		t.Error("a user lists what waits for the operator")
	}
	d.SetLimits(minimumLimits)
	d.DeleteAccount(spammer)
	if d.WaitAndSettle(time.Minute); fmt.Sprint(waiting()) != "[TRIBE false of 1]" {
		t.Errorf("after an erasure the operator has %q", waiting())
	}
}

func TestModeration_ReportedForwardIsVisibleWhileItExists(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	author, spreader := g.SignUp("author"), g.people[1]
	direct, image := g.OpenDirect(author, spreader), g.uploadImage(author)
	seq := do[*pb.SendResponse](g.server, author, "Messages.Send", &pb.SendRequest{ConversationId: direct, Content: image}).Seq
	group := do[*pb.CreateTribeGroupResponse](g.server, spreader, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: g.tribe, Name: "crew"}).ConversationId
	g.Join(g.people[2], group)
	g.forwardTo(spreader, direct, group, seq)
	g.sendReport(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, PlaceId: group, Seq: g.Send(spreader, group, "look") - 1})
	ref := image.GetImage().Media.Ref
	if c := g.cases(g.people[0], g.tribe)[0]; c.Content.GetImage() == nil || !g.canFetchTribeFile(g.people[0], ref) {
		t.Errorf("the case is %v, want one with an image that can be fetched", c)
	}
	g.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	g.DeleteAccount(author)
	if g.WaitAndSettle(time.Minute); g.cases(g.people[0], g.tribe)[0].Content != nil || g.CountRowsWith(ref) > 0 {
		t.Error("the image has outlived the erasure of its author")
	}
}

func TestModeration_AuthorLearnsOfRemoval(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner, author, guest := d.people[0], d.people[1], d.people[2]
	post := d.Send(author, d.tribe, "mine")
	thread := do[*pb.OpenThreadResponse](d.server, guest, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: post}).ConversationId
	revoke := func(who entity.Caller, in, seq uint64) {
		do[*pb.RevokeResponse](d.server, who, "Messages.Revoke", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	}
	revoke(author, thread, d.Send(guest, thread, "one")) // No moderator.
	revoke(owner, thread, d.Send(guest, thread, "two"))
	if _, err := d.Try(author, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: d.Send(guest, thread, "three"), Reason: "a letter"}); err == nil {
		t.Error("any member can give a reason")
	}
	do[*pb.RevokeResponse](d.server, owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: post, Reason: "Rule 1"})
	revoke(owner, d.tribe, d.post)
	if got := fmt.Sprint(d.removals(guest), d.removals(author), d.removals(owner)); got != "[COMMENT] [POST Rule 1] []" {
		t.Errorf("the notices are %s", got)
	}
}

func TestModeration_ReportCarriesNoTextFromBannedOrToMinor(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	kid, eve := d.people[1], d.people[2]
	do[*pb.AssignRolesResponse](d.server, d.people[0], "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: kid.User, Give: []uint32{1}})
	d.correctToMinor(kid)
	group := do[*pb.CreateTribeGroupResponse](d.server, d.people[0], "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "crew"}).ConversationId
	d.Join(eve, group)
	seq := d.Send(d.people[0], group, "hello")
	d.ban(eve)
	do[*pb.SendReportResponse](d.server, eve, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, PlaceId: group, Seq: seq, Reason: pb.CaseReport_SPAM, Text: "banned"})
	do[*pb.SendReportResponse](d.server, d.SignUp("stranger"), "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post, Reason: pb.CaseReport_SPAM, Text: "stranger"})
	texts := func(c entity.Caller) (all []string) {
		for _, item := range do[*pb.ListReportsResponse](d.server, c, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases {
			all = append(all, item.Reports[0].Text)
		}
		return all
	}
	if got := texts(kid); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("a minor reads %q", got)
	}
	if got := texts(entity.KeyCaller(1, "shop", "")); !slices.Equal(got, []string{"", "stranger"}) {
		t.Errorf("other moderators read %q", got)
	}
}

func TestModeration_ReportRevealsNoFormerMember(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("bob", "Groups.Leave", "conversation_id: %d", tribe)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	report := func(by, of string) *entity.Error {
		_, refused := p.Try(caller(1, by), "Reports.Send", &pb.SendReportRequest{ConversationId: tribe, UserId: of, Reason: pb.CaseReport_SPAM})
		return refused
	}
	if refused := report("ann", "bob"); refused != nil {
		t.Errorf("somebody escapes a report by leaving: %v", refused)
	}
	if former, never := report("cat", "bob"), report("cat", "eve"); former == nil || former.Msg != never.Msg {
		t.Errorf("a former member gets %v, want the same as a stranger: %v", former, never)
	}
}

func TestModeration_BlockedStrangerCannotWriteInReports(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ann, bob, cat, ex, eve := d.people[0], d.people[1], d.people[2], d.SignUp("ex"), d.SignUp("eve")
	post := d.postFor(bob, pb.TextContent("hello"), pb.Readers_PUBLIC)
	d.Block(ann, ex)
	d.Block(ann, cat) // If the text of a member were dropped, blocks would find out who has reported.
	for _, c := range []entity.Caller{cat, ex, eve} {
		do[*pb.SendReportResponse](d.server, c, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: post, Reason: pb.CaseReport_SPAM, Text: c.User})
	}
	var texts []string
	for _, said := range do[*pb.ListReportsResponse](d.server, ann, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases[0].Reports {
		texts = append(texts, said.Text)
	}
	if got, want := fmt.Sprintf("%q", texts), `["" "eve" "person2"]`; got != want {
		t.Errorf("the texts are %s, want %s", got, want)
	}
}

func TestModeration_AnyModeratorsBlockDropsReportText(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 23)
	owner, author, admins := d.people[0], d.people[1], d.people[2:]
	for _, admin := range admins {
		do[*pb.SetRoleResponse](d.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: admin.User, Role: pb.Role_ADMIN})
	}
	for i, admin := range admins {
		ex := d.SignUp(fmt.Sprint("ex", i))
		d.Block(admin, ex)
		d.sendReport(ex, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.postFor(author, pb.TextContent("hello"), pb.Readers_PUBLIC), Text: "canary"})
		open := d.cases(admin, d.tribe)[0]
		if open.Reports[0].Text != "" {
			t.Errorf("%s reads %q from somebody whom they have blocked", admin.User, open.Reports[0].Text)
		}
		do[*pb.DecideReportResponse](d.server, owner, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: open.Id})
	}
}

func TestModeration_BlockedModeratorCannotWriteInReasons(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ex, author, guest := d.people[0], d.people[1], d.people[2]
	first, second := d.Send(author, d.tribe, "one"), d.Send(author, d.tribe, "two")
	do[*pb.SendReportResponse](d.server, guest, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: second, Reason: pb.CaseReport_SPAM})
	d.Block(author, ex)
	do[*pb.RevokeResponse](d.server, ex, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: first, Reason: "I will find you"})
	id := do[*pb.ListReportsResponse](d.server, ex, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases[0].Id
	do[*pb.DecideReportResponse](d.server, ex, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: id, Remove: true, Reason: "tonight"})
	if got := fmt.Sprint(d.removals(author)); got != "[POST POST]" {
		t.Errorf("the notices are %s, want both without a reason", got)
	}
}

func TestModeration_MildReportsDoNotDisplaceSevereOne(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 4)
	owner, friend, puppet, witness := d.people[0], d.people[1], d.people[2], d.people[3]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	for range 20 {
		d.sendReport(puppet, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.Send(owner, d.tribe, "harmless")})
	}
	d.sendReport(witness, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post, Reason: pb.CaseReport_CHILD_SAFETY})
	if all := do[*pb.WaitingReportsResponse](d.server, moderator, "Reports.Waiting", &pb.WaitingReportsRequest{}).All; all.Severe != 1 {
		t.Errorf("the operator has %v, want a severe case", all)
	}
	for range 9 {
		d.sendReport(puppet, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.Send(owner, d.tribe, "harmless"), Reason: pb.CaseReport_ILLEGAL})
	}
	if _, err := d.Try(witness, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.Send(owner, d.tribe, "vile"), Reason: pb.CaseReport_ILLEGAL}); err == nil {
		t.Error("a severe report is accepted, though the operator has no room for it")
	}
}

func TestModeration_StrangerCannotWriteToMinorInReasons(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", adult)
	kim, _ := s.declareAge("kim", "2011-06-15")
	d := &tribeFixture{server: s, people: []entity.Caller{eve, kim}}
	d.createTribeWithPost("Paddlers")
	remove := func(by entity.Caller, place uint64, reason string) {
		do[*pb.RevokeResponse](s, by, "Messages.Revoke", &pb.RevokeRequest{ConversationId: place, Seq: d.Send(kim, place, "hi"), Reason: reason})
	}
	remove(eve, d.tribe, "write to me elsewhere")
	remove(eve, d.thread, "tell nobody")
	remove(moderator, d.tribe, "of the operator")
	do[*pb.SendFriendResponse](s, kim, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "eve"})
	do[*pb.AcceptFriendResponse](s, eve, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"})
	remove(eve, d.tribe, "of a friend")
	if got, want := fmt.Sprint(s.removals(kim)), "[POST of a friend POST of the operator COMMENT POST]"; got != want {
		t.Errorf("the notices are %s, want %s", got, want)
	}
}

// Otherwise a block would be a test of who has reported or requested a removal.
func TestModeration_VisitorsReportDoesNotSilenceMembers(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	owner, post := g.people[0], g.postFor(g.people[1], pb.TextContent("rude"), pb.Readers_PUBLIC)
	for i := range 10 { // As many as a case keeps.
		g.sendReport(g.SignUp(fmt.Sprint("visitor", i)), &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	}
	g.sendReport(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	if got := g.notices(owner); len(got) != 1 || got[0].Why != pb.PostNotice_REPORTED {
		t.Errorf("the notices are %v, want one of the report", got)
	}
}

func TestModeration_NoticesDoNotDependOnBlocks(t *testing.T) {
	t.Parallel()
	noticed := func(blocks bool) (why []pb.PostNotice_Why) {
		g := newAlbumFixture(t, 2)
		owner, visitor := g.people[0], g.SignUp("visitor")
		g.add(g.people[1], 1)
		if blocks {
			g.Block(owner, visitor)
		}
		g.sendReport(visitor, &pb.SendReportRequest{ConversationId: g.tribe, Seq: g.seq})
		if err := g.requestRemoval(visitor, 1); err != nil || len(g.cases(owner, g.tribe)) != 1 {
			t.Fatalf("%v, and the cases %v; want one", err, g.cases(owner, g.tribe))
		}
		for _, n := range g.notices(owner) {
			why = append(why, n.Why)
		}
		return why
	}
	if with, without := noticed(true), noticed(false); len(with) != len(without) {
		t.Errorf("the notices are %v with a block, and %v without", with, without)
	}
}
