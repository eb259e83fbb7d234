package conversation

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// HidesMembers reports whether members cannot see each other. In a channel they only see
// its admins, and on a page only its owner.
func HidesMembers(v entity.Viewer) bool { return hidesMembers(Of(v)) }

func hidesMembers(info *pb.Conversation) bool {
	is := info.GetType()
	return is == pb.Conversation_CHANNEL || is == pb.Conversation_PAGE
}

// SeesMembers reports whether a member can see all others.
func SeesMembers(v entity.Viewer, m *pb.Member) bool {
	return !HidesMembers(v) || m.GetRole() >= pb.Role_ADMIN
}

// Name returns the user id of a current or former member by their number, or "".
func Name(v entity.Viewer, number uint32) string { return name(v, number) }
