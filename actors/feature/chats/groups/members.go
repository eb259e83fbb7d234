package groups

import (
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// members returns a page of members, sorted by user number to keep cursors stable.
func members(v *entity.View, req *pb.GroupMembersRequest) (*pb.GroupMembersResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	if err := checkTenantOptions(v, req); err != nil {
		return nil, err
	}
	if v.Caller().IsTenant() {
		limit = max(limit, int(min(req.Limit, maxTenantMembersPage)))
	}
	resp := &pb.GroupMembersResponse{}
	after, resp.Skipped = skipMembers(v, me, req, after)
	if req.Restricted {
		resp.Members, resp.Cursor = restrictedMembers(v, after, limit)
		return resp, nil
	}
	checksAges := hidesMinors(v, me)
	if checksAges {
		limit = min(limit, entity.QueryAsks.Of(v)/2)
	}
	var ids []string
	last := uint64(0)
	moderator := seesSanctions(v, me)
	for user := range listed(v, me, req.Admins, after) {
		if limit == 0 {
			resp.Cursor = entity.Cursor(last)
			break
		}
		limit--
		last = user
		m, _ := conversation.Members.Get(v, pb.MemberKey{User: user})
		if checksAges && !entity.IsAvailable(v, v.Person(m.UserId).Ref()) { // The member could be a minor.
			resp.Partial = true
			continue
		}
		resp.Members = append(resp.Members, cardOf(v, m, moderator || m.Number == me.Number))
		ids = append(ids, m.UserId)
	}
	ids = withoutHiddenMinors(v, me, ids)
	resp.Members = slices.DeleteFunc(resp.Members, func(m *pb.GroupMember) bool { return !slices.Contains(ids, m.UserId) })
	return resp, nil
}

func memberIDs(v *entity.View, req *pb.MemberIdsRequest) (*pb.MemberIdsResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	last, limit, err := entity.ParsePage(v, req.Cursor, 0)
	if err != nil {
		return nil, err
	}
	if req.Limit != 0 {
		limit = int(req.Limit)
	}
	resp := &pb.MemberIdsResponse{}
	v.Unlimited(func() { // The request's limit and candidates limit the reads.
		for user := range listedAmong(v, me, req, last) {
			if len(resp.UserIds) == limit {
				resp.Cursor = entity.Cursor(last)
				break
			}
			m, _ := conversation.Members.Get(v, pb.MemberKey{User: user})
			last = user
			resp.UserIds = append(resp.UserIds, m.GetUserId())
		}
	})
	resp.UserIds = withoutHiddenMinors(v, me, resp.UserIds)
	return resp, nil
}

// membersPerLookup is the number of members that can be scanned in the time of one lookup.
const membersPerLookup = 8

// listedAmong is like listed, but applies the filter in req. It looks up few candidates, and scans for many.
func listedAmong(v *entity.View, me *pb.Member, req *pb.MemberIdsRequest, after uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		if !conversation.HidesMembers(v) && len(req.Among)*membersPerLookup < int(conversation.Of(v).Members) {
			for _, user := range req.Among {
				if user > after && conversation.CurrentMembers.Has(v, pb.CurrentMemberKey{User: user}) && !yield(user) {
					return
				}
			}
			after = max(after, req.AmongThrough)
		}
		for user := range listed(v, me, false, after) {
			if _, is := slices.BinarySearch(req.Among, user); (is || user > req.AmongThrough) && !yield(user) {
				return
			}
		}
	}
}

// listed yields the user numbers of the members that the caller may list, starting after the given number.
// Channel admins can list only the first subscribers_shown subscribers, to prevent scraping.
func listed(v *entity.View, me *pb.Member, admins bool, after uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		switch {
		case admins || !conversation.SeesMembers(v, me):
			for key := range conversation.Admins.ScanAfter(v, nil, pb.AdminKey{User: after}) {
				if !yield(key.User) {
					return
				}
			}
		case conversation.HidesMembers(v):
			shown := 0
			for key := range conversation.CurrentMembers.Scan(v, nil) {
				shown++
				if shown > subscribersShown.Of(v) || key.User > after && !yield(key.User) {
					return
				}
			}
		default:
			for key := range conversation.CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: after}) {
				if !yield(key.User) {
					return
				}
			}
		}
	}
}

func setRole(tx *entity.Tx, req *pb.SetRoleRequest) (*pb.SetRoleResponse, error) {
	info, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	stepsDown := req.UserId == me.UserId && me.Role == pb.Role_ADMIN && req.Role == pb.Role_MEMBER
	if err := conversation.RequireOwner(me); err != nil && !stepsDown {
		return nil, err
	}
	them, err := find(tx, req.UserId)
	switch {
	case err != nil:
		return nil, err
	case req.Role == pb.Role_ROLE_UNSPECIFIED || pb.Role_name[int32(req.Role)] == "":
		return nil, entity.ErrFieldInvalid.With("role", "must be MEMBER, ADMIN or OWNER")
	case them.Role == req.Role:
		return &pb.SetRoleResponse{}, nil
	case them.Role == pb.Role_OWNER:
		return nil, errOwnerCannotStepDown
	case req.Role == pb.Role_OWNER && entity.IsBot(them.UserId),
		req.Role > them.Role && (entity.IsAssistant(them.UserId) || !mayPromote(tx, them)):
		return nil, conversation.ErrRoleNotAssignable
	}
	owner := conversation.Owner(tx)
	mine := pb.Role_ADMIN
	if them.Role < pb.Role_ADMIN {
		if err := requireRoomForAdmin(tx, info); err != nil {
			if req.Role != pb.Role_OWNER || owner == "" {
				return nil, err
			}
			mine = pb.Role_MEMBER
		}
	}
	appoint(tx, req.UserId, req.Role)
	switch {
	case req.Role != pb.Role_OWNER:
	case owner == "":
		releaseFromApp(tx)
	default:
		appoint(tx, owner, mine)
	}
	if conversation.HidesMembers(tx) { // AdminsChanged has no user ID, because a demoted admin is hidden again.
		tx.Emit(&pb.AdminsChanged{})
	}
	reviewInviters(tx)
	return &pb.SetRoleResponse{}, nil
}

// showsRoles reports whether strangers can see the conversation's owner and admins.
func showsRoles(v entity.Viewer) bool {
	return conversation.HidesMembers(v) || conversation.Of(v).GetJoinRule() == pb.JoinRule_OPEN
}

// mayPromote reports whether the caller may promote a member. It is always false if the member has blocked
// the caller. In two cases, the member's privacy settings must also let the caller add them to groups:
//   - Roles are public, and the member was added but has never participated.
//   - The member has blocked the user who added them. The caller could be that user's second account.
func mayPromote(tx *entity.Tx, them *pb.Member) bool {
	if tx.Caller().Key() == "" &&
		(showsRoles(tx) && !conversation.IsActiveMember(tx, them.UserId) ||
			len(conversation.Blockers(tx, []string{them.UserId}, "", false)) > 0) {
		return len(conversation.Addable(tx, []string{them.UserId}, nil)) > 0
	}
	return len(user.WithoutBlockers(tx, []*pb.Member{them})) > 0
}

func appoint(tx *entity.Tx, user string, role pb.Role) {
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_RANK_CHANGED, UserId: user, Role: role})
	readsAll := func() bool {
		m, _ := conversation.Member(tx, user)
		return conversation.BotReadsMessages(tx, m)
	}
	readBefore := readsAll()
	conversation.SetRole(tx, user, role)
	if conversation.HidesMembers(tx) {
		return
	}
	seq := tx.Emit(&pb.RoleChanged{UserId: user, Role: role})
	if !readBefore && readsAll() {
		conversation.RecordActivity(tx, seq, pb.GroupActivity_BOT_PROMOTED, tx.Caller().User, user)
	}
}

func requireRoomForAdmin(tx *entity.Tx, info *pb.Conversation) error {
	if most := maxAdmins.Of(tx); conversation.Admins.Count(tx, nil) >= most {
		return errTooManyAdmins.With(most)
	}
	return nil
}

// leave removes the caller. Owners can leave too, because a member can be made the owner without their
// consent.
func leave(tx *entity.Tx, _ *pb.LeaveRequest) (*pb.LeaveResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if err := entity.RequirePermission(tx, pb.Op_CHANGE_MEMBERS); err != nil && !hasBlockedMember(tx) {
		return nil, err
	}
	if tx.Caller().Repeated && me.Role == pb.Role_OWNER || !transferOwnership(tx, me) { // A restore may have lost the chosen successor.
		return nil, errOwnerCannotLeave
	}
	conversation.RemoveMember(tx, exitEvent(tx, &pb.MemberLeft{UserId: me.UserId}), me.UserId)
	reviewInvitations(tx, me)
	return &pb.LeaveResponse{}, nil
}

// hasBlockedMember reports whether the caller has blocked a member. A block does not hide a group's messages, so leaving
// is the only escape. It is false in a channel, where the answer would reveal a subscriber.
func hasBlockedMember(tx *entity.Tx) bool {
	if conversation.HidesMembers(tx) {
		return false
	}
	blocked := entity.AskOptional[*pb.BlockedUsersResponse](tx, &pb.BlockedUsersRequest{}).GetUsers()
	return slices.ContainsFunc(blocked, func(user uint64) bool {
		return conversation.CurrentMembers.Has(tx, pb.CurrentMemberKey{User: user})
	})
}

// exitEvent returns the last event for a departing member: said, or the anonymous SubscriberLeft in a
// channel. A signal would not work, because it can be lost and has no seq to mark the end of the member's
// readable history.
func exitEvent(tx *entity.Tx, said proto.Message) proto.Message {
	if conversation.HidesMembers(tx) {
		return &pb.SubscriberLeft{}
	}
	return said
}

// find returns a user's membership, or an error if they are not a current member.
func find(tx *entity.Tx, user string) (*pb.Member, error) {
	if them, ok := conversation.Member(tx, user); ok {
		return them, nil
	}
	return nil, errGroupMemberNotFound
}
