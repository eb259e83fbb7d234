package groups

import (
	"iter"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// members returns a page of members in the order of their user numbers, because this order
// never changes.
func members(v *entity.View, req *pb.GroupMembersRequest) (*pb.GroupMembersResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.GroupMembersResponse{}
	last, moderator := uint64(0), seesSanctions(v, me)
	for user := range listed(v, me, req.Admins, after) {
		if len(resp.Members) == limit {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = user
		m, _ := conversation.Members.Get(v, pb.MemberKey{User: user})
		resp.Members = append(resp.Members, cardOf(v, m, moderator || m.Number == me.Number))
	}
	return resp, nil
}

// listed yields the numbers of the users whom the caller may list, beginning after a number.
// The admins of a channel can list only its first subscribers, so that nobody can copy the
// whole list.
func listed(v *entity.View, me *pb.Member, admins bool, after uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		switch {
		case admins || !conversation.SeesMembers(v, me):
			for key := range conversation.Admins.ScanAfter(v, nil, pb.StaffKey{User: after}) {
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

// setRole changes the role of a member. Only the owner can do this, but an admin can step down. If the owner makes another
// member the owner, they become an admin, or a member if there is no room for another admin.
func setRole(tx *entity.Tx, req *pb.SetRoleRequest) (*pb.SetRoleResponse, error) {
	info, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	stepsDown := req.UserId == me.UserId && me.Role == pb.Role_ADMIN && req.Role == pb.Role_MEMBER
	if err := conversation.RequireOwner(me, "change the roles of members"); err != nil && !stepsDown {
		return nil, err
	}
	them, err := find(tx, req.UserId)
	switch {
	case err != nil:
		return nil, err
	case req.Role == pb.Role_ROLE_UNSPECIFIED || pb.Role_name[int32(req.Role)] == "":
		return nil, entity.Errorf(entity.Invalid, "role must be MEMBER, ADMIN or OWNER")
	case them.Role == req.Role:
		return &pb.SetRoleResponse{}, nil // Nothing changes, so there is no event.
	case req.UserId == me.UserId && !stepsDown:
		return nil, entity.Errorf(entity.Invalid, "a %s needs an owner: make somebody else the owner instead", conversation.Noun(info))
	case req.Role > them.Role && (entity.IsAssistant(them.UserId) || !mayPromote(tx, them)):
		return nil, entity.Errorf(entity.Denied, "this person cannot be given a role")
	}
	mine := pb.Role_ADMIN
	if them.Role < pb.Role_ADMIN {
		if err := requireRoomForAdmin(tx, info); err != nil {
			if req.Role != pb.Role_OWNER {
				return nil, err
			}
			mine = pb.Role_MEMBER
		}
	}
	appoint(tx, req.UserId, req.Role)
	if req.Role == pb.Role_OWNER {
		appoint(tx, me.UserId, mine)
	}
	if conversation.HidesMembers(tx) { // The event names nobody: a former admin is a subscriber again.
		tx.Emit(&pb.AdminsChanged{})
	}
	reviewInviters(tx)
	return &pb.SetRoleResponse{}, nil
}

// showsRoles reports whether strangers can see who runs the conversation.
func showsRoles(v entity.Viewer) bool {
	return conversation.HidesMembers(v) || conversation.Of(v).GetJoinRule() == pb.JoinRule_OPEN
}

// mayPromote reports whether the caller may give somebody a higher role: never after their block. Whoever was only added
// has not chosen the conversation, so where strangers see roles they have to be somebody whom the caller could add.
// So has, everywhere, whoever has blocked the person who added them: the caller may be a second account of that person.
func mayPromote(tx *entity.Tx, them *pb.Member) bool {
	if tx.Caller().Key() == "" && (showsRoles(tx) && !conversation.IsActiveMember(tx, them.UserId) || len(conversation.Blockers(tx, []string{them.UserId}, "", false)) > 0) {
		return len(conversation.Addable(tx, []string{them.UserId}, nil)) > 0
	}
	return len(user.WithoutBlockers(tx, []*pb.Member{them})) > 0
}

func appoint(tx *entity.Tx, user string, role pb.Role) {
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_RANK_CHANGED, UserId: user, Role: role})
	conversation.SetRole(tx, user, role)
	if !conversation.HidesMembers(tx) {
		tx.Emit(&pb.RoleChanged{UserId: user, Role: role})
	}
}

func requireRoomForAdmin(tx *entity.Tx, info *pb.Conversation) error {
	if most := maxAdmins.Of(tx); conversation.Admins.Count(tx, nil) >= most {
		return entity.Errorf(entity.TooLarge, "a %s can have at most %d admins, including the owner", conversation.Noun(info), most)
	}
	return nil
}

// leave also removes the owner, because anybody can be made one without being asked.
func leave(tx *entity.Tx, _ *pb.LeaveRequest) (*pb.LeaveResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if !transferOwnership(tx, me) {
		return nil, entity.Errorf(entity.Denied, "make somebody else the owner before you leave, or dissolve the %s", conversation.Noun(conversation.Of(tx)))
	}
	conversation.RemoveMember(tx, exitEvent(tx, &pb.MemberLeft{UserId: me.UserId}), me.UserId)
	reviewInvitations(tx, me)
	return &pb.LeaveResponse{}, nil
}

// exitEvent returns the last event that a person receives when they leave or are removed. In a
// channel it names nobody. It must be an event and not a signal: a signal may be lost, and it
// has no seq that could mark the end of what the person may read.
func exitEvent(tx *entity.Tx, said entity.Message) entity.Message {
	if conversation.HidesMembers(tx) {
		return &pb.SubscriberLeft{}
	}
	return said
}

// dissolve ends the group for everybody at the seq of its event. The rows of the members are
// then updated page by page, between other calls.
func dissolve(tx *entity.Tx, _ *pb.DissolveRequest) (*pb.DissolveResponse, error) {
	info, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireOwner(me, "dissolve the "+conversation.Noun(info)); err != nil {
		return nil, err
	}
	disband(tx)
	reviewInvitations(tx, me)
	return &pb.DissolveResponse{}, nil
}

// disband ends a group at once, and lets its members go page by page.
func disband(tx *entity.Tx) {
	conversation.Dissolve(tx, &pb.GroupDissolved{})
	tx.Continue(&pb.DissolvePageRequest{})
}

func dissolvePage(tx *entity.Tx, req *pb.DissolvePageRequest) (*pb.DissolvePageResponse, error) {
	if last, more := conversation.ClosePage(tx, req.After); more {
		tx.Continue(&pb.DissolvePageRequest{After: last})
	}
	return &pb.DissolvePageResponse{}, nil
}

// find returns a current member.
func find(tx *entity.Tx, user string) (*pb.Member, error) {
	if them, ok := conversation.Member(tx, user); ok {
		return them, nil
	}
	return nil, errNoSuchMember(tx)
}

func errNoSuchMember(tx *entity.Tx) error {
	return entity.Errorf(entity.NotFound, "this person is not a member of this %s", conversation.Noun(conversation.Of(tx)))
}
