package conversation

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// InviteSummaryRequest returns the query for the pb.InviteSummary of an invite link. conversationID is 0 for a personal
// link.
func InviteSummaryRequest(conversationID uint64, token string) proto.Message {
	if conversationID == 0 {
		return &pb.PreviewPersonalLinkRequest{Link: token}
	}
	return &pb.PreviewInviteLinkRequest{ConversationId: conversationID, Link: token}
}
