package conversation

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

var sponsoredMessages = policy.NewBool("sponsored_messages", false, policy.Setting[bool]{
	Profiles: map[string]bool{"dev": true},
	About:    "shows the operator's ads in large public channels, chosen by the channel's topic and language. Premium users and minors see none."})

// SponsoredSelfService controls whether users can buy ads.
var SponsoredSelfService = policy.NewBool("sponsored_self_service", false, policy.Setting[bool]{
	About: "lets users buy sponsored messages, which staff must approve. It implies sponsored_messages, and uses the Stripe account and " +
		"currency of the tenant's `premium` section."})

// ShowsAds reports whether large public channels have ads.
func ShowsAds(p policy.Provider) bool { return sponsoredMessages.Of(p) || SponsoredSelfService.Of(p) }

var errChannelRequired = entity.DefineError(entity.Invalid, "channel_required",
	"this is available only in channels")

// RequireChannel returns an error unless the conversation is a channel.
func RequireChannel(v entity.Viewer) error {
	if Of(v).GetType() != pb.Conversation_CHANNEL {
		return errChannelRequired
	}
	return nil
}

// NewChannel returns the properties of a new private channel.
func NewChannel(v entity.Viewer, name, description string) *pb.Conversation {
	return &pb.Conversation{
		Type: pb.Conversation_CHANNEL, CreatedAt: v.Now().UnixMilli(), Name: name, Announcement: description, JoinRule: pb.JoinRule_INVITED,
		Permissions: &pb.Permissions{Send: pb.Role_ADMIN, Invite: pb.Role_ADMIN, ChangeInfo: pb.Role_ADMIN, Pin: pb.Role_ADMIN},
	}
}
