package conversation

import (
	"cmp"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// What a member may do is decided here. Their rank (member, admin or owner) and their
// custom roles give them rights. Custom roles, restrictions and the tribe above take rights away, and a denial
// always wins. Nothing is denied to the owner, except by the tribe above.

// Rights is a set of rights. Rows and replies have lists instead, which people can read.
type Rights uint64

const (
	// defaultRights has the rights that every member has, unless they are taken away.
	defaultRights Rights = 1<<pb.Right_SEND_IMAGES | 1<<pb.Right_SEND_VIDEOS | 1<<pb.Right_SEND_VOICE | 1<<pb.Right_SEND_FILES |
		1<<pb.Right_SEND_POLLS | 1<<pb.Right_SEND_LINKS | 1<<pb.Right_REACT | 1<<pb.Right_COMMENT | 1<<pb.Right_ORGANISE | 1<<pb.Right_ADD_TO_ALBUMS
	// ModeratorRights has the rights over other members and over the conversation. Admins have them by their rank.
	ModeratorRights Rights = 1<<pb.Right_APPROVE | 1<<pb.Right_DELETE_MESSAGES | 1<<pb.Right_RESTRICT | 1<<pb.Right_BAN |
		1<<pb.Right_SEE_LOG | 1<<pb.Right_CHANGE_SETTINGS | 1<<pb.Right_MANAGE_ROLES
)

// lastRight is the highest number of a right.
const lastRight = pb.Right_ADD_TO_ALBUMS

// describeRight completes the sentence "you cannot …".
func describeRight(right pb.Right_Kind) string {
	return [lastRight + 1]string{
		pb.Right_SEND:            "send messages here",
		pb.Right_SEND_IMAGES:     "send pictures here",
		pb.Right_SEND_VIDEOS:     "send films here",
		pb.Right_SEND_VOICE:      "send voice messages here",
		pb.Right_SEND_FILES:      "send files here",
		pb.Right_SEND_POLLS:      "create polls here",
		pb.Right_SEND_LINKS:      "send links here",
		pb.Right_REACT:           "react to messages here",
		pb.Right_COMMENT:         "write comments here",
		pb.Right_INVITE:          "invite people",
		pb.Right_PIN:             "pin messages",
		pb.Right_CHANGE_INFO:     "change the name and the announcement",
		pb.Right_APPROVE:         "decide who may join",
		pb.Right_DELETE_MESSAGES: "delete the messages of others",
		pb.Right_RESTRICT:        "restrict people",
		pb.Right_BAN:             "remove people",
		pb.Right_SEE_LOG:         "see the admin log",
		pb.Right_CHANGE_SETTINGS: "change the settings",
		pb.Right_MANAGE_ROLES:    "manage roles",
		pb.Right_ORGANISE:        "announce meetups here",
		pb.Right_ADD_TO_ALBUMS:   "add to albums here",
	}[right]
}

// NewRights returns the rights in a list. It ignores those that this server does not know.
func NewRights(list ...pb.Right_Kind) (set Rights) {
	for _, right := range list {
		if right > 0 && right <= lastRight {
			set |= 1 << right
		}
	}
	return set
}

// Has reports whether a right is in the set.
func (r Rights) Has(right pb.Right_Kind) bool { return r&(1<<right) != 0 }

// List returns the rights in the order of their numbers.
func (r Rights) List() (list []pb.Right_Kind) {
	for right := range lastRight + 1 {
		if r.Has(right) {
			list = append(list, right)
		}
	}
	return list
}

// Can reports whether a member has a right now. Under a tribe it asks the tribe.
func Can(v entity.Viewer, m *pb.Member, right pb.Right_Kind) bool { return RightsOf(v, m).Has(right) }

// Require returns the caller's member row, or an error if they are not a member or lack a right.
func Require(v entity.Viewer, right pb.Right_Kind) (*pb.Member, error) {
	me, err := RequireMember(v)
	switch {
	case err != nil && IsThread(v):
		return requireInThread(v, right)
	case err != nil:
		return nil, err
	}
	return me, RequireRight(v, me, right)
}

// RequireRight returns an error that says why a member lacks a right, if they do.
func RequireRight(v entity.Viewer, m *pb.Member, right pb.Right_Kind) error {
	if Can(v, m, right) {
		return nil
	}
	switch info := Of(v); {
	case IsThread(v) && right == pb.Right_SEND:
		return cmp.Or(RequireCommenter(ParentPostAccess(v, m.UserId)), ErrPostNotFound)
	case IsThread(v):
		return entity.Errorf(entity.Denied, "you cannot %s", describeRight(right))
	case info.GetFrozen():
		return entity.Errorf(entity.Denied, "this tribe was dissolved: you can still read, but you cannot %s", describeRight(right))
	case restricted(v, m).Has(right):
		return entity.Errorf(entity.Denied, "a moderator has restricted you: you cannot %s", describeRight(right))
	case Denied(v, m).Has(right):
		return entity.Errorf(entity.Denied, "your role does not let you %s", describeRight(right))
	case granted(info, m).Has(right):
		return entity.Errorf(entity.Denied, "the tribe does not let you %s", describeRight(right))
	case !rankRights(info.GetPermissions(), pb.Role_ADMIN).Has(right):
		return entity.Errorf(entity.Denied, "only the owner can %s", describeRight(right))
	}
	return entity.Errorf(entity.Denied, "only admins can %s", describeRight(right))
}

// RequireNotDenied returns an error if a right was taken from a member. It accepts those whom nobody has given it.
func RequireNotDenied(v entity.Viewer, m *pb.Member, right pb.Right_Kind) error {
	if Denied(v, m).Has(right) || Of(v).GetParentId() != 0 && m.UserId != "" && deniedByTribe(v, m).Has(right) {
		return RequireRight(v, m, right)
	}
	return nil
}

// RequireOwner returns an error unless a member is the owner. act completes the sentence "only the owner can …".
func RequireOwner(m *pb.Member, act string) error {
	if m.Role != pb.Role_OWNER {
		return entity.Errorf(entity.Denied, "only the owner can %s", act)
	}
	return nil
}

// RightsOf returns all that a member may do now. A former member may do nothing. In a thread, the tribe or the page decides.
func RightsOf(v entity.Viewer, m *pb.Member) Rights {
	info := Of(v)
	switch {
	case info.GetType() == pb.Conversation_THREAD && m.GetUserId() != "":
		return NewRights(ParentPostAccess(v, m.UserId).GetRights()...)
	case !isCurrent(m):
		return 0
	}
	rights := granted(info, m) &^ denied(v, info, m)
	if info.ParentId != 0 && m.UserId != "" {
		if ModeratesParentTribe(v, m.UserId) {
			rights |= NewRights(pb.Right_DELETE_MESSAGES)
		}
		rights &^= deniedByTribe(v, m)
	}
	return rights
}

// LocalRights is RightsOf without what a tribe above takes away. It asks nobody.
func LocalRights(v entity.Viewer, m *pb.Member) Rights {
	if !isCurrent(m) {
		return 0
	}
	return granted(Of(v), m) &^ Denied(v, m)
}

// Denied returns the rights that were taken from a member here. They also lack these in everything under a tribe.
func Denied(v entity.Viewer, m *pb.Member) Rights { return denied(v, Of(v), m) }

// DeniedInGroups returns what a member of a tribe lacks in its groups: also what it withholds from all members. Who may post says nothing of who may chat.
func DeniedInGroups(v entity.Viewer, m *pb.Member) Rights {
	return Denied(v, m) | defaultRights&^granted(Of(v), m)
}

func granted(info *pb.Conversation, m *pb.Member) Rights {
	rights := rankRights(info.GetPermissions(), m.GetRole())
	if len(m.GetRoles()) == 0 || m.Role < pb.Role_ADMIN && hidesMembers(info) { // What a subscriber did would show them.
		return rights
	}
	for _, role := range info.Roles {
		if slices.Contains(m.Roles, role.Id) {
			rights |= NewRights(role.Allows...)
		}
	}
	return rights
}

func rankRights(p *pb.Permissions, rank pb.Role) Rights {
	rights := defaultRights
	if rank >= pb.Role_ADMIN {
		rights |= ModeratorRights
	} else {
		rights &^= NewRights(p.GetWithheld()...)
	}
	for _, one := range [...]struct {
		right pb.Right_Kind
		least pb.Role
	}{{pb.Right_SEND, p.GetSend()}, {pb.Right_INVITE, p.GetInvite()}, {pb.Right_CHANGE_INFO, p.GetChangeInfo()}, {pb.Right_PIN, p.GetPin()}} {
		if rank >= one.least {
			rights |= 1 << one.right
		}
	}
	return rights
}

func denied(v entity.Viewer, info *pb.Conversation, m *pb.Member) (rights Rights) {
	if info.GetFrozen() {
		rights = ^ModeratorRights
	}
	if m.GetRole() == pb.Role_OWNER {
		return rights
	}
	if len(m.GetRoles())+len(m.GetLapsedRoles()) > 0 {
		for _, role := range info.Roles {
			if HasRole(m, role.Id) {
				rights |= NewRights(role.Denies...)
			}
		}
	}
	return rights | restricted(v, m)
}

func restricted(v entity.Viewer, m *pb.Member) Rights {
	r := m.GetRestriction()
	if r == nil || r.Until != 0 && r.Until <= v.Now().UnixMilli() {
		return 0
	}
	return NewRights(r.Denies...)
}

// ModeratesParentTribe reports whether this is a group of a tribe, and somebody moderates that tribe.
func ModeratesParentTribe(v entity.Viewer, user string) bool {
	return Of(v).GetParentId() != 0 && ParentTribeStatus(v, user).GetModerates()
}

// deniedByTribe returns what the tribe takes from a member of one of its groups. Without an answer it is everything.
func deniedByTribe(v entity.Viewer, m *pb.Member) Rights {
	if above := ParentTribeStatus(v, m.UserId); above.GetRole() != pb.Role_ROLE_UNSPECIFIED {
		return NewRights(above.Denied...)
	}
	return ^Rights(0)
}

// ParentTribeStatus asks the tribe of a group what somebody is there. Without an answer it is nil.
func ParentTribeStatus(v entity.Viewer, user string) *pb.TribeMemberStatusResponse {
	above, _ := entity.Ask[*pb.TribeMemberStatusResponse](v, &pb.TribeMemberStatusRequest{ConversationId: Of(v).ParentId, UserId: user})
	return above
}
