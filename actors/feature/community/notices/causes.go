package notices

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxCauses limits the causes stored per notice. The notice is withdrawn once all stored causes are
// withdrawn.
const maxCauses = 8

// blockStops reports whether blocking the sender suppresses this kind of notice. Reports and removal
// requests are never suppressed, because a missing notice would reveal their anonymous sender. Neither are
// essential meetup updates, such as cancellations.
func blockStops(why pb.PostNotice_Why) bool {
	return isPersonal(why) || why == pb.PostNotice_RESCHEDULED || why == pb.PostNotice_ASKED_TO_JOIN || why == pb.PostNotice_DISSOLVED
}

func newCause(tx *entity.Tx, req *pb.NotifyOfPostRequest, by string) *pb.PostNotice_Cause {
	cause := &pb.PostNotice_Cause{Why: req.Why, Comment: req.Comment, At: tx.Now().UnixMilli()}
	if blockStops(req.Why) {
		cause.Mark = userHash(tx, by)
	}
	return cause
}

// userHash returns a nonzero hash that represents person in this user's notices. It has only 16 bits and
// differs per recipient, because it is kept after person's account is erased. On a collision, blocking
// either user withdraws the notices of both.
func userHash(tx *entity.Tx, person string) uint32 {
	account, _ := user.Accounts.Get(tx)
	return 1 + uint32(binary.BigEndian.Uint16(tx.KeyedHash("cause of a notice", account.GetUserId(), person)))
}

// add appends a cause to a notice. If the notice is full, it evicts the same sender's oldest cause if
// possible, so that one sender cannot push out everyone else's.
func add(row *pb.PostNotice, cause *pb.PostNotice_Cause) {
	row.Causes = slices.DeleteFunc(row.Causes, func(c *pb.PostNotice_Cause) bool {
		return c.Why == cause.Why && c.Comment == cause.Comment && c.Mark == cause.Mark
	})
	if len(row.Causes) >= maxCauses {
		oldest := max(0, slices.IndexFunc(row.Causes, func(c *pb.PostNotice_Cause) bool { return c.Mark == cause.Mark }))
		row.Causes = slices.Delete(row.Causes, oldest, oldest+1)
	}
	row.Causes = append(row.Causes, cause)
	applyTopCause(row)
}

// onPersonBlocked removes the blocked user's causes and alerts from the user's notices.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	removeNoticesAbout(tx, tx.Person(who.UserId))
	mark := userHash(tx, who.UserId)
	clearAlerts(tx, func(r *pb.UnseenAlerts_Alert) bool { return r.Mark == mark })
	for _, row := range user.PostNotices.Scan(tx, nil) {
		withdraw(tx, row, func(c *pb.PostNotice_Cause) bool { return c.Mark == mark })
	}
	return nil
}

// withdraw removes the causes that match gone from old, which may be nil. If no causes remain, the notice
// is marked as withdrawn.
func withdraw(tx *entity.Tx, old *pb.PostNotice, gone func(*pb.PostNotice_Cause) bool) {
	if !slices.ContainsFunc(old.GetCauses(), gone) {
		return
	}
	row := proto.CloneOf(old)
	row.Causes = slices.DeleteFunc(row.Causes, gone)
	if len(row.Causes) > 0 {
		applyTopCause(row)
	} else {
		row.Withdrawn = true
		row.Unread = false
		row.Comment = 0
	}
	user.PostNotices.Put(tx, user.NoticeKey(row), row)
	emit(tx, forClient(row))
}

// applyTopCause sets a notice's Why and Comment from its most important cause. For example, a mention
// takes priority over a comment.
func applyTopCause(row *pb.PostNotice) {
	row.Why = pb.PostNotice_WHY_UNSPECIFIED
	for _, c := range row.Causes {
		if c.Why > row.Why {
			row.Why = c.Why
			row.Comment = c.Comment
		}
	}
}
