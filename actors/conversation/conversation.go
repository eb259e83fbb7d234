// Package conversation holds the state and rules that all conversation features share: members,
// roles, rights, and which part of the log each member may read. It defines no RPCs.
//
// Membership is in members.go, ranks.go, rights.go and direct_sides.go. Visibility is in log.go,
// posts.go, threads.go and albums.go. Content validation is in content.go and files.go. egress.go
// decides what may be sent to a model or a translator.
package conversation

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// The tables of a conversation. Only this package writes Members, Numbers, CurrentMembers and
// Admins, so that they stay consistent.
var (
	Info           = entity.OneRow[pb.Conversation]()
	Members        = entity.TableBy[pb.MemberKey]()        // current and former members
	CurrentMembers = entity.TableBy[pb.CurrentMemberKey]() // current members only
	Admins         = entity.TableBy[pb.StaffKey]()         // current admins, and the owner
	Numbers        = entity.TableBy[pb.MemberNumberKey]()

	// The feature groups writes these.
	Bans       = entity.TableBy[pb.BanKey]()
	Attributes = entity.TableBy[pb.MemberAttributesKey]()

	Tribes = entity.OneRow[pb.Tribe]() // The feature tribes writes it.

	Hidden       = entity.TableBy[pb.HiddenMessageKey]()
	HiddenCounts = entity.TableBy[pb.HiddenCountKey]()
)

// Of returns the conversation's own row, or nil if it does not exist. The getters of nil
// return zero values.
func Of(v entity.Viewer) *pb.Conversation {
	info, _ := Info.Get(v)
	return info
}

// RequireMember returns the caller's member row, or an error if they are not a current
// member.
func RequireMember(v entity.Viewer) (*pb.Member, error) {
	m := lookupMember(v, v.Caller())
	switch {
	case isCurrent(m):
		return m, nil
	case len(m.GetReadable()) > 0 && Of(v).GetType() == pb.Conversation_DIRECT:
		return nil, entity.Errorf(entity.Denied, "you have closed this conversation: unblock the other person, or open it again")
	default:
		return nil, ErrNotFound
	}
}

// RequireReader is like RequireMember but also accepts former members, who may still read
// what was said while they were there.
func RequireReader(v entity.Viewer) (*pb.Member, error) {
	m := participant(v, v.Caller())
	if len(m.GetReadable()) == 0 {
		return nil, ErrNotFound
	}
	return m, nil
}

// RequireMemberOrBlocker is like RequireMember, but also accepts somebody who has blocked the other person of a
// direct conversation: they need not hear from them again to take back or protect their own words.
func RequireMemberOrBlocker(v entity.Viewer) (*pb.Member, error) {
	if Of(v).GetType() == pb.Conversation_DIRECT && !HasPendingRequest(v, lookupMember(v, v.Caller())) {
		return RequireReader(v)
	}
	return RequireMember(v)
}

// RequireSender returns the caller's member row, or an error if they may not send messages.
func RequireSender(v entity.Viewer) (*pb.Member, error) { return Require(v, pb.Right_SEND) }

// Member returns a current or former member by their user id, or nil, and whether they are
// a current one.
func Member(v entity.Viewer, userID string) (*pb.Member, bool) {
	m := lookupMember(v, v.Person(userID))
	return m, isCurrent(m)
}

// lookupMember returns the row of a current or former member, or nil. If the conversation was
// dissolved, the member has left, even if their stored row does not say so yet.
func lookupMember(v entity.Viewer, c entity.Caller) *pb.Member {
	if c.IsTenant() {
		return tenantMember(v)
	}
	m, ok := Members.Get(v, pb.MemberKey{User: c.Number})
	if !ok || m.UserId != c.User { // Another user with the same number is not a member.
		return nil
	}
	if at := Of(v).GetDissolvedAt(); at != 0 && isCurrent(m) {
		m = m.CloneVT()
		closeAt(m, at)
	}
	return m
}

// tenantMember returns what stands for a server key that acts as the tenant: an owner without a number and
// without a row. Only methods with the option as_tenant meet it.
func tenantMember(v entity.Viewer) *pb.Member {
	if info := Of(v); info == nil || info.DissolvedAt != 0 || info.Type == pb.Conversation_ROOM {
		return nil
	}
	return &pb.Member{Role: pb.Role_OWNER, Readable: []*pb.Interval{{From: 1}}}
}

func isCurrent(m *pb.Member) bool { return m.GetRole() != pb.Role_ROLE_UNSPECIFIED }

func memberKey(v entity.Viewer, userID string) pb.MemberKey {
	return pb.MemberKey{User: entity.UserNumber(v.Self().Tenant, userID)}
}
