package features_test

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func (s *server) removals(who entity.Caller) (all []string) {
	for _, n := range do[*pb.ListSanctionsResponse](s, who, "Sanctions.List", &pb.ListSanctionsRequest{}).Sanctions {
		all = append(all, strings.TrimSpace(fmt.Sprint(n.Subject, " ", n.Statement)))
	}
	return all
}

func TestModeration_AuthorLearnsOfRemoval(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner := d.people[0]
	author := d.people[1]
	guest := d.people[2]
	post := d.Send(author, d.tribe, "mine")
	thread := do[*pb.OpenThreadResponse](d.server, guest, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: post}).ConversationId
	revoke := func(who entity.Caller, in, seq uint64) {
		do[*pb.RevokeResponse](d.server, who, "Messages.Revoke", &pb.RevokeRequest{ConversationId: in, Seq: seq})
	}
	revoke(author, thread, d.Send(guest, thread, "one")) // The post's author is not a moderator.
	revoke(owner, thread, d.Send(guest, thread, "two"))
	_, err := d.Try(author, "Messages.Revoke", &pb.RevokeRequest{
		ConversationId: thread,
		Seq:            d.Send(guest, thread, "three"),
		Reason:         "a letter",
	})
	if err == nil {
		t.Error("any member can give a reason")
	}
	do[*pb.RevokeResponse](d.server, owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: post, Reason: "Rule 1"})
	revoke(owner, d.tribe, d.post)
	if got := fmt.Sprint(d.removals(guest), d.removals(author), d.removals(owner)); got != "[COMMENT] [POST Rule 1] []" {
		t.Errorf("the notices are %s", got)
	}
}

func TestModeration_BlockedModeratorCannotWriteInReasons(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ex := d.people[0]
	author := d.people[1]
	guest := d.people[2]
	first, second := d.Send(author, d.tribe, "one"), d.Send(author, d.tribe, "two")
	do[*pb.SendReportResponse](d.server, guest, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: second, Reason: pb.Case_SPAM})
	d.Block(author, ex)
	do[*pb.RevokeResponse](d.server, ex, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: first, Reason: "I will find you"})
	d.decideReport(ex, d.cases(ex, d.tribe)[0], pb.CaseDecision_REMOVE)
	if got := fmt.Sprint(d.removals(author)); got != "[POST POST]" {
		t.Errorf("the notices are %s, want both without a reason", got)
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

func TestModeration_WonAppealReturnsDeletedFile(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	owner, author := d.people[0], d.people[1]
	image := d.uploadImage(author)
	ref := image.GetImage().Media.Ref
	d.sendReport(d.people[2], &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.postFor(author, image, pb.Readers_MEMBERS)})
	d.decideReport(owner, d.cases(owner, d.tribe)[0], pb.CaseDecision_REMOVE)
	do[*pb.DeleteFileResponse](d.server, author, "Files.Delete", &pb.DeleteFileRequest{Ref: ref})
	removal := do[*pb.ListSanctionsResponse](d.server, author, "Sanctions.List", &pb.ListSanctionsRequest{}).Sanctions[0]
	do[*pb.AppealSanctionResponse](d.server, author, "Sanctions.Appeal", &pb.AppealSanctionRequest{SanctionId: removal.Id, Text: "It is art."})
	appeal := d.cases(moderator, 0)[0]
	if staff, own := d.canFetchEvidence(moderator, appeal, ref), d.canFetchEvidence(author, appeal, ref); !staff || own {
		t.Errorf("during the appeal, access is %t for staff and %t for the author; want only staff", staff, own)
	}
	d.decideReport(moderator, appeal, pb.CaseDecision_LIFT)
	if !d.canFetchEvidence(author, appeal, ref) {
		t.Error("the author cannot download the file after winning the appeal")
	}
	d.DeleteAccount(author)
	if n := d.CountRows("IndexedBlob") + d.CountRows("EvidenceFile"); n > 0 {
		t.Errorf("%d rows keep the file after its author's erasure, want 0", n)
	}
}
