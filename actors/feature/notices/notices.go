// Package notices keeps the notices of a person, and decides when one of them rings. Other features send them with
// conversation.Notify, and push brings them to devices.
//
// What is new rings at once. What only repeats an unread notice waits for its pace, and so does what was withdrawn and comes
// again. So nobody can ring a phone at will, and yet the last word always arrives. causes.go has what a notice stands for.
package notices

import (
	"cmp"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Feature is the notices feature.
var Feature = entity.Feature{Name: "notices", Parts: []entity.Part{
	entity.Command(notify),
	entity.Query(list),
	entity.Command(markSeen),
	entity.After(blocked),
}}

var _ = entity.NewSpan("activity_life", 30*24*time.Hour, entity.Setting[time.Duration]{Least: time.Hour, Most: 365 * 24 * time.Hour,
	About: "is how long people find a notice that somebody has answered or mentioned them at a post. 30 d."})

const (
	// maxNotices bounds those of one person, and maxOfOnePlace those that anybody can cause in one tribe or page, so that a
	// flood there leaves the others. The oldest one makes room.
	maxNotices, maxOfOnePlace = 100, 30
	// pace is the time after which an unread notice rings again, and datePace that of a gathering, which may begin soon.
	pace, datePace = time.Hour, 15 * time.Minute
	// dutyPace is that of what waits to be decided. Anybody can cause it without a name, so each kind rings once in a night for one place.
	dutyPace = 12 * time.Hour
	// maxRings is for how many posts of one place one person rings within the pace, if the user looks at none of them. Mentions have as many of their own.
	maxRings = 3
)

func notify(tx *entity.Tx, req *pb.NotifyOfPostRequest) (*pb.NotifyOfPostResponse, error) {
	row := &pb.PostNotice{ConversationId: req.ConversationId, Seq: req.Seq, Date: req.Date, Why: req.Why}
	key := user.NoticeKey(row)
	old, _ := user.PostNotices.Get(tx, key)
	by := cmp.Or(req.By, tx.Caller().User)
	switch account, _ := user.Accounts.Get(tx); {
	case account.GetUserId() != req.UserId:
	case req.Withdrawn:
		withdraw(tx, old, func(c *pb.PostNotice_Cause) bool {
			return c.Comment == req.Comment && (req.Seq == 0 || c.Why <= pb.PostNotice_MENTIONED)
		})
	case blockStops(req.Why) && user.HasBlocked(tx, tx.Person(by)):
	default:
		renew(tx, row, old, newCause(tx, req, by))
		if user.PostNotices.Put(tx, key, row); old == nil {
			makeRoom(tx, row.ConversationId)
		}
		emit(tx, shown(row))
	}
	return &pb.NotifyOfPostResponse{}, nil
}

// isPersonal reports whether a notice is a word from somebody. What happens to a gathering or a tribe is none, and a plea names nobody.
func isPersonal(n *pb.PostNotice) bool { return n.Why <= pb.PostNotice_MENTIONED }

// isDuty reports whether a notice says that something waits for the user to decide it.
func isDuty(n *pb.PostNotice) bool {
	return n.Why == pb.PostNotice_ASKED_TO_JOIN || n.Why == pb.PostNotice_REPORTED || n.Why == pb.PostNotice_PLEADED
}

// renew completes a new notice, which takes the place of an old one. That may be nil.
func renew(tx *entity.Tx, row, old *pb.PostNotice, cause *pb.PostNotice_Cause) {
	why, pending := row.Why, old.GetUnread() || old.GetWithdrawn()
	row.At, row.Unread, row.RingsAt, row.Mark = tx.Now().UnixMilli(), true, old.GetRingsAt(), cause.Mark
	if old.GetUnread() && row.Date == 0 { // Of a date only the latest is true.
		row.Causes = slices.Clone(old.Causes)
	}
	if old != nil && old.Mark == row.Mark && rangWithin(tx, old, dutyPace) {
		row.InVain = old.InVain
	}
	add(row, cause)
	switch {
	case isPersonal(row) && ringing(tx, row, why) >= maxRings:
	case (isDuty(row) || !blockStops(why) && user.HasBlocked(tx, tx.Caller())) && hasRung(tx, row):
	case !pending || why != old.Why && outranks(why, old):
		row.RingsAt = row.At
	case row.Date != 0:
		row.RingsAt = nextRing(tx.Now(), old.RingsAt, datePace)
	default:
		row.RingsAt = nextRing(tx.Now(), old.RingsAt, pace)
	}
}

// outranks reports whether a reason says more than an unread notice with another one. Each can do so only once.
func outranks(why pb.PostNotice_Why, old *pb.PostNotice) bool {
	if old.Date != 0 {
		return why == pb.PostNotice_CALLED_OFF || why == pb.PostNotice_SEATED || why == pb.PostNotice_TURNED_AWAY
	}
	return why > old.Why && !old.Withdrawn
}

// nextRing returns the first time at which something may ring that has rung, or will ring, at another.
func nextRing(now time.Time, ringsAt int64, pace time.Duration) int64 {
	switch left := time.UnixMilli(ringsAt).Sub(now); {
	case left.Abs() > pace: // If it is that far ahead, the clock was wrong.
		return now.UnixMilli()
	case left > 0:
		return ringsAt
	}
	return ringsAt + pace.Milliseconds()
}

// rangWithin reports whether a notice has rung lately, or is about to.
func rangWithin(tx *entity.Tx, n *pb.PostNotice, pace time.Duration) bool {
	return tx.Now().Sub(time.UnixMilli(n.RingsAt)).Abs() < pace
}

// hasRung reports whether an unread notice of the same kind and place has rung within dutyPace.
func hasRung(tx *entity.Tx, like *pb.PostNotice) bool {
	for _, row := range user.PostNotices.Scan(tx, pb.PostNoticeByConversation(like.ConversationId)) {
		if row.Why == like.Why && row.Unread && rangWithin(tx, row, dutyPace) {
			return true
		}
	}
	return false
}

// ringing counts how often the same person has lately rung in a place without the user having looked: for other posts that are unread,
// and for what was withdrawn. That counts for a night, because the user cannot find out whom to block. Comments may have been muted,
// so they do not count against a mention.
func ringing(tx *entity.Tx, beside *pb.PostNotice, why pb.PostNotice_Why) (n int) {
	for _, row := range user.PostNotices.Scan(tx, pb.PostNoticeByConversation(beside.ConversationId)) {
		if !isPersonal(row) || row.Mark != beside.Mark || why == pb.PostNotice_MENTIONED && row.Why != why {
			continue
		}
		if rangWithin(tx, row, dutyPace) {
			n += int(row.InVain)
		}
		if row.Unread && row.Seq != beside.Seq && rangWithin(tx, row, pace) {
			n++
		}
	}
	return n
}

// stillCounts reports whether a notice keeps others from ringing.
func stillCounts(tx *entity.Tx, n *pb.PostNotice) bool {
	return rangWithin(tx, n, pace) || (isDuty(n) || n.InVain > 0) && rangWithin(tx, n, dutyPace)
}

// makeRoom keeps the notices that still count for as long as it can, or a flood would make them forgotten.
func makeRoom(tx *entity.Tx, place uint64) {
	trim := func(prefix pb.Prefix[pb.PostNoticeKey], most int, mayGo func(*pb.PostNotice) bool) {
		rows := func(yield func(pb.PostNoticeKey, *pb.PostNotice) bool) {
			for key, row := range user.PostNotices.Scan(tx, prefix) {
				if mayGo(row) && !yield(key, row) {
					return
				}
			}
		}
		for _, oldest := range user.Beyond(rows, most) {
			user.PostNotices.Delete(tx, oldest)
		}
	}
	trim(pb.PostNoticeByConversation(place), maxOfOnePlace, func(n *pb.PostNotice) bool {
		return (isPersonal(n) || n.Why == pb.PostNotice_PLEADED) && !stillCounts(tx, n)
	})
	counting := 0
	for _, row := range user.PostNotices.Scan(tx, nil) {
		if stillCounts(tx, row) {
			counting++
		}
	}
	trim(nil, max(maxNotices/2, maxNotices-counting), func(n *pb.PostNotice) bool { return !stillCounts(tx, n) })
	trim(nil, maxNotices, func(*pb.PostNotice) bool { return true })
}

func emit(tx *entity.Tx, changed *pb.PostNotice) {
	event := &pb.ActivityChanged{Notice: changed}
	for _, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread {
			event.Unread++
		}
	}
	tx.EmitUnsigned(event)
}

// shown returns a notice as clients get it.
func shown(row *pb.PostNotice) *pb.PostNotice {
	row = row.CloneVT()
	row.Causes, row.RingsAt, row.Mark, row.InVain = nil, 0, 0, 0
	return row
}

func list(v *entity.View, _ *pb.ActivityRequest) (*pb.ActivityResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ActivityResponse{}
	for _, row := range user.LatestFirst(user.PostNotices.Scan(v, nil)) {
		if !row.Withdrawn {
			resp.Notices = append(resp.Notices, shown(row))
		}
	}
	return resp, nil
}

func markSeen(tx *entity.Tx, req *pb.MarkActivitySeenRequest) (*pb.MarkActivitySeenResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	marked := false
	for key, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread && (req.ConversationId == 0 || row.ConversationId == req.ConversationId && row.Seq == req.Seq) {
			row = row.CloneVT()
			row.Unread, marked = false, true
			user.PostNotices.Put(tx, key, row)
		}
	}
	if marked {
		emit(tx, nil)
	}
	return &pb.MarkActivitySeenResponse{}, nil
}
