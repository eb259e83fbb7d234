package features_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// These tests follow reports to their reviewers. The server key "moderator" stands for staff.

func (s *server) sendReport(who entity.Caller, req *pb.SendReportRequest) {
	s.T.Helper()
	if req.Reason == 0 {
		req.Reason = pb.Case_SPAM
	}
	do[*pb.SendReportResponse](s, who, "Reports.Send", req)
}

// cases returns the open cases of a tribe, or those of staff if tribe is 0, as a reviewer sees them.
func (s *server) cases(who entity.Caller, tribe uint64) (all []*pb.GetCaseResponse) {
	s.T.Helper()
	req := &pb.ListCasesRequest{TribeId: tribe}
	if tribe == 0 {
		req.Queue = pb.StaffMember_MODERATOR
	}
	for _, c := range do[*pb.ListCasesResponse](s, who, "Cases.List", req).Cases {
		do[*pb.ClaimCaseResponse](s, who, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: c.Id})
		all = append(all, do[*pb.GetCaseResponse](s, who, "Cases.Get", &pb.GetCaseRequest{CaseId: c.Id, Review: true}))
	}
	return all
}

func (s *server) decideReport(who entity.Caller, c *pb.GetCaseResponse, outcome pb.CaseDecision_Outcome) {
	s.T.Helper()
	do[*pb.DecideCaseResponse](s, who, "Cases.Decide", &pb.DecideCaseRequest{
		CaseId: c.Case.Id, SeenSeq: c.Case.LastSeq, Decision: &pb.CaseDecision{Outcome: outcome, Statement: "no"},
	})
}

func (s *server) canFetchEvidence(who entity.Caller, c *pb.GetCaseResponse, ref string) bool {
	return s.CallInternal(who, "Files.Locate", &pb.LocateFileRequest{File: &pb.FilePlace{Ref: ref, CaseId: c.Case.Id}}).Err == nil
}

func reportTexts(cases ...*pb.GetCaseResponse) (texts []string) {
	for _, c := range cases {
		for _, entry := range c.Entries {
			if entry.Type == pb.CaseEntry_REPORT {
				texts = append(texts, entry.Text)
			}
		}
	}
	return texts
}

func TestModeration_StaffQueueListsOnlyReviewableCases(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	reporter := s.SignUp("reporter")
	colleague := s.SignUp("colleague")
	s.SignUp("spammer")
	for _, c := range []entity.Caller{reporter, colleague} {
		if err := s.tryGrant(c.User, pb.StaffMember_MODERATOR); err != nil {
			t.Fatal(err)
		}
	}
	s.sendReport(reporter, &pb.SendReportRequest{UserId: "spammer"})
	if own, others := len(s.cases(reporter, 0)), len(s.cases(colleague, 0)); own != 0 || others != 1 {
		t.Errorf("the reporter has %d cases and their colleague %d, want 0 and 1", own, others)
	}
	s.SetLimit("single_staff", true)
	if own := len(s.cases(reporter, 0)); own != 1 {
		t.Errorf("with single_staff, the reporter has %d cases, want 1", own)
	}
}

func TestModeration_TribeReportGoesOnlyToStaff(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	owner := g.people[0]
	admin := g.people[1]
	stranger := g.SignUp("stranger")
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
	all := g.cases(moderator, 0)
	if len(all) != 1 || !strings.Contains(all[0].String(), "vile") || all[0].Case.Reporters != 2 || reportTexts(all...)[1] == "" {
		t.Fatalf("staff have %v, want one case with each description, and what the banned person has written", all)
	}
	if len(g.cases(admin, g.tribe))+len(g.notices(admin)) > 0 {
		t.Error("a moderator learns that the tribe was reported")
	}
	g.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	g.DeleteAccount(admin)
	g.WaitAndSettle(time.Minute)
	if !g.canFetchEvidence(moderator, all[0], cover) {
		t.Error("the uploader's erasure deleted the cover from an open case")
	}
	do[*pb.ChangeTribeResponse](g.server, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Visibility: pb.Conversation_HIDDEN})
	_, err := g.Try(g.SignUp("other"), "Reports.Send", &pb.SendReportRequest{ConversationId: g.tribe, Reason: 1})
	if err == nil || err.Code != entity.NotFound {
		t.Errorf("a stranger reports a hidden tribe: %v, want not_found", err)
	}
}

func TestModeration_PageReportsGoToStaff(t *testing.T) {
	t.Parallel()
	g := &albumFixture{tribeFixture: &tribeFixture{server: newServer(t)}}
	star := g.SignUp("star")
	fan := g.SignUp("fan")
	stranger := g.SignUp("stranger")
	g.tribe = do[*pb.OpenPageResponse](g.server, star, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	g.openTo(star, pb.Audience_EVERYBODY)
	g.follow(fan, "star")
	g.seq = do[*pb.CreateAlbumResponse](g.server, star, "Albums.Create", &pb.CreateAlbumRequest{
		ConversationId: g.tribe,
		Title:          "Caves",
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	}).Seq
	ref := g.add(star, 1)
	thread := do[*pb.OpenThreadResponse](g.server, fan, "Comments.Open", &pb.OpenThreadRequest{ConversationId: g.tribe, Seq: g.seq}).ConversationId
	for _, req := range []*pb.SendReportRequest{{Seq: g.seq, ItemId: 1}, {ConversationId: thread, Seq: g.Send(fan, thread, "rude")}, {Seq: g.seq}, {}} {
		req.ConversationId = cmp.Or(req.ConversationId, g.tribe)
		g.sendReport(stranger, req)
	}
	all := g.cases(moderator, 0)
	if len(all) != 4 || !g.canFetchEvidence(moderator, all[0], ref) {
		t.Fatalf("staff have %v, want four cases and the image", all)
	}
	_, err := g.Try(star, "Cases.List", &pb.ListCasesRequest{TribeId: g.tribe})
	if err == nil || g.canFetchEvidence(fan, all[0], ref) || g.canFetch(moderator, ref) {
		t.Error("the owner of the page lists its cases, a follower fetches their file, or a key fetches that of a post")
	}
	for _, c := range all[:2] {
		g.decideReport(moderator, c, pb.CaseDecision_REMOVE)
	}
	if got := fmt.Sprint(g.countVisible(fan), g.CountRowsWith("rude")); got != "0 1" {
		t.Errorf("items and rows with the comment: %s, want only the evidence", got)
	}
	g.DeleteAccount(star)
	g.decideReport(moderator, all[2], pb.CaseDecision_REMOVE)
	g.WaitAndSettle(time.Minute)
	if g.CountRowsWith("Caves")+g.CountRows("IndexedBlob") > 0 {
		t.Error("the evidence of closed cases has outlived the erasure of the owner")
	}
}

func TestModeration_TribeCannotHideCaseFromStaff(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner, friend := d.people[0], d.people[1]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	d.sendReport(d.people[2], &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post})
	d.decideReport(friend, d.cases(friend, d.tribe)[0], pb.CaseDecision_DISMISS)
	d.sendReport(friend, &pb.SendReportRequest{ConversationId: d.tribe, UserId: d.people[2].User})
	if len(d.cases(friend, d.tribe)) != 1 || len(d.cases(moderator, 0)) != 1 {
		t.Fatal("a moderator has dismissed a case about the owner for staff, or not for themselves")
	}
	do[*pb.DissolveResponse](d.server, moderator, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: d.tribe})
	if _, err := d.Try(friend, "Cases.List", &pb.ListCasesRequest{TribeId: d.tribe}); err == nil || len(d.cases(moderator, d.tribe)) != 1 {
		t.Error("a dissolved tribe's queue is open to its moderators, or closed to a server key")
	}
	for range 3 {
		d.WaitAndSettle(20 * 24 * time.Hour)
	}
	if all := d.cases(moderator, 0); len(all) != 2 || !strings.Contains(all[0].String(), "the caves are open") {
		t.Errorf("staff have %v, want the case with its evidence, and the one that the tribe left undecided", all)
	}
}

func TestModeration_500ReportsMakeOneCase(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	post := d.postFor(d.people[1], pb.TextContent("spam"), pb.Readers_PUBLIC)
	d.SetLimits(minimumLimits)
	reporters := make([]entity.Caller, 500)
	for i := range reporters {
		reporters[i] = d.SignUp(fmt.Sprint("reporter", i))
		d.sendReport(reporters[i], &pb.SendReportRequest{ConversationId: d.tribe, Seq: post})
	}
	d.sendReport(reporters[0], &pb.SendReportRequest{ConversationId: d.tribe, Seq: post, Reason: pb.Case_ILLEGAL, Text: "late and severe"})
	all := d.cases(moderator, 0)
	if d.CountRows("Case") != 1 || len(all) != 1 || all[0].Case.Reporters != 500 || !slices.Contains(reportTexts(all...), "late and severe") {
		t.Fatalf("staff have %v, want one case with 500 reporters and the severe report", all)
	}
	d.decideReport(moderator, all[0], pb.CaseDecision_REMOVE)
	for _, who := range reporters {
		got := do[*pb.MyCasesResponse](d.server, who, "Cases.Mine", &pb.MyCasesRequest{}).Cases
		if len(got) != 1 || got[0].Outcome != pb.CaseDecision_REMOVE || !got[0].Unread {
			t.Fatalf("%s has the cases %v, want one unread removal", who.User, got)
		}
	}
}

func TestModeration_ReportedForwardOutlivesOriginal(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	author := g.SignUp("author")
	spreader := g.people[1]
	direct := g.OpenDirect(author, spreader)
	image := g.uploadImage(author)
	seq := do[*pb.SendResponse](g.server, author, "Messages.Send", &pb.SendRequest{ConversationId: direct, Content: image}).Seq
	group := do[*pb.CreateTribeGroupResponse](g.server, spreader, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{
		TribeId: g.tribe,
		Name:    "crew",
	}).ConversationId
	g.Join(g.people[2], group)
	g.forwardTo(spreader, direct, group, seq)
	g.sendReport(g.people[2], &pb.SendReportRequest{ConversationId: group, Seq: g.Send(spreader, group, "look") - 1})
	ref := image.GetImage().Media.Ref
	g.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	g.DeleteAccount(author)
	g.WaitAndSettle(time.Minute)
	c := g.cases(g.people[0], g.tribe)[0]
	if !c.Entries[0].Evidence.Forwarded || !g.canFetchEvidence(g.people[0], c, ref) {
		t.Errorf("the case is %v, want a forwarded image that can be fetched", c)
	}
	g.decideReport(g.people[0], c, pb.CaseDecision_DISMISS)
	if g.CountRowsWith(ref)+g.CountRows("IndexedBlob") > 0 {
		t.Error("the image has outlived the dismissal")
	}
}

func TestModeration_ReportCarriesNoTextFromBannedOrToMinor(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	kid, eve := d.people[1], d.people[2]
	do[*pb.AssignRolesResponse](d.server, d.people[0], "Groups.AssignRoles", &pb.AssignRolesRequest{
		ConversationId: d.tribe,
		UserId:         kid.User,
		Give:           []uint32{1},
	})
	d.correctToMinor(kid)
	group := do[*pb.CreateTribeGroupResponse](d.server, d.people[0], "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{
		TribeId: d.tribe,
		Name:    "crew",
	}).ConversationId
	d.Join(eve, group)
	seq := d.Send(d.people[0], group, "hello")
	d.ban(eve)
	do[*pb.SendReportResponse](d.server, eve, "Reports.Send", &pb.SendReportRequest{ConversationId: group, Seq: seq, Reason: pb.Case_SPAM, Text: "banned"})
	do[*pb.SendReportResponse](d.server, d.SignUp("stranger"), "Reports.Send", &pb.SendReportRequest{
		ConversationId: d.tribe,
		Seq:            d.post,
		Reason:         pb.Case_SPAM,
		Text:           "stranger",
	})
	adult := d.SignUp("adult")
	d.Join(adult, d.tribe)
	do[*pb.AssignRolesResponse](d.server, d.people[0], "Groups.AssignRoles", &pb.AssignRolesRequest{
		ConversationId: d.tribe,
		UserId:         adult.User,
		Give:           []uint32{1},
	})
	texts := func(c entity.Caller) []string { return reportTexts(d.cases(c, d.tribe)...) }
	if got := texts(kid); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("a minor reads %q", got)
	}
	if got := texts(adult); !slices.Equal(got, []string{"", "stranger"}) {
		t.Errorf("other moderators read %q", got)
	}
}

func TestModeration_BlockedStrangerCannotWriteInReports(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ann := d.people[0]
	bob := d.people[1]
	cat := d.people[2]
	ex := d.SignUp("ex")
	eve := d.SignUp("eve")
	post := d.postFor(bob, pb.TextContent("hello"), pb.Readers_PUBLIC)
	d.Block(ann, ex)
	d.Block(ann, cat) // A member's text is kept, or ann could identify reporters by blocking members.
	for _, c := range []entity.Caller{cat, ex, eve} {
		do[*pb.SendReportResponse](d.server, c, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: post, Reason: pb.Case_SPAM, Text: c.User})
	}
	texts := reportTexts(d.cases(ann, d.tribe)...)
	if got, want := fmt.Sprintf("%q", texts), `["person2" "" "eve"]`; got != want {
		t.Errorf("the texts are %s, want %s", got, want)
	}
}

func TestModeration_AnyModeratorsBlockDropsReportText(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 23)
	owner := d.people[0]
	author := d.people[1]
	admins := d.people[2:]
	for _, admin := range admins {
		do[*pb.SetRoleResponse](d.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: admin.User, Role: pb.Role_ADMIN})
	}
	for i, admin := range admins {
		ex := d.SignUp(fmt.Sprint("ex", i))
		d.Block(admin, ex)
		d.sendReport(ex, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.postFor(author, pb.TextContent("hello"), pb.Readers_PUBLIC), Text: "canary"})
		open := d.cases(admin, d.tribe)[0]
		if reportTexts(open)[0] != "" {
			t.Errorf("%s reads %q from somebody whom they have blocked", admin.User, reportTexts(open)[0])
		}
		d.decideReport(owner, open, pb.CaseDecision_DISMISS)
	}
}

func TestModeration_MildReportsDoNotDisplaceSevereOne(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 4)
	owner := d.people[0]
	friend := d.people[1]
	puppet := d.people[2]
	witness := d.people[3]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	for range 20 {
		d.sendReport(puppet, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.Send(owner, d.tribe, "harmless")})
	}
	d.sendReport(witness, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post, Reason: pb.Case_CHILD_SAFETY})
	if all := d.cases(moderator, 0); len(all) != 21 || !all[0].Case.Severe {
		t.Errorf("staff have %v, want 21 cases with the severe one first", all)
	}
}

func TestModeration_VisitorsReportDoesNotSilenceMembers(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	owner := g.people[0]
	post := g.postFor(g.people[1], pb.TextContent("rude"), pb.Readers_PUBLIC)
	for i := range 30 { // More reports than a case stores.
		g.sendReport(g.SignUp(fmt.Sprint("visitor", i)), &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	}
	g.sendReport(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	if got := g.notices(owner); len(got) != 1 || got[0].Why != pb.PostNotice_REPORTED {
		t.Errorf("the notices are %v, want one of the report", got)
	}
}

// If notices depended on blocks, a moderator could use a block to identify the sender of a report or removal request.
func TestModeration_NoticesDoNotDependOnBlocks(t *testing.T) {
	t.Parallel()
	noticed := func(blocks bool) (why []pb.PostNotice_Why) {
		g := newAlbumFixture(t, 2)
		owner := g.people[0]
		visitor := g.SignUp("visitor")
		g.add(g.people[1], 1)
		if blocks {
			g.Block(owner, visitor)
		}
		g.sendReport(visitor, &pb.SendReportRequest{ConversationId: g.tribe, Seq: g.seq})
		if err := g.requestRemoval(visitor, 1); err != nil || len(g.cases(owner, g.tribe)) != 2 {
			t.Fatalf("%v, and the cases %v; want two", err, g.cases(owner, g.tribe))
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
