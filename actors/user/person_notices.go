package user

import (
	"fmt"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// PersonNotices stores the user's notices about friends, followers and contacts. The feature that
// adds a notice must remove it when the request or relationship ends, which also covers erasure.
var PersonNotices = entity.TableBy[pb.PersonNoticeKey]()

const (
	// maxPersonNotices limits the notices of one kind that a user keeps, and that they receive per day.
	maxPersonNotices = 20
	// personNoticeIntervalDays is the minimum time between two notices of one kind about the same person.
	personNoticeIntervalDays = 7
)

// AddPersonNotice notifies this user of an action by other. It does nothing if other is blocked or a
// rate limit is reached.
func AddPersonNotice(tx *entity.Tx, kind pb.PersonNotice_Kind, other entity.Caller) {
	// The per-person quota outlives the notice. Its 16-bit hash is too short to identify the person.
	perKind := fmt.Sprintf("person notices %d", kind)
	perPerson := fmt.Sprintf("%s %x", perKind, tx.KeyedHash("person notice", strconv.FormatUint(tx.Self().ID, 10), other.User)[:2])
	if HasBlocked(tx, other) ||
		DailyQuota(maxPersonNotices).Exhausted(tx.Now(), QuotaUsage(tx, perKind)) ||
		DailyQuota(1).Exhausted(tx.Now(), QuotaUsage(tx, perPerson)) {
		return
	}
	RecordQuotaUsage(tx, perKind, maxPersonNotices, 1)
	RecordQuotaUsage(tx, perPerson, 1, personNoticeIntervalDays)

	for _, oldest := range KeysBeyondLatest(PersonNotices.Scan(tx, pb.PersonNoticeByKind(uint32(kind))), maxPersonNotices-1) {
		PersonNotices.Delete(tx, oldest)
	}
	PersonNotices.Put(tx, pb.PersonNoticeKey{Kind: uint32(kind), User: other.Number}, &pb.PersonNotice{
		Kind: kind, UserId: other.User, At: tx.Now().UnixMilli(), Unread: true, Seq: tx.Head().Seq + 1,
	})
	tx.EmitAnonymous(&pb.PersonNoticesChanged{Added: kind})
}

// RemovePersonNotice deletes the notice of the given kind about the user numbered other, if there is one.
func RemovePersonNotice(tx *entity.Tx, kind pb.PersonNotice_Kind, other uint64) {
	if key := (pb.PersonNoticeKey{Kind: uint32(kind), User: other}); PersonNotices.Has(tx, key) {
		PersonNotices.Delete(tx, key)
		tx.EmitAnonymous(&pb.PersonNoticesChanged{})
	}
}
