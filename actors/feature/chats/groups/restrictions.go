package groups

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A sanction is a restriction or a ban; one timer per user expires both. As in Telegram, a duration
// outside this range means permanent, so that a client with a wrong clock cannot create a sanction that
// expires immediately.
const (
	minSanction = 30 * time.Second
	maxSanction = 366 * 24 * time.Hour
)

// maxTenantSanction keeps the end of a sanction within the range of timers.
const maxTenantSanction = 100 * maxSanction

func restrict(tx *entity.Tx, req *pb.RestrictMemberRequest) (*pb.RestrictMemberResponse, error) {
	me, err := requireRight(tx, pb.Right_RESTRICT)
	if err != nil {
		return nil, err
	}
	them, _ := conversation.Member(tx, req.UserId) // Includes former members, so leaving cannot evade a restriction.
	denies, err := conversation.ValidRights(req.Denies)
	switch {
	case them == nil:
		return nil, errGroupMemberNotFound
	case !conversation.Outranks(tx, me, them):
		return nil, errOutranked(me, them)
	case err != nil:
		return nil, err
	}
	var now *pb.Restriction
	if denies != 0 {
		now = &pb.Restriction{Denies: denies.List(), Until: endOfSanction(tx, req.Until)}
	}
	old := conversation.RestrictionOf(tx, them)
	back := conversation.NewRights(old.GetDenies()...)
	if back == denies && old.GetUntil() == now.GetUntil() {
		return &pb.RestrictMemberResponse{}, nil
	}
	if sooner := now.GetUntil() != 0 && (old.GetUntil() == 0 || now.Until < old.Until); !sooner {
		back &^= denies
	}
	if err := conversation.RequireGrantable(tx, me, back); err != nil {
		return nil, err
	}
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_RESTRICTED, UserId: them.UserId, Denies: now.GetDenies(), Until: now.GetUntil()})
	conversation.EditMember(tx, them.UserId, func(m *pb.Member) { m.Restriction = now })
	conversation.NotifyRightsChanged(tx, them)
	scheduleSanctionEnd(tx, banKey(tx, them.UserId))
	reviewInviters(tx)
	return &pb.RestrictMemberResponse{}, nil
}

// endOfSanction returns until if it is within the allowed range, and 0 (permanent) otherwise. For the
// tenant, whose clock is trusted, the range is from now to maxTenantSanction. So it is for a repeated call, whose
// end may have passed.
func endOfSanction(tx *entity.Tx, until int64) int64 {
	if (tx.Caller().IsTenant() || tx.Caller().Repeated) && until > 0 && until <= tx.Now().Add(maxTenantSanction).UnixMilli() {
		return max(until, tx.Now().UnixMilli())
	}
	if until < tx.Now().Add(minSanction).UnixMilli() || until > tx.Now().Add(maxSanction).UnixMilli() {
		return 0
	}
	return until
}

// scheduleSanctionEnd sets a user's timer to their earliest sanction expiry, or cancels it if there is
// none.
func scheduleSanctionEnd(tx *entity.Tx, key pb.BanKey) {
	ban, _ := conversation.Bans.Get(tx, key)
	m, _ := conversation.Members.Get(tx, pb.MemberKey(key))
	first := ban.GetUntil()
	if other := m.GetRestriction().GetUntil(); first == 0 || other != 0 && other < first {
		first = other
	}
	if first == 0 {
		tx.CancelTimer(key.AppendTo(nil), &pb.SanctionEndsRequest{})
	} else {
		tx.TellAtAnonymous(key.AppendTo(nil), time.UnixMilli(first), &pb.SanctionEndsRequest{User: key.User})
	}
}

// sanctionEnds lifts a user's expired sanctions. It rechecks the expiry times, because timers can fire
// early.
func sanctionEnds(tx *entity.Tx, req *pb.SanctionEndsRequest) (*pb.SanctionEndsResponse, error) {
	key := pb.BanKey{User: req.User}
	if ban, _ := conversation.Bans.Get(tx, key); ended(tx, ban.GetUntil()) {
		conversation.Bans.Delete(tx, key)
	}
	if conversation.Of(tx).GetDissolvedAt() != 0 {
		return &pb.SanctionEndsResponse{}, nil
	}
	if m, _ := conversation.Members.Get(tx, pb.MemberKey(key)); ended(tx, m.GetRestriction().GetUntil()) {
		conversation.EditMember(tx, m.UserId, func(m *pb.Member) { m.Restriction = nil })
		conversation.NotifyRightsChanged(tx, m)
	}
	scheduleSanctionEnd(tx, key)
	return &pb.SanctionEndsResponse{}, nil
}

// ended reports whether the deadline until, in Unix milliseconds, has passed. Zero means no deadline.
func ended(v entity.Viewer, until int64) bool { return until != 0 && until <= v.Now().UnixMilli() }

// onMessageSent enforces content rights. It is a hook so that it covers messages from every feature.
func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
	if err := conversation.RequireContent(tx, message.Content); err != nil || conversation.IsQuiet(message) || message.Content.GetCall() != nil {
		return err
	}
	return conversation.EnforceSlowMode(tx)
}

func onMessageEdited(tx *entity.Tx, change *pb.MessageEdited) error {
	return conversation.RequireContent(tx, tx.Event(change.Seq).Body.(*pb.MessageSent).Content)
}
