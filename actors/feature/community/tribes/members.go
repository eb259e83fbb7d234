package tribes

import (
	"cmp"
	"iter"
	"math"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

const day = 24 * time.Hour

// maxRecords limits a user's membership records per tribe. Older records are deleted, so that repeatedly
// joining and leaving cannot fill the disk.
const maxRecords = 20

var (
	enabled = policy.NewBool("tribes", true, policy.Setting[bool]{
		Profiles: map[string]bool{"baba": false, "easemob": false, "chatters": false, "embedded": false},
		About:    "lets users create and join tribes, which are communities with posts, events and groups. Turning it off keeps existing tribes for their members."})
	maxOwned = policy.NewInt("max_tribes_owned", 10, policy.Setting[int]{Unit: "tribes", Min: 0, Max: 1000,
		About: "limits the number of tribes that a user can own, because each can reserve a unique name. Inheriting a tribe from a departing owner can exceed the limit."})
	maxJoined = policy.NewInt("max_tribes_joined", 100, policy.Setting[int]{Unit: "tribes", Min: 1, Max: 1000,
		About: "limits the number of tribes that a user can be a member of. The default matches Discord."})
	recordTTL = policy.NewDuration("tribe_record_ttl", 180*day, policy.Setting[time.Duration]{Min: day, Max: 3660 * day,
		About: "is how long a tribe keeps a user's membership history after they leave, so that moderators can recognize returning users."})
)

var (
	recordRows   = entity.TableBy[pb.TribeRecordKey]()
	recordPlaces = entity.TableBy[pb.TribeRecordPlaceKey]()
)

// onJoin validates and records new members of a tribe or tribe group. It runs for every join method.
func onJoin(tx *entity.Tx, users []string, by uint32) error {
	if !isTribe(tx) {
		return requireTribeMembers(tx, users)
	}
	if !enabled.Of(tx) { // This also rejects the founder of a new tribe.
		return errTribesDisabled
	}
	if conversation.Of(tx).Frozen {
		return errTribeNotJoinable
	}
	for _, id := range users {
		m, _ := conversation.Member(tx, id)
		founds := m.Role == pb.Role_OWNER
		if id == tx.Caller().User { // An error would leak another user's tribe count; syncMembership checks them.
			if err := requireRoom(tx, id, founds); err != nil {
				return err
			}
		}
		tx.CancelTimer(recordsTimer(m.Number), &pb.ExpireTribeRecordsRequest{})
		record(tx, m.Number, &pb.TribeRecord{What: joinRecordKind(m.How), By: by})
		tx.Tell(entity.User(tx.Self().Tenant, id), &pb.SyncTribeMembershipRequest{ConversationId: tx.Self().ID, Owner: founds, Fresh: true})
	}
	return nil
}

func requireRoom(tx *entity.Tx, id string, founds bool) error {
	has, err := entity.Ask[*pb.CheckTribeLimitsResponse](tx, &pb.CheckTribeLimitsRequest{UserId: id})
	switch {
	case err != nil:
		return err
	case founds && !has.ToOwn:
		return errTooManyOwnedTribes.With(maxOwned.Of(tx))
	case !has.ToJoin:
		return errTooManyJoinedTribes.With(maxJoined.Of(tx))
	}
	return nil
}

func joinRecordKind(how pb.Admission_How) pb.TribeRecord_What {
	return [...]pb.TribeRecord_What{
		pb.Admission_HOW_UNSPECIFIED: pb.TribeRecord_FOUNDED,
		pb.Admission_ADDED:           pb.TribeRecord_ADDED,
		pb.Admission_OPEN:            pb.TribeRecord_JOINED,
		pb.Admission_INVITATION:      pb.TribeRecord_INVITED,
		pb.Admission_LINK:            pb.TribeRecord_LINKED,
		pb.Admission_APPROVED:        pb.TribeRecord_APPROVED,
	}[how]
}

func onMemberLeft(tx *entity.Tx, e *pb.MemberLeft) error {
	recordExit(tx, e.UserId, &pb.TribeRecord{What: pb.TribeRecord_LEFT})
	return nil
}

func onMemberRemoved(tx *entity.Tx, e *pb.MemberRemoved) error {
	if isTribe(tx) {
		by, _ := conversation.Member(tx, tx.Caller().User)
		recordExit(tx, e.UserId, &pb.TribeRecord{What: pb.TribeRecord_REMOVED, By: by.GetNumber()})
	}
	return nil
}

// recordExit logs a member's departure and removes them from the tribe's groups. If they are the last
// member of a tribe or tribe group, it dissolves the conversation. It runs before the member count is
// decremented.
func recordExit(tx *entity.Tx, id string, row *pb.TribeRecord) {
	if info := conversation.Of(tx); info.Members == 1 && (isTribe(tx) || info.ParentId != 0) {
		tx.Continue(&pb.DisbandRequest{Abandoned: true})
	}
	if !isTribe(tx) {
		return
	}
	m, _ := conversation.Member(tx, id)
	record(tx, m.Number, row)
	tx.TellAtAnonymous(recordsTimer(m.Number), tx.Now().Add(recordTTL.Of(tx)), &pb.ExpireTribeRecordsRequest{Member: m.Number})
	removeFromGroups(tx, id, row.What == pb.TribeRecord_REMOVED)
}

// beforeRemove propagates a ban to the tribe's groups. It covers former members, whose ban emits no event,
// and deletes the user's group messages if requested. If the ban fails, this is rolled back with it.
func beforeRemove(tx *entity.Tx, req *pb.RemoveRequest) error {
	m, here := conversation.Member(tx, req.UserId)
	if m == nil || !isTribe(tx) {
		return nil
	}
	if !here && !m.Expelled {
		removeFromGroups(tx, req.UserId, true)
	}
	if req.DeleteMessages {
		for key := range groups.Scan(tx, nil) {
			tell(tx, key.Conversation, &pb.ClearCommentsRequest{User: tx.Person(req.UserId).Number})
		}
	}
	return nil
}

func removeFromGroups(tx *entity.Tx, id string, expelled bool) {
	for key := range groups.Scan(tx, nil) {
		tell(tx, key.Conversation, &pb.EvictRequest{User: tx.Person(id).Number, Expelled: expelled})
	}
}

func recordsTimer(member uint32) entity.Key { return entity.Key(nil).U32(member) }

func record(tx *entity.Tx, member uint32, row *pb.TribeRecord) {
	dropRecords(tx, member, maxRecords-1)
	last := counts.Edit(tx)
	last.Record++
	counts.Put(tx, last)
	row.At = tx.Now().UnixMilli()
	recordRows.Put(tx, pb.TribeRecordKey{Member: member, Record: last.Record}, row)
	recordPlaces.Put(tx, pb.TribeRecordPlaceKey{Record: last.Record}, &pb.TribeRecordPlace{Member: member})
}

// dropRecords deletes all but the newest keep records of a member.
func dropRecords(tx *entity.Tx, member uint32, keep int) {
	var keys []pb.TribeRecordKey
	for key := range recordRows.Scan(tx, pb.TribeRecordByMember(member)) {
		keys = append(keys, key)
	}
	for _, key := range keys[:max(0, len(keys)-keep)] {
		recordRows.Delete(tx, key)
		recordPlaces.Delete(tx, pb.TribeRecordPlaceKey{Record: key.Record})
	}
}

func expireRecords(tx *entity.Tx, req *pb.ExpireTribeRecordsRequest) (*pb.ExpireTribeRecordsResponse, error) {
	last := int64(0)
	for _, row := range recordRows.Scan(tx, pb.TribeRecordByMember(req.Member)) {
		last = row.At
	}
	if wait := time.UnixMilli(last).Add(recordTTL.Of(tx)).Sub(tx.Now()); wait > 0 && wait <= recordTTL.Of(tx) { // The timer fired early.
		tx.TellAtAnonymous(recordsTimer(req.Member), tx.Now().Add(wait), req)
	} else {
		dropRecords(tx, req.Member, 0)
	}
	return &pb.ExpireTribeRecordsResponse{}, nil
}

func membershipLog(v *entity.View, req *pb.MembershipLogRequest) (*pb.MembershipLogResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	if req.UserId == "" || req.UserId != me.UserId {
		if _, me, err = require(v); err != nil {
			return nil, err
		}
		if err := conversation.RequireRight(v, me, pb.Right_SEE_LOG); err != nil {
			return nil, err
		}
	}
	before, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.MembershipLogResponse{}
	resp.Records, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.TribeRecordItem) bool) {
		for key := range recordsBefore(v, req.UserId, cmp.Or(before, math.MaxUint64)) {
			row, _ := recordRows.Get(v, key)
			if !yield(key.Record, &pb.TribeRecordItem{
				UserId: conversation.Name(v, key.Member),
				What:   row.GetWhat(),
				At:     row.GetAt(),
				By:     conversation.Name(v, row.GetBy()),
			}) {
				return
			}
		}
	}, limit, func(record uint64) uint64 { return record })
	return resp, nil
}

// recordsBefore yields the keys of a user's records, newest first. An empty id means all users.
func recordsBefore(v *entity.View, id string, before uint64) iter.Seq[pb.TribeRecordKey] {
	return func(yield func(pb.TribeRecordKey) bool) {
		if id == "" {
			for key, place := range recordPlaces.ScanBefore(v, pb.TribeRecordPlaceKey{Record: before}) {
				if !yield(pb.TribeRecordKey{Member: place.Member, Record: key.Record}) {
					return
				}
			}
			return
		}
		m, _ := conversation.Member(v, id)
		for key := range recordRows.ScanBefore(v, pb.TribeRecordKey{Member: m.GetNumber(), Record: before}) {
			if key.Member != m.GetNumber() || !yield(key) {
				return
			}
		}
	}
}

// beforeForgetPerson deletes an erased user's records. It runs after the hook in
// package groups, which handles their departure.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	m, known := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	if !known || !isTribe(tx) {
		return nil
	}
	dropRecords(tx, m.Number, 0)
	tx.CancelTimer(recordsTimer(m.Number), &pb.ExpireTribeRecordsRequest{})
	return nil
}

// beforeSetRole rejects transferring a tribe to a member who has reached max_tribes_owned. It runs before
// SetRole authorizes the caller, so it ignores requests that SetRole will reject.
func beforeSetRole(tx *entity.Tx, req *pb.SetRoleRequest) error {
	_, me, err := require(tx)
	if _, there := conversation.Member(tx, req.UserId); err != nil || !there || me.Role != pb.Role_OWNER ||
		req.Role != pb.Role_OWNER || req.UserId == me.UserId {
		return nil
	}
	has, err := entity.Ask[*pb.CheckTribeLimitsResponse](tx, &pb.CheckTribeLimitsRequest{UserId: req.UserId})
	if err == nil && !has.ToOwn {
		return conversation.ErrRoleNotAssignable
	}
	return err
}

func onRoleChanged(tx *entity.Tx, e *pb.RoleChanged) error {
	if isTribe(tx) {
		tx.Tell(entity.User(tx.Self().Tenant, e.UserId), &pb.SyncTribeMembershipRequest{ConversationId: tx.Self().ID, Owner: e.Role == pb.Role_OWNER})
	}
	return nil
}

// The handlers below run on user entities.

func list(v *entity.View, req *pb.ListTribesRequest) (*pb.ListTribesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	const mostCards = 100 // Keeps a page, including cover previews, under entity.MaxPageBytes.
	resp := &pb.ListTribesResponse{}
	var each []*pb.GetTribeRequest
	for key := range user.Tribes.ScanAfter(v, nil, pb.OwnTribeKey{Conversation: after}) {
		if len(each) == min(limit, mostCards) {
			resp.Cursor = entity.Cursor(each[len(each)-1].ConversationId)
			break
		}
		each = append(each, &pb.GetTribeRequest{ConversationId: key.Conversation})
	}
	for _, one := range entity.AskAll[*pb.GetTribeResponse](v, each) {
		if t := one.Reply; t.GetRole() != pb.Role_ROLE_UNSPECIFIED { // Skip a tribe that the user has just left.
			resp.Tribes = append(resp.Tribes, &pb.TribeCard{
				ConversationId: t.ConversationId, Name: t.Name, Cover: t.Cover, Visibility: t.Visibility, Members: t.Members, Role: t.Role, EndsAt: t.EndsAt,
			})
		}
	}
	return resp, nil
}

func checkLimits(v *entity.View, _ *pb.CheckTribeLimitsRequest) (*pb.CheckTribeLimitsResponse, error) {
	return capacityOf(v), nil
}

func capacityOf(v entity.Viewer) *pb.CheckTribeLimitsResponse {
	joined, owned := 0, 0
	for _, row := range user.Tribes.Scan(v, nil) {
		joined++
		if row.Owner {
			owned++
		}
	}
	return &pb.CheckTribeLimitsResponse{ToJoin: joined < maxJoined.Of(v), ToOwn: owned < maxOwned.Of(v)}
}

// syncMembership updates the user's list of tribes. If a new membership exceeds their limits, because they
// were added by another user or joined several tribes concurrently, it removes them from that tribe.
func syncMembership(tx *entity.Tx, req *pb.SyncTribeMembershipRequest) (*pb.SyncTribeMembershipResponse, error) {
	key := pb.OwnTribeKey{Conversation: req.ConversationId}
	d, known := user.Dialogs.Get(tx, pb.DialogKey(key))
	switch has := capacityOf(tx); {
	case !known || d.Left || !req.Fresh && !user.Tribes.Has(tx, key):
	case req.Fresh && (!has.ToJoin || req.Owner && !has.ToOwn):
		tell(tx, req.ConversationId, &pb.EvictRequest{User: tx.Self().ID})
	default:
		user.Tribes.Put(tx, key, &pb.OwnTribe{Owner: req.Owner})
	}
	return &pb.SyncTribeMembershipResponse{}, nil
}

func onDialogLeft(tx *entity.Tx, e *pb.DialogLeft) error {
	if key := (pb.OwnTribeKey{Conversation: e.ConversationId}); user.Tribes.Has(tx, key) {
		user.Tribes.Delete(tx, key)
	}
	return nil
}

// check verifies that a tribe's rows are consistent with each other.
func check(v *entity.View, report func(sentence string)) {
	t, has := conversation.Tribes.Get(v)
	info := conversation.Of(v)
	if has != isTribe(v) {
		report("the Tribe row does not match the conversation type")
	}
	if has && info.GetDissolvedAt() == 0 {
		if (t.Claimed == "") != (info.GetVisibility() == pb.Conversation_HIDDEN) {
			report("the tribe's name claim does not match its visibility")
		}
		if (t.EndsAt != 0) != info.GetFrozen() {
			report("the tribe's frozen flag does not match ends_at")
		}
	}
}
