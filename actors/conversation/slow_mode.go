package conversation

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxSlowModeSeconds is the longest slow mode interval. It matches Telegram.
const maxSlowModeSeconds = 3600

// SlowModeInterval returns the minimum time between m's messages. It returns 0 if slow mode is off, or if m
// is a moderator, an assistant or not a current member. A thread has its group's interval. m may be nil.
func SlowModeInterval(v entity.Viewer, m *pb.Member) time.Duration {
	if IsChatThread(v) && m.GetUserId() != "" {
		return time.Duration(ParentPostAccess(v, m.UserId).GetSlowModeSeconds()) * time.Second
	}
	seconds := Of(v).GetSlowModeSeconds()
	if seconds == 0 || !isCurrent(m) || entity.IsAutomated(m.UserId) || LocalRights(v, m)&ModeratorRights != 0 {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// SlowModeWait returns how long m must wait before sending the next message. m may be nil.
func SlowModeWait(v entity.Viewer, m *pb.Member) time.Duration {
	return remaining(v, m.GetLastSentAt(), SlowModeInterval(v, m))
}

// EnforceSlowMode records that the caller sent a message, or returns an error if it is too early. Without
// slow mode, it uses only the conversation row, which is already loaded.
func EnforceSlowMode(tx *entity.Tx) error {
	if info := Of(tx); info.GetSlowModeSeconds() == 0 && info.GetParentType() == 0 {
		return nil
	}
	me := lookupMember(tx, tx.Caller())
	if SlowModeInterval(tx, me) == 0 {
		return nil
	}
	if wait := SlowModeWait(tx, me); wait > 0 {
		return errSlowModeWait.With(waitLabel(wait))
	}
	if IsChatThread(tx) { // A group and all its threads share one interval.
		reservation := &pb.ReserveSlowModeRequest{ConversationId: Of(tx).ParentId, UserId: me.UserId, ThreadId: tx.Self().ID}
		if err := tx.Reserve(reservation); err != nil {
			return err
		}
	}
	recordSlowModeSend(tx, me, 0)
	return nil
}

// ReserveSlowMode is EnforceSlowMode for a reply in a thread, and runs on the group. It is idempotent, because the
// thread itself limits the member's further replies. With an interval per thread, a spammer could answer every
// message at once. A reply that fails afterward has still used the interval for other threads.
func ReserveSlowMode(tx *entity.Tx, userID string, thread uint64) error {
	m, _ := Member(tx, userID)
	if SlowModeInterval(tx, m) == 0 {
		return nil
	}
	if wait := SlowModeWait(tx, m); wait > 0 && m.LastSentIn != thread {
		return errSlowModeWait.With(waitLabel(wait))
	}
	recordSlowModeSend(tx, m, thread)
	return nil
}

// recordSlowModeSend starts m's interval. The row outlives the membership, so rejoining does not reset the wait.
func recordSlowModeSend(tx *entity.Tx, m *pb.Member, thread uint64) {
	m = m.CloneVT()
	m.LastSentAt = tx.Now().UnixMilli()
	m.LastSentIn = thread
	Members.Put(tx, memberKey(tx, m.UserId), m)
}

// remaining returns the rest of an interval that began at start (Unix milliseconds). It returns 0 if start
// is in the future, which indicates a wrong clock.
func remaining(v entity.Viewer, start int64, interval time.Duration) time.Duration {
	elapsed := v.Now().Sub(time.UnixMilli(start))
	if elapsed < 0 {
		return 0
	}
	return max(0, interval-elapsed)
}

// waitLabel returns wait as an error parameter, rounded up to whole seconds.
func waitLabel(wait time.Duration) entity.Label {
	return DurationLabel((wait + time.Second - 1).Truncate(time.Second))
}
