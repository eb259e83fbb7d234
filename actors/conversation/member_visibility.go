package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// HidesMembers reports whether members are hidden from each other. Only the admins of a channel and the
// owner of a page are visible.
func HidesMembers(v entity.Viewer) bool { return hidesMembers(Of(v)) }

func hidesMembers(info *pb.Conversation) bool {
	is := info.GetType()
	return is == pb.Conversation_CHANNEL || is == pb.Conversation_PAGE
}

// SeesMembers reports whether m can see the full member list.
func SeesMembers(v entity.Viewer, m *pb.Member) bool {
	return !HidesMembers(v) || m.GetRole() >= pb.Role_ADMIN
}

// Name returns the user ID for a member number, or "" if the member is unknown or erased.
func Name(v entity.Viewer, number uint32) string { return name(v, number) }
