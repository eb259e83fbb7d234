package cases

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

func decide(tx *entity.Tx, req *pb.DecideCaseRequest) (*pb.DecideCaseResponse, error) {
	c, reviewer, err := requireEditable(tx)
	switch {
	case err != nil:
		return nil, err
	case req.SeenSeq < c.DecisionSeq:
		return nil, errAlreadyDecided
	case c.Proposal != nil:
		return nil, errAwaitsApproval
	case isFirstReviewer(tx, c):
		return nil, errSecondReviewerRequired
	}
	outcome, err := validate(tx, c, reviewer, req.Decision)
	if err != nil {
		return nil, err
	}
	needsApproval := outcome.NeedsApproval != nil && outcome.NeedsApproval(tx, c) && !trust.SingleStaff.Of(tx)
	if (needsApproval || outcome.KeepsOpen) && c.LastSeq >= maxEntries {
		return nil, errCaseFull
	}
	if needsApproval {
		recordDecision(tx, c, reviewer, "case.propose", &pb.CaseEntry{Type: pb.CaseEntry_PROPOSAL}, req.Decision)
		c.State = pb.Case_WAITING
		c.Proposal = req.Decision
		c.FirstReviewer = trust.Actor(tx)
		release(c)
	} else if err := apply(tx, c, reviewer, "case.decide", req.Decision); err != nil {
		return nil, err
	}
	trust.Save(tx, c)
	return &pb.DecideCaseResponse{State: c.State}, nil
}

func approve(tx *entity.Tx, req *pb.ApproveCaseRequest) (*pb.ApproveCaseResponse, error) {
	c, reviewer, err := requireEditable(tx)
	switch {
	case err != nil:
		return nil, err
	case c.Proposal == nil || reviewer != trust.Staff:
		return nil, errNoProposal
	case req.SeenSeq < c.DecisionSeq:
		return nil, errAlreadyDecided
	case isFirstReviewer(tx, c) && !req.Reject:
		return nil, errSecondReviewerRequired
	}
	proposal := c.Proposal
	c.State = pb.Case_OPEN
	c.Proposal = nil
	c.FirstReviewer = ""
	release(c)
	if req.Reject {
		err = conversation.ValidateTextField("text", req.Text, trust.MaxTextChars)
		recordDecision(tx, c, reviewer, "case.reject", &pb.CaseEntry{Type: pb.CaseEntry_REJECTION}, &pb.CaseDecision{
			Outcome:   proposal.Outcome,
			Statement: req.Text,
		})
	} else if _, err = validate(tx, c, reviewer, proposal); err == nil {
		err = apply(tx, c, reviewer, "case.approve", proposal)
	}
	if err != nil {
		return nil, err
	}
	trust.Save(tx, c)
	return &pb.ApproveCaseResponse{State: c.State}, nil
}

// outcomes returns the outcomes that a reviewer can choose for a case.
func outcomes(v entity.Viewer, c *pb.Case, reviewer trust.Reviewer) (offered []pb.CaseDecision_Outcome) {
	if c.State == pb.Case_CLOSED {
		return nil
	}
	for _, number := range slices.Sorted(maps.Keys(pb.CaseDecision_Outcome_name)) {
		name := pb.CaseDecision_Outcome(number)
		o := trust.OutcomeOf(v, name)
		if slices.Contains(o.Kinds, c.Kind) && (o.ForTribes || reviewer == trust.Staff) && (o.Offered == nil || o.Offered(v, c)) {
			offered = append(offered, name)
		}
	}
	return offered
}

// validate checks a decision, and returns the implementation of its outcome.
func validate(tx *entity.Tx, c *pb.Case, reviewer trust.Reviewer, d *pb.CaseDecision) (trust.Outcome, error) {
	outcome := trust.OutcomeOf(tx, d.GetOutcome())
	if !slices.Contains(outcomes(tx, c, reviewer), d.GetOutcome()) {
		return outcome, errActionUnavailable
	}
	if d.Outcome != pb.CaseDecision_DISMISS && d.Outcome != pb.CaseDecision_APPROVE_AD || d.Statement != "" {
		if err := trust.RequireText("statement", d.Statement); err != nil {
			return outcome, err
		}
	}
	if outcome.Validate == nil {
		return outcome, nil
	}
	return outcome, outcome.Validate(tx, c, d)
}

// apply records and carries out a valid decision.
func apply(tx *entity.Tx, c *pb.Case, reviewer trust.Reviewer, action string, d *pb.CaseDecision) error {
	outcome := trust.OutcomeOf(tx, d.Outcome)
	recordDecision(tx, c, reviewer, action, &pb.CaseEntry{Type: pb.CaseEntry_DECISION, Party: trust.Requester(tx, c)}, d)
	if outcome.Apply != nil {
		if err := outcome.Apply(tx, c, d); err != nil {
			return err
		}
	}
	if d.Outcome != pb.CaseDecision_DISMISS || c.Outcome == 0 { // A dismissal by staff does not undo a tribe's removal.
		c.Outcome = d.Outcome
	}
	switch {
	case reviewer == trust.TribeModerator && c.Queue != 0:
		c.TribeId = 0
	case !outcome.KeepsOpen:
		trust.Close(tx, c)
	}
	return nil
}

// recordDecision adds an entry whose text is the decision's statement.
func recordDecision(tx *entity.Tx, c *pb.Case, reviewer trust.Reviewer, action string, entry *pb.CaseEntry, d *pb.CaseDecision) {
	entry.Text = d.Statement
	entry.Decision = proto.CloneOf(d)
	entry.Decision.Statement = ""
	entry.Decision.BirthDate, entry.Decision.LostUserId = "", "" // The history must not keep this personal data.
	record(tx, c, reviewer, action+"."+strings.ToLower(d.Outcome.String()), entry)
	c.DecisionSeq = c.LastSeq
}
