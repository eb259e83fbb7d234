package notices

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A new notice alerts immediately. Repeated activity on an unread or withdrawn notice is throttled.
//
// An attacker could bypass that throttle by making notices look new, so alerts are also counted in a
// separate row. Only the user can reset the count, by reading the notices or blocking the sender. Over the
// limit, notices are stored without an alert.

var unseenAlerts = entity.OneRow[pb.UnseenAlerts]()

const (
	// The minimum time between alerts for one unread notice. It is shorter for meetups, which may start
	// soon.
	alertInterval, meetupAlertInterval = time.Hour, 15 * time.Minute
	// alertWindow is how long an alert counts toward the limits.
	alertWindow = 12 * time.Hour
	// Limits on the alerts of one kind within alertWindow: per sender in one tribe or page, per tribe or
	// page, and in total.
	maxAlertsPerSender, maxAlertsPerSource, maxAlerts = 3, 12, 50
)

// alertTime returns the earliest time, in Unix milliseconds, at which a new cause may alert. old is the
// existing notice, or nil.
func alertTime(now time.Time, old *pb.PostNotice, why pb.PostNotice_Why) int64 {
	if !old.GetUnread() && !old.GetWithdrawn() || why != old.Why && outranks(why, old) {
		return now.UnixMilli()
	}
	wait := alertInterval
	if old.Date != 0 {
		wait = meetupAlertInterval
	}
	switch left := time.UnixMilli(old.AlertAt).Sub(now); {
	case left.Abs() > wait: // Long past, or so far ahead that the clock must have been wrong.
		return now.UnixMilli()
	case left > 0:
		return old.AlertAt
	}
	return old.AlertAt + wait.Milliseconds()
}

// outranks reports whether why is important enough to alert immediately, although the notice old already
// exists.
func outranks(why pb.PostNotice_Why, old *pb.PostNotice) bool {
	if old.Date != 0 {
		return why == pb.PostNotice_CANCELLED || why == pb.PostNotice_SEATED || why == pb.PostNotice_REMOVED_BY_ORGANISER
	}
	return why > old.Why && !old.Withdrawn
}

// spendAlert reports whether the rate limits allow an alert for cause, and records it if so. anew is true
// if the notice was previously withdrawn.
func spendAlert(tx *entity.Tx, n *pb.PostNotice, cause *pb.PostNotice_Cause, anew bool) bool {
	ring := &pb.UnseenAlerts_Alert{At: n.At, ConversationId: n.ConversationId, Seq: n.Seq, Why: cause.Why, Mark: cause.Mark}
	most := maxAlertsPerSource
	switch why := cause.Why; {
	case why == pb.PostNotice_REPLIED: // Comments and replies can be muted, so they share a limit separate from mentions.
		ring.Why = pb.PostNotice_COMMENTED
	case (why == pb.PostNotice_ASKED_TO_JOIN || why == pb.PostNotice_REPORTED) && !anew, why == pb.PostNotice_REMOVAL_REQUESTED, // One alert is enough.
		!blockStops(why) && user.HasBlocked(tx, tx.Caller()):
		most = 1
	}
	rings := slices.DeleteFunc(unseenAlerts.Edit(tx).Alerts, func(r *pb.UnseenAlerts_Alert) bool {
		return tx.Now().Sub(time.UnixMilli(r.At)).Abs() >= alertWindow
	})
	byOne := 0
	here := 0
	all := 0
	for _, r := range rings {
		if r.Why != ring.Why {
			continue
		}
		all++
		if r.ConversationId != ring.ConversationId {
			continue
		}
		here++
		if r.Mark == ring.Mark {
			byOne++
		}
	}
	switch friend := isPersonal(cause.Why) && user.IsClose(tx, tx.Caller()); {
	case byOne >= maxAlertsPerSender && n.Date == 0: // Meetups are exempt, because a date can change several times.
		return false
	case friend && all < 2*maxAlerts: // Friends have a higher limit that strangers cannot exhaust.
	case here >= most || all >= maxAlerts:
		return false
	}
	unseenAlerts.Put(tx, &pb.UnseenAlerts{Alerts: append(rings, ring), EndsAt: tx.Now().Add(alertWindow).UnixMilli()})
	return true
}

// acknowledge resets the rate limit for a tribe notice that the user has read or resolved, so that the
// next one alerts immediately. It returns an updated copy of n.
func acknowledge(tx *entity.Tx, n *pb.PostNotice) *pb.PostNotice {
	clearAlerts(tx, func(r *pb.UnseenAlerts_Alert) bool { return r.ConversationId == n.ConversationId && r.Why == n.Why })
	n = proto.CloneOf(n)
	n.AlertAt = 0
	return n
}

func clearAlerts(tx *entity.Tx, which func(*pb.UnseenAlerts_Alert) bool) {
	row := unseenAlerts.Edit(tx)
	if !slices.ContainsFunc(row.Alerts, which) {
		return
	}
	row.Alerts = slices.DeleteFunc(row.Alerts, which)
	if len(row.Alerts) > 0 {
		unseenAlerts.Put(tx, row)
	} else {
		unseenAlerts.Delete(tx)
	}
}
