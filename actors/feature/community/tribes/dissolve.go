package tribes

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

var grace = policy.NewDuration("tribe_grace_period", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 90 * day,
	About: "is how long a dissolved tribe stays readable and can be restored by its owner. The default is 7 days because most users visit at least once a week."})

func dissolve(tx *entity.Tx, _ *pb.DissolveTribeRequest) (*pb.DissolveTribeResponse, error) {
	info, err := requireOwner(tx)
	if err != nil {
		return nil, err
	}
	if !info.Frozen {
		end, _ := tx.WaitUntil(tx.MaxNow().Add(grace.Of(tx)), grace.Of(tx), &pb.TribeGraceEndsRequest{})
		freeze(tx, end.UnixMilli())
		tx.Emit(&pb.TribeDissolving{EndsAt: end.UnixMilli()})
		scheduleDissolvedNotices(tx, 0)
	}
	t, _ := conversation.Tribes.Get(tx)
	return &pb.DissolveTribeResponse{EndsAt: t.EndsAt}, nil
}

func restore(tx *entity.Tx, _ *pb.RestoreTribeRequest) (*pb.RestoreTribeResponse, error) {
	info, err := requireOwner(tx)
	if err != nil {
		return nil, err
	}
	if info.Frozen {
		tx.CancelTimer(nil, &pb.TribeGraceEndsRequest{})
		freeze(tx, 0)
		tx.Emit(&pb.TribeRestored{})
		scheduleDissolvedNotices(tx, 0)
	}
	return &pb.RestoreTribeResponse{}, nil
}

// endNoticeBatch limits the members that one Step notifies of a dissolution.
const endNoticeBatch = 50

// scheduleDissolvedNotices schedules notifyDissolved for the members after the given user number. The timer replaces
// any pending one, so repeated Dissolve and Restore calls share a single scan.
func scheduleDissolvedNotices(tx *entity.Tx, user uint64) {
	tx.TellAtAnonymous(nil, tx.Now().Add(time.Millisecond), &pb.NotifyDissolvedRequest{After: user})
}

// notifyDissolved sends the dissolution notice to a batch of members, or withdraws it if the tribe was
// restored. Without it, inactive members would lose their posts with no warning.
func notifyDissolved(tx *entity.Tx, req *pb.NotifyDissolvedRequest) (*pb.NotifyDissolvedResponse, error) {
	info := conversation.Of(tx)
	left := endNoticeBatch
	if !isTribe(tx) || info.DissolvedAt != 0 {
		return &pb.NotifyDissolvedResponse{}, nil
	}
	owner := conversation.Owner(tx)
	for key := range conversation.CurrentMembers.ScanAfter(tx, nil, pb.CurrentMemberKey{User: req.After}) {
		if m, _ := conversation.Members.Get(tx, pb.MemberKey(key)); m.Role != pb.Role_OWNER {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_DISSOLVED, By: owner, Withdrawn: !info.Frozen})
		}
		left--
		if left == 0 {
			scheduleDissolvedNotices(tx, key.User)
			break
		}
	}
	return &pb.NotifyDissolvedResponse{}, nil
}

func requireOwner(tx *entity.Tx) (*pb.Conversation, error) {
	info, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	return info, conversation.RequireOwner(me)
}

// freeze makes the tribe read-only and records the end of its grace period, in Unix milliseconds. Zero
// unfreezes it.
func freeze(tx *entity.Tx, endsAt int64) {
	info := conversation.Info.Edit(tx)
	t := conversation.Tribes.Edit(tx)
	info.Frozen = endsAt != 0
	t.EndsAt = endsAt
	conversation.Info.Put(tx, info)
	conversation.Tribes.Put(tx, t)
}

func graceEnds(tx *entity.Tx, req *pb.TribeGraceEndsRequest) (*pb.TribeGraceEndsResponse, error) {
	t, _ := conversation.Tribes.Get(tx)
	if t.GetEndsAt() == 0 {
		return &pb.TribeGraceEndsResponse{}, nil
	}
	switch end, over := tx.WaitUntil(time.UnixMilli(t.EndsAt), grace.Of(tx), req); {
	case over:
		tx.Continue(&pb.DisbandRequest{})
	case end.UnixMilli() != t.EndsAt:
		freeze(tx, end.UnixMilli())
		tx.EmitAnonymous(&pb.TribeDissolving{EndsAt: end.UnixMilli()})
	}
	return &pb.TribeGraceEndsResponse{}, nil
}

// beforeDissolve rejects Groups.Dissolve for tribes, because it skips the grace period. The tenant is
// exempt.
func beforeDissolve(tx *entity.Tx, _ *pb.DissolveRequest) error {
	if _, _, err := require(tx); err == nil && !tx.Caller().IsTenant() {
		return errTribeGracePeriodRequired
	}
	return nil
}

// beforeDissolvePage notifies each batch of members before they are removed, if the tribe was dissolved
// without a grace period.
func beforeDissolvePage(tx *entity.Tx, req *pb.DissolvePageRequest) error {
	if info := conversation.Of(tx); !isTribe(tx) || info.DissolvedAt == 0 || info.Frozen {
		return nil
	}
	page, _ := conversation.MembersAfter(tx, req.After, conversation.MaxInvites.Of(tx))
	for _, id := range page {
		if id != tx.Caller().User {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: id, Why: pb.PostNotice_DISSOLVED})
		}
	}
	return nil
}

// onGroupDissolved cleans up after a tribe or one of its groups is dissolved, whatever the cause.
func onGroupDissolved(tx *entity.Tx, said *pb.GroupDissolved) error {
	if inTribe(tx) {
		tell(tx, conversation.Of(tx).ParentId, &pb.AttachTribeGroupRequest{GroupId: tx.Self().ID, Ended: true})
	}
	if !isTribe(tx) {
		return nil
	}
	t := conversation.Tribes.Edit(tx)
	freeName(tx, t)
	dropCover(tx, t)
	conversation.Tribes.Put(tx, &pb.Tribe{})
	info := conversation.Info.Edit(tx)
	info.Announcement = ""
	conversation.Info.Put(tx, info)
	tx.CancelTimer(nil, &pb.TribeGraceEndsRequest{})
	for key := range groups.Scan(tx, nil) {
		tell(tx, key.Conversation, &pb.DisbandRequest{Abandoned: said.Abandoned})
	}
	groups.DeleteAll(tx, nil)
	recordRows.DeleteAll(tx, nil)
	recordPlaces.DeleteAll(tx, nil)
	return nil
}
