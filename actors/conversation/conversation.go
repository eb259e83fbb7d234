// Package conversation holds the state and rules that all conversation features share: members,
// roles, rights, and which part of the log each member may read. It defines no RPCs.
//
// Membership is in members.go, ranks.go, rights.go and direct_sides.go. Visibility is in log.go,
// posts.go, public_chats.go, threads.go, albums.go and bots.go. Content validation is in content.go,
// files.go and markup.go. egress.go decides what may be sent to a model or a translator.
package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The tables of a conversation. Only this package writes Members, Numbers, CurrentMembers and
// Admins, so that they stay consistent.
var (
	Info           = entity.OneRow[pb.Conversation]()
	Members        = entity.TableBy[pb.MemberKey]()        // current and former members
	CurrentMembers = entity.TableBy[pb.CurrentMemberKey]() // current members only
	Admins         = entity.TableBy[pb.AdminKey]()         // current admins, and the owner
	Numbers        = entity.TableBy[pb.MemberNumberKey]()

	// Bans and Attributes are written by the groups feature.
	Bans       = entity.TableBy[pb.BanKey]()
	Attributes = entity.TableBy[pb.MemberAttributesKey]()

	Tribes = entity.OneRow[pb.Tribe]() // written by the tribes feature

	Hidden       = entity.TableBy[pb.HiddenMessageKey]()
	HiddenCounts = entity.TableBy[pb.HiddenCountKey]()
	// UnsignedPosts stores the authors of a channel's unsigned posts. Only erasure may read it.
	UnsignedPosts = entity.TableBy[pb.UnsignedPostKey]()
)

// Of returns the conversation's properties, or nil if it does not exist. The getters are safe to call on
// nil.
func Of(v entity.Viewer) *pb.Conversation {
	info, _ := Info.Get(v)
	return info
}

// RequireMember returns the caller's member row, or an error if they are not a current
// member.
func RequireMember(v entity.Viewer) (*pb.Member, error) {
	m := lookupMember(v, v.Caller())
	switch {
	case isCurrent(m) && entity.IsBot(m.UserId):
		return m, requireBotAccess(v, m)
	case isCurrent(m):
		return m, nil
	case len(m.GetReadable()) > 0 && Of(v).GetType() == pb.Conversation_DIRECT:
		return nil, errDirectChatClosed
	default:
		return nil, ErrNotFound
	}
}

// RequireReader is like RequireMember, but also accepts former members, who can still read the messages
// from before they left.
func RequireReader(v entity.Viewer) (*pb.Member, error) {
	m := participant(v, v.Caller())
	if len(m.GetReadable()) == 0 {
		return nil, ErrNotFound
	}
	return m, nil
}

// RequireMemberOrBlocker is like RequireMember, but also accepts a user who has blocked their peer in a
// direct conversation. Such a user can revoke or protect their messages without unblocking the peer.
func RequireMemberOrBlocker(v entity.Viewer) (*pb.Member, error) {
	if Of(v).GetType() == pb.Conversation_DIRECT && !HasPendingRequest(v, lookupMember(v, v.Caller())) {
		return RequireReader(v)
	}
	return RequireMember(v)
}

// RequireSender returns the caller's member row, or an error if they may not send messages.
func RequireSender(v entity.Viewer) (*pb.Member, error) { return Require(v, pb.Right_SEND) }

// Member returns the row of a current or former member, or nil, and reports whether the membership is
// current.
func Member(v entity.Viewer, userID string) (*pb.Member, bool) {
	m := lookupMember(v, v.Person(userID))
	return m, isCurrent(m)
}

// lookupMember returns the row of a current or former member, or nil. In a dissolved conversation it
// returns everyone as a former member, even if the stored row has not been updated yet.
func lookupMember(v entity.Viewer, c entity.Caller) *pb.Member {
	if c.IsTenant() {
		return tenantMember(v)
	}
	m, ok := Members.Get(v, pb.MemberKey{User: c.Number})
	if !ok || m.UserId != c.User { // Guard against user number collisions.
		return nil
	}
	info := Of(v)
	if at := info.GetDissolvedAt(); at != 0 && isCurrent(m) {
		m = m.CloneVT()
		closeAt(m, at)
	}
	if info.GetDeleted() && info.Type != pb.Conversation_THREAD {
		return lastEventOnly(m)
	}
	return m
}

// tenantMember returns a synthetic owner, with no member number or stored row, for a server key that acts
// as the tenant. Only methods with the as_tenant option have such callers.
func tenantMember(v entity.Viewer) *pb.Member {
	if info := Of(v); info == nil || info.DissolvedAt != 0 || info.Type == pb.Conversation_ROOM || info.Type == pb.Conversation_SERVICE {
		return nil
	}
	return &pb.Member{Role: pb.Role_OWNER, Readable: []*pb.Interval{{From: 1}}}
}

func isCurrent(m *pb.Member) bool { return m.GetRole() != pb.Role_ROLE_UNSPECIFIED }

func memberKey(v entity.Viewer, userID string) pb.MemberKey {
	return pb.MemberKey{User: entity.UserNumber(v.Self().Tenant, userID)}
}
