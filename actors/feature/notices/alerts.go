package notices

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// What is new alerts at once. What only repeats an unread notice waits for its pace, and so does what was withdrawn and comes again.
//
// But others decide what a notice says, and could make it seem new again and again. So alerts are also counted in a row of their own,
// which only the user can empty: by looking, or by blocking. Beyond its limits a notice is silent.

var unseenAlerts = entity.OneRow[pb.UnseenAlerts]()

const (
	// alertInterval is the time after which an unread notice alerts again, and meetupAlertInterval that of a meetup, which may begin soon.
	alertInterval, meetupAlertInterval = time.Hour, 15 * time.Minute
	// alertWindow is how long an alert counts.
	alertWindow = 12 * time.Hour
	// These bound the alerts of one kind in a night: by one person in one place, in one place, and in all.
	maxAlertsPerSender, maxAlertsPerSource, maxAlerts = 3, 12, 50
)

// alertTime returns when a new cause may alert. old is the notice that it joins, or nil.
func alertTime(now time.Time, old *pb.PostNotice, why pb.PostNotice_Why) int64 {
	if !old.GetUnread() && !old.GetWithdrawn() || why != old.Why && outranks(why, old) {
		return now.UnixMilli()
	}
	wait := alertInterval
	if old.Date != 0 {
		wait = meetupAlertInterval
	}
	switch left := time.UnixMilli(old.AlertAt).Sub(now); {
	case left.Abs() > wait: // If it is that far ahead, the clock was wrong.
		return now.UnixMilli()
	case left > 0:
		return old.AlertAt
	}
	return old.AlertAt + wait.Milliseconds()
}

// outranks reports whether a reason says more than an unread notice with another one.
func outranks(why pb.PostNotice_Why, old *pb.PostNotice) bool {
	if old.Date != 0 {
		return why == pb.PostNotice_CANCELLED || why == pb.PostNotice_SEATED || why == pb.PostNotice_REMOVED_BY_ORGANISER
	}
	return why > old.Why && !old.Withdrawn
}

// spendAlert counts an alert for a cause of a notice, and reports whether there was room for it. anew says that the notice had been withdrawn.
func spendAlert(tx *entity.Tx, n *pb.PostNotice, cause *pb.PostNotice_Cause, anew bool) bool {
	ring, most := &pb.UnseenAlerts_Alert{At: n.At, ConversationId: n.ConversationId, Seq: n.Seq, Why: cause.Why, Mark: cause.Mark}, maxAlertsPerSource
	switch why := cause.Why; {
	case why == pb.PostNotice_REPLIED: // Both may be muted, so they do not count against mentions.
		ring.Why = pb.PostNotice_COMMENTED
	case (why == pb.PostNotice_ASKED_TO_JOIN || why == pb.PostNotice_REPORTED) && !anew, why == pb.PostNotice_REMOVAL_REQUESTED, // A second one says nothing new.
		!blockStops(why) && user.HasBlocked(tx, tx.Caller()):
		most = 1
	}
	rings := slices.DeleteFunc(unseenAlerts.Edit(tx).Alerts, func(r *pb.UnseenAlerts_Alert) bool { return tx.Now().Sub(time.UnixMilli(r.At)).Abs() >= alertWindow })
	byOne, here, all := 0, 0, 0
	for _, r := range rings {
		if r.Why != ring.Why {
			continue
		}
		if all++; r.ConversationId != ring.ConversationId {
			continue
		}
		if here++; r.Mark == ring.Mark {
			byOne++
		}
	}
	switch friend := isPersonal(cause.Why) && user.IsClose(tx, tx.Caller()); {
	case byOne >= maxAlertsPerSender && n.Date == 0: // A date may have to be moved more often.
		return false
	case friend && all < 2*maxAlerts: // Strangers cannot use up the alerts of friends.
	case here >= most || all >= maxAlerts:
		return false
	}
	unseenAlerts.Put(tx, &pb.UnseenAlerts{Alerts: append(rings, ring), EndsAt: tx.Now().Add(alertWindow).UnixMilli()})
	return true
}

// acknowledge returns a notice about a tribe that the user has read, or whose matter they have decided themselves. The next one alerts at once.
func acknowledge(tx *entity.Tx, n *pb.PostNotice) *pb.PostNotice {
	clearAlerts(tx, func(r *pb.UnseenAlerts_Alert) bool { return r.ConversationId == n.ConversationId && r.Why == n.Why })
	n = n.CloneVT()
	n.AlertAt = 0
	return n
}

func clearAlerts(tx *entity.Tx, which func(*pb.UnseenAlerts_Alert) bool) {
	row := unseenAlerts.Edit(tx)
	if !slices.ContainsFunc(row.Alerts, which) {
		return
	}
	if row.Alerts = slices.DeleteFunc(row.Alerts, which); len(row.Alerts) > 0 {
		unseenAlerts.Put(tx, row)
	} else {
		unseenAlerts.Delete(tx)
	}
}
