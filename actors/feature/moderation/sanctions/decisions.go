package sanctions

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// The functions in this file run on the case that a moderator reviews.

// maxDurationHours rejects a mistyped duration. A longer sanction should last until it is lifted.
const maxDurationHours = 366 * 24

func canSanction(_ entity.Viewer, c *pb.Case) bool { return hasAccount(c) || canDelist(c) }

// hasAccount reports whether the case is about a user who still exists.
func hasAccount(c *pb.Case) bool {
	return c.About != "" && !c.AboutErased && !entity.IsAssistant(c.About)
}

func canDelist(c *pb.Case) bool {
	switch c.Subject.GetType() {
	case pb.CaseSubject_GROUP, pb.CaseSubject_CHANNEL, pb.CaseSubject_TRIBE:
		return true
	default:
		return c.Subject.GetType() == pb.CaseSubject_PAGE && hasAccount(c)
	}
}

func validateSanction(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	onAccount := d.Sanction == pb.Sanction_LIMITED || d.Sanction == pb.Sanction_SUSPENDED
	delists := d.Sanction == pb.Sanction_DELISTED
	switch remove := trust.OutcomeOf(tx, pb.CaseDecision_REMOVE); {
	case !(onAccount && hasAccount(c) || delists && canDelist(c)):
		return entity.ErrFieldInvalid.With("sanction", "must be LIMITED or SUSPENDED for an existing user, or DELISTED for a group, channel, tribe or page")
	case delists && d.DurationHours != 0:
		return entity.ErrFieldInvalid.With("duration_hours", "cannot be set with DELISTED")
	case d.DurationHours > maxDurationHours:
		return entity.ErrFieldInvalid.With("duration_hours", "must be at most "+strconv.Itoa(maxDurationHours))
	case pb.Case_Reason_name[int32(d.Rule)] == "":
		return entity.ErrFieldInvalid.With("rule", "must be a known value")
	case d.RemoveContent && !remove.Offered(tx, c):
		return entity.ErrFieldInvalid.With("remove_content", "can be set only if the case offers the outcome REMOVE")
	}
	return nil
}

func applySanction(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	s := &pb.Sanction{Kind: d.Sanction, Rule: d.Rule, Statement: d.Statement, ContentRemoved: d.RemoveContent}
	if d.DurationHours != 0 {
		s.Until = tx.Now().Add(time.Duration(d.DurationHours) * time.Hour).UnixMilli()
	}
	if s.Kind == pb.Sanction_DELISTED { // The case sends this, because the owner's account may be gone.
		tx.Tell(entity.Conversation(tx.Self().Tenant, c.Subject.ConversationId), &pb.SetDelistedRequest{CaseId: c.Id, Delisted: true})
	}
	trust.Impose(tx, c, s)
	if d.RemoveContent {
		return trust.OutcomeOf(tx, pb.CaseDecision_REMOVE).Apply(tx, c, d)
	}
	return nil
}

func history(v *entity.View, req *pb.SanctionHistoryRequest) (*pb.ListSanctionsResponse, error) {
	c, err := requireModerationCase(v)
	if err != nil {
		return nil, err
	}
	return historyOf(v, c, req.Cursor)
}

func historyOf(v entity.Viewer, c *pb.Case, cursor string) (page *pb.ListSanctionsResponse, err error) {
	if hasAccount(c) {
		page, err = entity.Ask[*pb.ListSanctionsResponse](v, &pb.UserSanctionsRequest{UserId: c.About, Cursor: cursor})
	}
	if err != nil || cursor != "" || !canDelist(c) {
		return cmp.Or(page, &pb.ListSanctionsResponse{}), err
	}
	orphaned := slices.DeleteFunc(orphanedDelistings(v, c), func(s *pb.Sanction) bool {
		return slices.ContainsFunc(page.GetSanctions(), func(own *pb.Sanction) bool { return own.CaseId == s.CaseId })
	})
	return &pb.ListSanctionsResponse{Sanctions: append(orphaned, page.GetSanctions()...), Cursor: page.GetCursor()}, nil
}

// orphanedDelistings returns the delistings of c's conversation whose own case no longer leads to an account, because the
// owner has been erased or the case has expired. Each is rebuilt from the conversation, and has the ID of its case.
func orphanedDelistings(v entity.Viewer, c *pb.Case) []*pb.Sanction {
	ids := entity.AskOptional[*pb.DelistingsResponse](v, &pb.DelistingsRequest{ConversationId: c.Subject.ConversationId}).GetCaseIds()
	all := entity.Each(v, ids, func(id uint64) *pb.Sanction {
		origin := &pb.AppealedCaseResponse{HasAccount: hasAccount(c), ClosedAt: c.ClosedAt}
		if id != c.Id {
			origin = entity.AskOptional[*pb.AppealedCaseResponse](v, &pb.AppealedCaseRequest{CaseId: id})
		}
		if origin == nil || origin.HasAccount {
			return nil
		}
		return &pb.Sanction{
			Id: id, CaseId: id, Kind: pb.Sanction_DELISTED, State: pb.Sanction_ACTIVE,
			Subject: c.Subject.Type, ConversationId: c.Subject.ConversationId,
			At: cmp.Or(origin.ClosedAt, v.Now().Add(-user.SecurityLogTTL.Of(v)).UnixMilli()),
		}
	})
	return slices.DeleteFunc(all, func(s *pb.Sanction) bool { return s == nil })
}

func lift(tx *entity.Tx, req *pb.LiftSanctionRequest) (*pb.LiftSanctionResponse, error) {
	c, err := requireModerationCase(tx)
	if err != nil {
		return nil, err
	}
	if err := trust.RequireText("text", req.Text); err != nil {
		return nil, err
	}
	switch s, err := findInHistory(tx, c, req.SanctionId); {
	case err != nil:
		return nil, err
	case s.State == pb.Sanction_LIFTED:
		return nil, errAlreadyLifted
	case s.Id == s.CaseId: // See orphanedDelistings.
		tx.Tell(entity.Conversation(tx.Self().Tenant, s.ConversationId), &pb.SetDelistedRequest{CaseId: s.CaseId})
	default:
		tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.MarkSanctionLiftedRequest{SanctionId: s.Id})
	}
	trust.Audit(tx, "sanction.lift", c)
	trust.AddEntry(tx, c, &pb.CaseEntry{Type: pb.CaseEntry_NOTE, Author: trust.Actor(tx), StaffOnly: true, Text: req.Text})
	trust.Save(tx, c)
	return &pb.LiftSanctionResponse{}, nil
}

func findInHistory(v entity.Viewer, c *pb.Case, id uint64) (*pb.Sanction, error) {
	if canDelist(c) {
		page, err := historyOf(v, c, "")
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(page.Sanctions, func(s *pb.Sanction) bool { return s.Id == id }); i >= 0 {
			return page.Sanctions[i], nil
		}
	}
	if !hasAccount(c) {
		return nil, errSanctionNotFound
	}
	return entity.Ask[*pb.Sanction](v, &pb.FindSanctionRequest{UserId: c.About, SanctionId: id})
}

// requireModerationCase returns a copy of the case if the caller reviews it as a staff moderator. Only a server
// key can be staff in a case without a queue.
func requireModerationCase(v entity.Viewer) (*pb.Case, error) {
	c, reviewer, err := trust.RequireReviewer(v)
	if err == nil && (reviewer != trust.Staff || c.Queue != 0 && c.Queue != pb.StaffMember_MODERATOR) {
		return nil, errModerationCaseRequired
	}
	return c, err
}

// beforeFinishCase lifts the automated sanctions of a report, because the decision of a person replaces them.
func beforeFinishCase(tx *entity.Tx, req *pb.FinishCaseRequest) error {
	if c, _ := trust.Cases.Get(tx); req.After == 0 && c.GetAutomated() && hasAccount(c) {
		tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.MarkSanctionLiftedRequest{ClosedCaseId: c.Id})
	}
	return nil
}
