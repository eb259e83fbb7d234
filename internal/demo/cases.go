package demo

import (
	"context"
	"errors"
	"time"

	"kith.example/actors/pb"
)

// StaffHint tells a newcomer where to find the demo's cases.
const StaffHint = "ann and bob are also staff: open Staff in the app to review reports, appeals and requests."

// staff are the visitors with all staff roles. Appeals and approvals need two reviewers.
var staff = []string{"ann", "bob"}

// These users exist only to be reported. They are in no group, and never reply.
var (
	scammer = &Person{ID: "prizes", FirstName: "Harbour", LastName: "Prizes", Username: "harbour_prizes", About: "Official prize desk of the Harbour Office"}
	seller  = &Person{ID: "rafa", FirstName: "Rafa", LastName: "Moreno", Username: "rafamoreno", About: "Selling two kayaks. Message me for prices!"}
)

// casePollInterval is how often setup checks whether a case or sanction has reached a user.
const casePollInterval = 20 * time.Millisecond

// openCases appoints the staff, and fills their queues with cases about the built-in script's residents.
func (t *Town) openCases(ctx context.Context) error {
	for _, user := range staff {
		if err := t.MakeStaff(user); err != nil {
			return err
		}
	}
	for _, p := range []*Person{scammer, seller} {
		if err := t.createProfile(ctx, p); err != nil {
			return err
		}
		defer t.people[p.ID].leave()
	}
	return errors.Join(t.reportScam(ctx), t.openAppeal(ctx), t.openRequests(ctx))
}

// reportScam opens two cases: one for a profile with several reporters, and one for a message request.
func (t *Town) reportScam(ctx context.Context) error {
	profile := func(text string) *pb.SendReportRequest {
		return &pb.SendReportRequest{UserId: scammer.ID, Reason: pb.Case_ILLEGAL, Text: text}
	}
	err := t.runActions(ctx,
		action{"harbour", "Reports.Send", profile("This account pretends to be us. We have no prize desk."), &pb.SendReportResponse{}},
		action{"sam", "Reports.Send", profile("It asked my neighbour for her card number."), &pb.SendReportResponse{}})
	if err != nil || t.encryptsDirects { // The scammer has no encryption keys.
		return err
	}
	direct := &pb.OpenDirectResponse{}
	sent := &pb.SendResponse{}
	if err := t.call(ctx, scammer.ID, "Directs.Open", &pb.OpenDirectRequest{UserId: "tomas"}, direct); err != nil {
		return err
	}
	for _, text := range []string{
		"Congratulations! Your boat has won a year of free mooring 🎉",
		"To claim it, pay the 49 € handling fee today at https://harbour-prizes.example/claim",
	} {
		req := &pb.SendRequest{ConversationId: direct.ConversationId, Content: pb.TextContent(text)}
		if err := t.call(ctx, scammer.ID, "Messages.Send", req, sent); err != nil {
			return err
		}
	}
	report := &pb.SendReportRequest{
		ConversationId: direct.ConversationId, Seq: sent.Seq, IncludeEarlier: true, Reason: pb.Case_SPAM, Text: "I never entered a draw.",
	}
	return t.call(ctx, "tomas", "Reports.Send", report, &pb.SendReportResponse{})
}

// openAppeal has Bob limit a user who then appeals, which leaves the appeal to Ann.
func (t *Town) openAppeal(ctx context.Context) error {
	report := &pb.SendReportRequest{UserId: seller.ID, Reason: pb.Case_SPAM, Text: "This profile is just an advert."}
	if err := t.call(ctx, "nikos", "Reports.Send", report, &pb.SendReportResponse{}); err != nil {
		return err
	}
	mine := &pb.MyCasesResponse{}
	if err := t.pollUntil(ctx, action{"nikos", "Cases.Mine", &pb.MyCasesRequest{}, mine}, func() bool { return len(mine.Cases) > 0 }); err != nil {
		return err
	}
	id := mine.Cases[0].Id
	limit := &pb.CaseDecision{
		Outcome: pb.CaseDecision_SANCTION, Sanction: pb.Sanction_LIMITED, DurationHours: 30 * 24, Statement: "Accounts that only advertise are not allowed.",
	}
	if err := t.runActions(ctx,
		action{"bob", "Cases.Claim", &pb.ClaimCaseRequest{CaseId: id}, &pb.ClaimCaseResponse{}},
		action{"bob", "Cases.Decide", &pb.DecideCaseRequest{CaseId: id, Decision: limit}, &pb.DecideCaseResponse{}},
	); err != nil {
		return err
	}
	list := &pb.ListSanctionsResponse{}
	if err := t.pollUntil(
		ctx,
		action{seller.ID, "Sanctions.List", &pb.ListSanctionsRequest{}, list},
		func() bool { return len(list.Sanctions) > 0 },
	); err != nil {
		return err
	}
	appeal := &pb.AppealSanctionRequest{
		RequestId: "town appeal", SanctionId: list.Sanctions[0].Id, Text: "I'm not a shop. I just moved here, and the kayaks don't fit in my flat.",
	}
	return t.call(ctx, seller.ID, "Sanctions.Appeal", appeal, &pb.AppealSanctionResponse{})
}

// openRequests opens a support request and a rights request.
func (t *Town) openRequests(ctx context.Context) error {
	support := &pb.OpenCaseRequest{RequestId: "town support", Kind: pb.Case_SUPPORT, Text: "My phone fell into the harbour. How do I sign it out?"}
	rights := &pb.OpenCaseRequest{RequestId: "town rights", Kind: pb.Case_RIGHTS, Text: "Which data do you keep about me, and for how long?"}
	return t.runActions(ctx,
		action{"dana", "Cases.Open", support, &pb.OpenCaseResponse{}},
		action{"ines", "Cases.Open", rights, &pb.OpenCaseResponse{}})
}

// runActions makes calls in order, and stops at the first error.
func (t *Town) runActions(ctx context.Context, actions ...action) error {
	for _, a := range actions {
		if err := t.call(ctx, a.by, a.method, a.req, a.resp); err != nil {
			return err
		}
	}
	return nil
}

// pollUntil repeats a query until done returns true, for at most callTimeout.
func (t *Town) pollUntil(ctx context.Context, query action, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for ctx.Err() == nil {
		if err := t.runActions(ctx, query); err != nil || done() {
			return err
		}
		time.Sleep(casePollInterval)
	}
	return ctx.Err()
}
