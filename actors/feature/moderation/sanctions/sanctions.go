// Package sanctions records and enforces the measures that moderators take against users, and handles appeals
// against them.
package sanctions

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the Sanctions service, and the outcomes SANCTION, UPHOLD and LIFT.
var Feature = entity.Feature{Name: "sanctions", Parts: []entity.Part{
	entity.Query(list),
	entity.Query(ofUser),
	entity.Query(find),
	entity.Command(impose),
	entity.Command(markLifted),
	entity.Command(expire),
	entity.After(onCaseUpdated),

	trust.DefineOutcome(pb.CaseDecision_SANCTION, trust.Outcome{
		Kinds: []pb.Case_Kind{pb.Case_REPORT}, Offered: canSanction, NeedsApproval: trust.IsAboutStaff, Validate: validateSanction, Apply: applySanction,
	}),
	entity.Query(history),
	entity.Command(lift),
	entity.Before(beforeFinishCase),

	entity.Command(appeal),
	entity.Query(appealedCase),
	entity.Query(appealReviewers),
	entity.Command(closeAppeal),
	trust.DefineOutcome(pb.CaseDecision_UPHOLD, trust.Outcome{Kinds: []pb.Case_Kind{pb.Case_APPEAL}, ForTribes: true, Apply: decideAppeal}),
	trust.DefineOutcome(pb.CaseDecision_LIFT, trust.Outcome{Kinds: []pb.Case_Kind{pb.Case_APPEAL}, ForTribes: true, Apply: decideAppeal}),

	entity.AfterCommands(limitHook),
	entity.Query(checkPrivate),
	entity.Query(checkContact),
	entity.Command(setDelisted),
	entity.Query(delistings),
}}

// The handlers in this file run on the sanctioned user.

func list(v *entity.View, req *pb.ListSanctionsRequest) (*pb.ListSanctionsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return ofUser(v, &pb.UserSanctionsRequest{Cursor: req.Cursor})
}

// ofUser uses an offset as its cursor, because the list is short and is sorted in memory.
func ofUser(v *entity.View, req *pb.UserSanctionsRequest) (*pb.ListSanctionsResponse, error) {
	offset, limit, err := entity.ParsePage(v, req.Cursor, 0)
	if err != nil {
		return nil, err
	}
	all := user.LatestFirst(trust.Sanctions.Scan(v, nil))
	slices.SortStableFunc(all, func(a, b *pb.Sanction) int { // Moves the active ones to the front.
		return cmp.Compare(min(a.State, pb.Sanction_ENDED), min(b.State, pb.Sanction_ENDED))
	})
	resp := &pb.ListSanctionsResponse{}
	resp.Sanctions, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.Sanction) bool) {
		for i := offset; i < uint64(len(all)); i++ {
			s := proto.CloneOf(all[i])
			s.Reviewer = 0
			s.Appealable = requireAppealable(v, s) == nil
			if !yield(i+1, s) {
				return
			}
		}
	}, limit, func(next uint64) uint64 { return next })
	return resp, nil
}

func find(v *entity.View, req *pb.FindSanctionRequest) (*pb.Sanction, error) {
	s, ok := trust.Sanctions.Get(v, pb.SanctionKey{Id: req.SanctionId})
	if !ok || user.RequireKnown(v, req.UserId) != nil {
		return nil, errSanctionNotFound
	}
	return s, nil
}

func impose(tx *entity.Tx, req *pb.ImposeSanctionRequest) (*pb.ImposeSanctionResponse, error) {
	s := proto.CloneOf(req.Sanction)
	if !user.Accounts.Has(tx) || isRecordedRemoval(tx, s) || s.Automated && user.ProcessingRestricted(tx) {
		return &pb.ImposeSanctionResponse{}, nil
	}
	if s.TribeId != 0 && !acceptsStatement(user.Status(tx, tx.Caller())) {
		s.Statement = ""
	}
	trust.AddSanction(tx, s)
	tx.RepeatAfterRestore(tx.Caller(), &pb.ImposeSanctionRequest{Sanction: proto.CloneOf(s)}) // With its ID, by which it is lifted.
	return &pb.ImposeSanctionResponse{}, nil
}

// isRecordedRemoval reports whether s is a removal that another sanction from the same decision includes.
// The user then needs only one appeal.
func isRecordedRemoval(v entity.Viewer, s *pb.Sanction) bool {
	return s.Kind == pb.Sanction_REMOVED && s.CaseId != 0 && trust.FindSanction(v, func(other *pb.Sanction) bool {
		return other.CaseId == s.CaseId && other.Reviewer == s.Reviewer && other.ContentRemoved
	}) != nil
}

// acceptsStatement reports whether a user with this status toward a tribe's moderator is shown that moderator's
// text. Anyone can found a tribe, so the text must respect blocks and the contact rules for minors.
func acceptsStatement(status *pb.PersonStatusResponse) bool {
	return !status.Blocks && (!status.Minor || status.Knows)
}

func markLifted(tx *entity.Tx, req *pb.MarkSanctionLiftedRequest) (*pb.LiftSanctionResponse, error) {
	trust.LiftSanctions(tx, func(s *pb.Sanction) bool {
		if req.ClosedCaseId != 0 {
			return s.Automated && s.CaseId == req.ClosedCaseId
		}
		return s.Id == req.SanctionId
	})
	return &pb.LiftSanctionResponse{}, nil
}

func expire(tx *entity.Tx, req *pb.ExpireSanctionRequest) (*pb.ExpireSanctionResponse, error) {
	trust.ExpireSanction(tx, req.SanctionId)
	return &pb.ExpireSanctionResponse{}, nil
}

// onCaseUpdated copies an appeal's state to its sanction, which can outlive the case.
func onCaseUpdated(tx *entity.Tx, e *pb.CaseUpdated) error {
	key := pb.SanctionKey{Id: e.Case.Id}
	if s := trust.Sanctions.Edit(tx, key); s.Id != 0 && s.AppealState != e.Case.State {
		s.AppealState = e.Case.State
		trust.Sanctions.Put(tx, key, s)
	}
	return nil
}
