// Package catchup summarizes unread messages without a language model. log_range.go reads the
// messages that the caller may see, and rank.go selects the highlights.
//
// Summaries are computed on each read, because a stored one would keep showing content after a revocation, a block
// or a change to a post's audience.
package catchup

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature registers the Catchup service.
var Feature = entity.Feature{Name: "catchup", Parts: []entity.Part{
	entity.Query(missed),
	entity.Query(overview),
}}

const (
	// Highlights per conversation. More than 20 would no longer be a summary.
	defaultHighlights = 7
	maxHighlights     = 20
	// An overview fills about two screens.
	overviewDialogs    = 8
	overviewHighlights = 3
)

func missed(v *entity.View, req *pb.MissedRequest) (*pb.MissedResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	from := req.From
	switch {
	case req.Since < 0 || req.Since != 0 && from != 0:
		return nil, entity.ErrFieldInvalid.With("since", "must not be negative or combined with from")
	case req.Since != 0:
		from = v.FirstSince(req.Since)
	case from != 0:
	case me.Role == pb.Role_ROLE_UNSPECIFIED: // A former member has no unread messages.
		return &pb.MissedResponse{ConversationId: v.Self().ID}, nil
	default:
		from = conversation.ReadPosition(v, me).Seq + 1
	}
	s := &logRange{v: v, me: me, scope: v.ReadScope(v.Caller()), from: from, bySeq: map[uint64]*message{}, blocked: map[string]bool{}}
	v.Unlimited(s.read) // Hitting a policy limit would leak information about hidden posts.
	return s.summarize(int(min(cmp.Or(req.Limit, defaultHighlights), maxHighlights))), nil
}

// unreadDialog is a dialog with its sort keys for the overview.
type unreadDialog struct {
	id   uint64
	rank int
	at   int64
}

func overview(v *entity.View, _ *pb.MissedOverviewRequest) (*pb.MissedOverviewResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	first, count, err := unreadDialogs(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.MissedOverviewResponse{Others: uint32(count - len(first))}
	resp.Dialogs = entity.Each(v, first, func(d unreadDialog) *pb.MissedResponse {
		// A rejection means that the user has left or the conversation is damaged. Skip it and show the rest.
		return entity.AskOptional[*pb.MissedResponse](v, &pb.MissedRequest{ConversationId: d.id, Limit: overviewHighlights})
	})
	resp.Dialogs = slices.DeleteFunc(resp.Dialogs, func(m *pb.MissedResponse) bool { return len(m.GetHighlights()) == 0 })
	return resp, nil
}

// unreadDialogs returns the dialogs of the overview, and the number of all dialogs that qualify for it.
func unreadDialogs(v *entity.View) (first []unreadDialog, count int, err error) {
	wanted := func(d *user.DialogRow) bool { return !d.Left && d.Side() == pb.Side_SIDE_UNSPECIFIED && !d.Hidden }
	list := user.ListDialogs(v, 0)
	summaries := user.Summaries(v, list, wanted)
	now := v.Now().UnixMilli()
	for i := range list.Rows {
		d := &list.Rows[i]
		seen := &summaries.Values[i]
		unread := unreadDialog{id: list.IDs[i], at: seen.At}
		switch {
		case !wanted(d):
			continue
		case !summaries.Available(i):
			return nil, 0, entity.ErrClusterUnreachable
		case seen.Mentions > 0:
			unread.rank = 2
		case seen.Unread == 0 || d.Archived || d.Muted(now):
			continue
		case d.Peer != user.NoPeer:
			unread.rank = 1
		}
		count++
		first = entity.KeepFirst(first, overviewDialogs, unread, overviewOrder)
	}
	return first, count, nil
}

func overviewOrder(a, b unreadDialog) int {
	return cmp.Or(b.rank-a.rank, cmp.Compare(b.at, a.at), cmp.Compare(a.id, b.id))
}
