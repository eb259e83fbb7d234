package cases

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// An entryFilter returns an entry as the caller may see it, or nil. It must not modify its argument.
type entryFilter func(*pb.CaseEntry) *pb.CaseEntry

func get(v *entity.View, req *pb.GetCaseRequest) (*pb.GetCaseResponse, error) {
	resp, filter, err := viewCase(v, req.Review)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, 0)
	if err != nil {
		return nil, err
	}
	resp.Entries, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.CaseEntry) bool) {
		for key, entry := range trust.Entries.ScanAfter(v, nil, pb.CaseEntryKey{Seq: after}) {
			if shown := filter(entry); shown != nil && !yield(key.Seq, shown) {
				return
			}
		}
	}, limit, func(seq uint64) uint64 { return seq })
	return resp, nil
}

// viewCase returns the case as the caller may see it, and the filter for its entries.
func viewCase(v *entity.View, review bool) (*pb.GetCaseResponse, entryFilter, error) {
	if me := trust.Actor(v); !review && trust.IsParty(v, me) {
		return &pb.GetCaseResponse{Case: trust.PartyView(trust.Cases.Edit(v))}, forParty(me), nil
	}
	c, reviewer, err := trust.RequireReviewer(v)
	if err != nil {
		return nil, nil, err
	}
	resp := &pb.GetCaseResponse{Case: c, Outcomes: outcomes(v, c, reviewer)}
	switch {
	case reviewer == trust.TribeModerator && c.State == pb.Case_CLOSED: // They keep no access to removed content.
		return nil, nil, errCaseClosed
	case reviewer == trust.TribeModerator:
		c.Assignee = ""
		c.ClaimedUntil = 0
		c.Proposal = nil
		c.FirstReviewer = ""
		me, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: v.Caller().User})
		return resp, forTribeModerator(me.GetMinor()), err
	case c.Queue == pb.StaffMember_SUPPORT && !v.Caller().IsTenant():
		c.About = ""
		return resp, forSupport, nil
	default:
		return resp, func(e *pb.CaseEntry) *pb.CaseEntry { return e }, nil
	}
}

// forParty shows a party their own entries and the answers to them, without the reviewers' identities.
func forParty(id string) entryFilter {
	return func(e *pb.CaseEntry) *pb.CaseEntry {
		if e.Party != id {
			return nil
		}
		shown := &pb.CaseEntry{Type: e.Type, At: e.At, Text: e.Text, Reason: e.Reason, Evidence: e.Evidence, Attachments: e.Attachments}
		if e.Decision != nil {
			shown.Decision = &pb.CaseDecision{Outcome: e.Decision.Outcome}
		}
		return shown
	}
}

// forTribeModerator hides the reporters and the work of staff. Minors also get no text from parties, because
// any stranger can send a report. Attachments are hidden, because a screenshot can identify a reporter.
func forTribeModerator(minor bool) entryFilter {
	return func(e *pb.CaseEntry) *pb.CaseEntry {
		if e.StaffOnly && e.Type != pb.CaseEntry_REPORT {
			return nil
		}
		e = proto.CloneOf(e)
		e.Attachments = nil
		if e.StaffOnly || minor && e.Party != "" {
			e.Text = ""
		}
		if e.Type == pb.CaseEntry_REPORT {
			e.Author = ""
			e.Party = ""
			e.StaffOnly = false
			e.At = 0
		}
		return e
	}
}

// forSupport hides the requester's ID. Support staff may be volunteers, and see only what was written to them.
func forSupport(e *pb.CaseEntry) *pb.CaseEntry {
	e = proto.CloneOf(e)
	e.Party = ""
	if e.Type == pb.CaseEntry_MESSAGE {
		e.Author = ""
	}
	return e
}
