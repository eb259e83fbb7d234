// Package notices stores a user's activity notifications and decides when they alert. Other
// features create them with conversation.Notify, and the push feature delivers them. One feature stores all notices,
// so that each cause is retracted in the same way, and no feature can trigger unlimited alerts. A withdrawn notice
// stays as a tombstone, so that deleting and reposting does not alert again.
//
// causes.go tracks the events that a notice aggregates, and alerts.go rate-limits alerts. people.go
// serves the separate list of notices about people, which user.AddPersonNotice creates.
package notices

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature is the notices feature.
var Feature = entity.Feature{Name: "notices", Parts: []entity.Part{
	entity.Command(notify),
	entity.Query(list),
	entity.Command(markSeen),
	entity.Query(listPeople),
	entity.Command(markPeopleSeen),
	entity.Command(notifyOfFollower),
	entity.After(onPersonBlocked),
	entity.After(onDialogLeft),
	entity.After(onMessagesHidden),
}}

var _ = policy.NewDuration("activity_ttl", 30*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 365 * 24 * time.Hour,
	About: "is how long a notice, such as a reply or mention, stays in a user's activity list."})

const (
	// maxNotices limits a user's notices. maxPerSource limits the comment, mention and removal notices
	// from one tribe or page, so that a flood there cannot evict all other notices. The oldest are evicted
	// first.
	maxNotices, maxPerSource = 100, 30
)

func notify(tx *entity.Tx, req *pb.NotifyOfPostRequest) (*pb.NotifyOfPostResponse, error) {
	row := &pb.PostNotice{
		ConversationId: req.ConversationId,
		Seq:            req.Seq,
		Date:           req.Date,
		Why:            req.Why,
		InChat:         req.InChat,
		StartsAt:       req.StartsAt,
	}
	key := user.NoticeKey(row)
	old, _ := user.PostNotices.Get(tx, key)
	if row.StartsAt != 0 && old.GetStartsAt() != 0 { // One notice covers all dates of a deleted meetup, and names the first.
		row.StartsAt = min(row.StartsAt, old.StartsAt)
	}
	by := cmp.Or(req.By, tx.Caller().User)
	switch account, _ := user.Accounts.Get(tx); {
	case account.GetUserId() != req.UserId:
	case req.Withdrawn:
		if old != nil && req.Seq == 0 && (tx.Caller().Ref() == tx.Self() || !old.Unread && !old.Withdrawn) {
			old = acknowledge(tx, old)
		}
		withdraw(tx, old, func(c *pb.PostNotice_Cause) bool { // Withdrawing a post also withdraws its comments.
			return (req.Comment == 0 || c.Comment == req.Comment) && (req.Seq == 0 || isPersonal(c.Why))
		})
	case blockStops(req.Why) && user.HasBlocked(tx, tx.Person(by)):
	case req.InChat && hasLeft(tx, req.ConversationId):
	default:
		renew(tx, row, old, newCause(tx, req, by))
		user.PostNotices.Put(tx, key, row)
		if old == nil || old.Withdrawn {
			evictOldest(tx, row.ConversationId)
		}
		emit(tx, forClient(row))
	}
	return &pb.NotifyOfPostResponse{}, nil
}

// isPersonal reports whether why is a comment, reply or mention.
func isPersonal(why pb.PostNotice_Why) bool { return why <= pb.PostNotice_MENTIONED }

// renew fills in row, which replaces the notice old (possibly nil), and schedules its alert.
func renew(tx *entity.Tx, row, old *pb.PostNotice, cause *pb.PostNotice_Cause) {
	row.At = tx.Now().UnixMilli()
	row.Unread = true
	row.AlertAt = old.GetAlertAt()
	if old.GetUnread() && row.Date == 0 { // For a meetup date, the latest cause supersedes earlier ones.
		row.Causes = slices.Clone(old.Causes)
	}
	add(row, cause)
	at := alertTime(tx.Now(), old, cause.Why)
	if planned := at == row.AlertAt && at > row.At; !planned && spendAlert(tx, row, cause, old.GetWithdrawn()) {
		row.AlertAt = at
	}
}

// evictOldest deletes the oldest notices over the limits. Withdrawn notices have a separate limit, so that
// they cannot evict visible notices.
func evictOldest(tx *entity.Tx, place uint64) {
	trim := func(prefix pb.Prefix[pb.PostNoticeKey], most int, counts func(*pb.PostNotice) bool) {
		rows := func(yield func(pb.PostNoticeKey, *pb.PostNotice) bool) {
			for key, row := range user.PostNotices.Scan(tx, prefix) {
				if counts(row) && !yield(key, row) {
					return
				}
			}
		}
		for _, oldest := range user.KeysBeyondLatest(rows, most) {
			user.PostNotices.Delete(tx, oldest)
		}
	}
	trim(nil, maxPerSource, (*pb.PostNotice).GetWithdrawn)
	trim(pb.PostNoticeByConversation(place), maxPerSource, func(n *pb.PostNotice) bool {
		return !n.Withdrawn && (isPersonal(n.Why) || n.Why == pb.PostNotice_REMOVAL_REQUESTED)
	})
	trim(nil, maxNotices, func(n *pb.PostNotice) bool { return !n.Withdrawn })
}

func emit(tx *entity.Tx, changed *pb.PostNotice) {
	event := &pb.ActivityChanged{Notice: changed}
	for _, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread && !row.InChat {
			event.Unread++
		}
	}
	tx.EmitAnonymous(event)
}

// forClient returns a copy of a notice without its internal fields.
func forClient(row *pb.PostNotice) *pb.PostNotice {
	row = proto.CloneOf(row)
	row.Causes = nil
	row.AlertAt = 0
	return row
}

func list(v *entity.View, _ *pb.ActivityRequest) (*pb.ActivityResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ActivityResponse{}
	for _, row := range user.LatestFirst(user.PostNotices.Scan(v, nil)) {
		if !row.Withdrawn {
			resp.Notices = append(resp.Notices, forClient(row))
		}
	}
	return resp, nil
}

func markSeen(tx *entity.Tx, req *pb.MarkActivitySeenRequest) (*pb.MarkActivitySeenResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	meant := func(place, seq uint64) bool {
		return req.ConversationId == 0 || place == req.ConversationId && seq == req.Seq
	}
	clearAlerts(tx, func(r *pb.UnseenAlerts_Alert) bool { return meant(r.ConversationId, r.Seq) })
	marked := false
	for key, row := range user.PostNotices.Scan(tx, nil) {
		if row.Unread && meant(row.ConversationId, row.Seq) {
			row = proto.CloneOf(row)
			row.Unread, marked = false, true
			user.PostNotices.Put(tx, key, row)
		}
	}
	if marked {
		emit(tx, nil)
	}
	return &pb.MarkActivitySeenResponse{}, nil
}
