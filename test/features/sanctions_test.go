package features_test

import (
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestSanctions_PushReachesSuspendedUser(t *testing.T) {
	t.Parallel()
	const decision = "|There is a moderation decision about your account or content"
	p := newPushFixture(t)
	p.run("bob", "Sanctions.Impose", `sanction {kind: SUSPENDED statement: "Spam"}`)
	p.want("a suspension", decision)
	id := p.run("bob", "Sanctions.List", "").(*pb.ListSanctionsResponse).Sanctions[0].Id
	p.run("bob", "Sanctions.Appeal", `sanction_id: %d text: "No"`, id)
	p.want("his own appeal")
	p.run("bob", "Sanctions.MarkLifted", "sanction_id: %d", id)
	p.want("a won appeal", decision, "|There is an update on your report or request")

	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.run("bob", "Sanctions.Impose", "sanction {kind: REMOVED}")
	p.want("with notifications off")
}

func TestSanctions_TribeRemovalsAndTheirAppealsAreBounded(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve := s.SignUp("eve")
	for i := range uint64(40) { // TribeId 0 means a sanction by staff.
		removal := &pb.Sanction{Kind: pb.Sanction_REMOVED, TribeId: i, Statement: strings.Repeat("字", 4096)}
		s.CallInternal(eve, "Sanctions.Impose", &pb.ImposeSanctionRequest{Sanction: removal})
	}
	var all []*pb.Sanction
	for cursor := ""; all == nil || cursor != ""; {
		page := do[*pb.ListSanctionsResponse](s, eve, "Sanctions.List", &pb.ListSanctionsRequest{Cursor: cursor})
		if len(page.Sanctions) == 0 {
			t.Fatal("got an empty page")
		}
		all = append(all, page.Sanctions...)
		cursor = page.Cursor
	}
	if len(all) != 26 || all[0].TribeId != 39 || all[25].TribeId != 0 {
		t.Fatalf("got %d sanctions, want the latest 25 by tribes and then the one by staff", len(all))
	}
	for i, removal := range all {
		_, err := s.Try(eve, "Sanctions.Appeal", &pb.AppealSanctionRequest{SanctionId: removal.Id, Text: "Why?"})
		if got, want := err == nil, i < 10 || removal.TribeId == 0; got != want {
			t.Errorf("appeal %d: error = %v, want success = %v", i, err, want)
		}
	}
}

func TestSanctions_DismissalLiftsAutomatedLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	key := entity.KeyCaller(1, "shop", "")
	eve := s.SignUp("eve")
	report := &pb.FileReportRequest{About: "eve", Subject: &pb.CaseSubject{Type: pb.CaseSubject_USER}, Report: &pb.CaseEntry{Reason: pb.Case_SPAM}}
	if _, err := s.Call(&entity.Call{Method: s.Registry.ByName("Cases.File"), To: entity.Case(1, 1), Caller: eve, Req: report}); err != nil {
		t.Fatal(err)
	}
	for _, id := range []uint64{1, 2} {
		s.CallInternal(eve, "Sanctions.Impose", &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED, Automated: true, CaseId: id}})
	}
	do[*pb.ClaimCaseResponse](s, key, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: 1})
	do[*pb.DecideCaseResponse](s, key, "Cases.Decide", &pb.DecideCaseRequest{CaseId: 1, Decision: &pb.CaseDecision{Outcome: pb.CaseDecision_DISMISS}})
	got := do[*pb.ListSanctionsResponse](s, eve, "Sanctions.List", &pb.ListSanctionsRequest{}).Sanctions
	if len(got) != 2 || got[0].State != pb.Sanction_ACTIVE || got[1].State != pb.Sanction_LIFTED || got[1].CaseId != 1 {
		t.Errorf("sanctions = %v, want only the limit of case 1 lifted", got)
	}
}

func TestSanctions_AgainstStaffNeedSecondReviewer(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	key := entity.KeyCaller(1, "shop", "")
	ada := s.SignUp("ada")
	mia := s.SignUp("mia")
	max := s.SignUp("max")
	for id, role := range map[string]pb.StaffMember_Role{"ada": pb.StaffMember_ADMIN, "mia": pb.StaffMember_MODERATOR, "max": pb.StaffMember_MODERATOR} {
		do[*pb.GrantStaffRolesResponse](s, key, "Staff.Grant", &pb.GrantStaffRolesRequest{UserId: id, Roles: []pb.StaffMember_Role{role}})
	}
	report := &pb.FileReportRequest{About: "ada", Subject: &pb.CaseSubject{Type: pb.CaseSubject_USER}, Report: &pb.CaseEntry{Reason: pb.Case_SPAM}}
	if _, err := s.Call(&entity.Call{Method: s.Registry.ByName("Cases.File"), To: entity.Case(1, 1), Caller: s.SignUp("eve"), Req: report}); err != nil {
		t.Fatal(err)
	}
	sanctions := func() int {
		return len(do[*pb.ListSanctionsResponse](s, ada, "Sanctions.List", &pb.ListSanctionsRequest{}).Sanctions)
	}
	suspend := &pb.CaseDecision{Outcome: pb.CaseDecision_SANCTION, Sanction: pb.Sanction_SUSPENDED, Statement: "Spam"}
	do[*pb.ClaimCaseResponse](s, mia, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: 1})
	do[*pb.DecideCaseResponse](s, mia, "Cases.Decide", &pb.DecideCaseRequest{CaseId: 1, Decision: suspend})
	approve := &pb.ApproveCaseRequest{CaseId: 1, SeenSeq: 100}
	if _, err := s.Try(mia, "Cases.Approve", approve); err == nil || sanctions() != 0 {
		t.Fatalf("one moderator has sanctioned an admin; error = %v", err)
	}
	do[*pb.ClaimCaseResponse](s, max, "Cases.Claim", &pb.ClaimCaseRequest{CaseId: 1})
	do[*pb.ApproveCaseResponse](s, max, "Cases.Approve", &pb.ApproveCaseRequest{CaseId: 1, SeenSeq: 100})
	if got := sanctions(); got != 1 {
		t.Errorf("after the approval, the admin has %d sanctions, want 1", got)
	}
}
