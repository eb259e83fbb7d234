package conversation

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// This file decides what a member may do. The rank (member, admin or owner) and custom roles grant rights.
// Custom roles, restrictions and the parent tribe deny rights, and a denial overrides any grant. Only the
// parent tribe can deny a right to the owner.

// Rights is a bit set of rights. Rows and responses use lists instead, for readability.
type Rights uint64

const (
	// defaultRights are the rights that every member has unless they are withheld or denied.
	defaultRights Rights = 1<<pb.Right_SEND_IMAGES | 1<<pb.Right_SEND_VIDEOS | 1<<pb.Right_SEND_VOICE | 1<<pb.Right_SEND_FILES |
		1<<pb.Right_SEND_POLLS | 1<<pb.Right_SEND_LINKS | 1<<pb.Right_REACT | 1<<pb.Right_COMMENT | 1<<pb.Right_ORGANISE | 1<<pb.Right_ADD_TO_ALBUMS
	// ModeratorRights are the rights to manage other members and the conversation. The admin rank grants
	// all of them.
	ModeratorRights Rights = 1<<pb.Right_APPROVE | 1<<pb.Right_DELETE_MESSAGES | 1<<pb.Right_RESTRICT | 1<<pb.Right_BAN |
		1<<pb.Right_SEE_LOG | 1<<pb.Right_CHANGE_SETTINGS | 1<<pb.Right_MANAGE_ROLES
)

const lastRight = pb.Right_MENTION_ALL

// describeRight returns right as an error parameter whose text completes "you cannot …".
func describeRight(right pb.Right_Kind) entity.Label {
	text := [lastRight + 1]string{
		pb.Right_SEND:            "send messages here",
		pb.Right_SEND_IMAGES:     "send photos here",
		pb.Right_SEND_VIDEOS:     "send videos here",
		pb.Right_SEND_VOICE:      "send voice messages here",
		pb.Right_SEND_FILES:      "send files here",
		pb.Right_SEND_POLLS:      "create polls here",
		pb.Right_SEND_LINKS:      "send links here",
		pb.Right_REACT:           "react to messages here",
		pb.Right_COMMENT:         "comment here",
		pb.Right_INVITE:          "invite users",
		pb.Right_PIN:             "pin messages",
		pb.Right_CHANGE_INFO:     "change the name, photo and announcement",
		pb.Right_APPROVE:         "approve join requests",
		pb.Right_DELETE_MESSAGES: "delete other members' messages",
		pb.Right_RESTRICT:        "restrict members",
		pb.Right_BAN:             "remove members",
		pb.Right_SEE_LOG:         "view the admin log",
		pb.Right_CHANGE_SETTINGS: "change the settings",
		pb.Right_MANAGE_ROLES:    "manage roles",
		pb.Right_ORGANISE:        "create events here",
		pb.Right_ADD_TO_ALBUMS:   "add to albums here",
		pb.Right_MENTION_ALL:     "mention all members",
	}[right]
	return entity.Label{Value: right, Text: text}
}

// NewRights returns the set of the listed rights, ignoring unknown values.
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

// List returns the rights in numeric order.
func (r Rights) List() (list []pb.Right_Kind) {
	for right := range lastRight + 1 {
		if r.Has(right) {
			list = append(list, right)
		}
	}
	return list
}

// Can reports whether m currently has right. In a thread or a tribe's group, it queries the parent.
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

// RequireRight returns nil if m has right, and otherwise an error that explains why not.
func RequireRight(v entity.Viewer, m *pb.Member, right pb.Right_Kind) error {
	if Can(v, m, right) {
		return nil
	}
	switch info := Of(v); {
	case IsThread(v) && right == pb.Right_SEND:
		return cmp.Or[error](RequireCommenter(ParentPostAccess(v, m.UserId)), ErrPostNotFound)
	case IsThread(v):
		return errRightRequired.With(describeRight(right))
	case info.GetFrozen():
		return errTribeReadOnly.With(describeRight(right))
	case restricted(v, m).Has(right):
		return errMemberRestricted.With(describeRight(right))
	case Denied(v, m).Has(right):
		return errRightDeniedByRole.With(describeRight(right))
	case GrantedRights(info, m).Has(right):
		return errRightDeniedByTribe.With(describeRight(right))
	case !RankRights(info.GetPermissions(), pb.Role_ADMIN).Has(right):
		return errRightRequiresOwner.With(describeRight(right))
	}
	return errRightRequiresAdmin.With(describeRight(right))
}

// RequireNotDenied returns an error if right is explicitly denied to m. Unlike RequireRight, it accepts a
// member who was merely never granted the right.
func RequireNotDenied(v entity.Viewer, m *pb.Member, right pb.Right_Kind) error {
	if Denied(v, m).Has(right) || Of(v).GetParentId() != 0 && m.UserId != "" && deniedByTribe(ParentTribeStatus(v, m.UserId)).Has(right) {
		return RequireRight(v, m, right)
	}
	return nil
}

// RequireOwner returns an error unless m is the owner.
func RequireOwner(m *pb.Member) error {
	if m.Role != pb.Role_OWNER {
		return errNotConversationOwner
	}
	return nil
}

// RightsOf returns m's effective rights. Former members have none. In a thread, the rights come from the
// parent tribe or page.
func RightsOf(v entity.Viewer, m *pb.Member) Rights {
	info := Of(v)
	switch {
	case info.GetType() == pb.Conversation_THREAD && m.GetUserId() != "":
		return NewRights(ParentPostAccess(v, m.UserId).GetRights()...)
	case !isCurrent(m):
		return 0
	}
	rights := GrantedRights(info, m) &^ denied(v, info, m)
	if info.ParentId != 0 && m.UserId != "" {
		status := ParentTribeStatus(v, m.UserId)
		if status.GetModerates() {
			rights |= NewRights(pb.Right_DELETE_MESSAGES)
		}
		rights &^= deniedByTribe(status)
	}
	return rights
}

// LocalRights is like RightsOf, but ignores the parent tribe and so queries no other entity.
func LocalRights(v entity.Viewer, m *pb.Member) Rights {
	if !isCurrent(m) {
		return 0
	}
	return GrantedRights(Of(v), m) &^ Denied(v, m)
}

// Denied returns the rights that this conversation denies to m. A tribe's denials also apply in its groups
// and threads.
func Denied(v entity.Viewer, m *pb.Member) Rights { return denied(v, Of(v), m) }

// DeniedInGroups returns the rights that a tribe member lacks in the tribe's groups: the member's denials
// plus the rights that the tribe withholds. Limiting who may post in the tribe does not affect its groups.
func DeniedInGroups(v entity.Viewer, m *pb.Member) Rights {
	return Denied(v, m) | defaultRights&^GrantedRights(Of(v), m)
}

// GrantedRights returns the rights that m's rank and custom roles grant, before any denials.
func GrantedRights(info *pb.Conversation, m *pb.Member) Rights {
	rights := RankRights(info.GetPermissions(), m.GetRole())
	if len(m.GetRoles()) == 0 || m.Role < pb.Role_ADMIN && hidesMembers(info) { // Using a custom role would reveal a subscriber's identity.
		return rights
	}
	for _, role := range info.Roles {
		if slices.Contains(m.Roles, role.Id) {
			rights |= NewRights(role.Allows...)
		}
	}
	return rights
}

// RankRights returns the rights that a rank grants under a conversation's permissions.
func RankRights(p *pb.Permissions, rank pb.Role) Rights {
	rights := defaultRights
	if rank >= pb.Role_ADMIN {
		rights |= ModeratorRights | 1<<pb.Right_MENTION_ALL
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

// ModeratesParentTribe reports whether this group belongs to a tribe that user moderates.
func ModeratesParentTribe(v entity.Viewer, user string) bool {
	return Of(v).GetParentId() != 0 && ParentTribeStatus(v, user).GetModerates()
}

// deniedByTribe returns the rights that the parent tribe denies to a user. It returns all rights if status
// is nil or the user is not in the tribe.
func deniedByTribe(status *pb.TribeMemberStatusResponse) Rights {
	if status.GetRole() != pb.Role_ROLE_UNSPECIFIED {
		return NewRights(status.Denied...)
	}
	return ^Rights(0)
}

// ParentTribeStatus returns user's status in the group's parent tribe, or nil if the tribe rejects the query.
func ParentTribeStatus(v entity.Viewer, user string) *pb.TribeMemberStatusResponse {
	return entity.AskOptional[*pb.TribeMemberStatusResponse](v, &pb.TribeMemberStatusRequest{ConversationId: Of(v).ParentId, UserId: user})
}
