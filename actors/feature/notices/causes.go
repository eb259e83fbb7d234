package notices

import (
	"encoding/binary"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// maxCauses bounds the causes that a notice remembers: it is withdrawn when these are gone.
const maxCauses = 8

// blockStops reports whether a block stops a kind of notice. Not so reports and removal requests: their silence would tell who has made them.
// And not so what guests must know, or they would come in vain.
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

// userHash returns what stands for somebody in the user's notices; it is never 0. It has only 16 bits, and others for each user,
// because it outlasts the erasure of that person. If two have the same, a block of one withdraws the notices of both.
func userHash(tx *entity.Tx, person string) uint32 {
	account, _ := user.Accounts.Get(tx)
	return 1 + uint32(binary.BigEndian.Uint16(tx.KeyedHash("cause of a notice", account.GetUserId(), person)))
}

// add gives a notice one more cause. Without room it takes the place of the oldest one of the same person, so that their flood
// leaves those of others.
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

// onPersonBlocked withdraws what somebody has caused, and nothing else.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	mark := userHash(tx, who.UserId)
	clearAlerts(tx, func(r *pb.UnseenAlerts_Alert) bool { return r.Mark == mark })
	for _, row := range user.PostNotices.Scan(tx, nil) {
		withdraw(tx, row, func(c *pb.PostNotice_Cause) bool { return c.Mark == mark })
	}
	return nil
}

// withdraw takes some causes from a notice, which may be nil. With the last one the notice is withdrawn.
func withdraw(tx *entity.Tx, old *pb.PostNotice, gone func(*pb.PostNotice_Cause) bool) {
	if !slices.ContainsFunc(old.GetCauses(), gone) {
		return
	}
	row := old.CloneVT()
	if row.Causes = slices.DeleteFunc(row.Causes, gone); len(row.Causes) > 0 {
		applyTopCause(row)
	} else {
		row.Withdrawn, row.Unread, row.Comment = true, false, 0
	}
	user.PostNotices.Put(tx, user.NoticeKey(row), row)
	emit(tx, forClient(row))
}

// applyTopCause lets a notice say its weightiest cause: a mention says more than a comment.
func applyTopCause(row *pb.PostNotice) {
	row.Why = pb.PostNotice_WHY_UNSPECIFIED
	for _, c := range row.Causes {
		if c.Why > row.Why {
			row.Why, row.Comment = c.Why, c.Comment
		}
	}
}
