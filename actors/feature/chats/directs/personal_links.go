package directs

import (
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A link's token is its owner's number and its creation time, sealed with linkPurpose. It therefore needs no index,
// and does not reveal the owner.
const linkPurpose = "personal link"

var personalLinks = entity.OneRow[pb.PersonalLink]()

func getLink(v *entity.View, _ *pb.GetPersonalLinkRequest) (*pb.GetPersonalLinkResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	admits, err := user.LinksAdmit(v, v.Caller().User)
	return &pb.GetPersonalLinkResponse{Token: currentToken(v), OpensChat: linkOpensChat(v), Admits: admits}, err
}

func createLink(tx *entity.Tx, _ *pb.CreatePersonalLinkRequest) (*pb.CreatePersonalLinkResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if old, ok := personalLinks.Get(tx); !ok || old.Revoked {
		personalLinks.Put(tx, &pb.PersonalLink{At: max(tx.Now().UnixMilli(), old.GetAt()+1)})
	}
	return &pb.CreatePersonalLinkResponse{Token: currentToken(tx)}, nil
}

// revokeLink keeps the row, so that the next link has another token even if the clock goes back.
func revokeLink(tx *entity.Tx, _ *pb.RevokePersonalLinkRequest) (*pb.RevokePersonalLinkResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if old, ok := personalLinks.Get(tx); ok && !old.Revoked {
		personalLinks.Put(tx, &pb.PersonalLink{At: old.At, Revoked: true})
	}
	return &pb.RevokePersonalLinkResponse{}, nil
}

func resolveLink(v *entity.View, req *pb.ResolvePersonalLinkRequest) (*pb.ResolvePersonalLinkResponse, error) {
	checked, err := askLinkOwner(v, req.Link)
	return checked.GetOwner(), err
}

func previewLink(v *entity.View, req *pb.PreviewPersonalLinkRequest) (*pb.InviteSummary, error) {
	checked, err := askLinkOwner(v, req.Link)
	return checked.GetSummary(), err
}

func askLinkOwner(v *entity.View, token string) (*pb.CheckPersonalLinkResponse, error) {
	owner, _ := entity.UnsealID(v, linkPurpose+v.Policy().LinkSecret, token)
	if owner == 0 {
		return nil, errPersonalLinkInvalid
	}
	return entity.Ask[*pb.CheckPersonalLinkResponse](v, &pb.CheckPersonalLinkRequest{User: owner, Link: token})
}

// checkLink runs on the link's owner. Its answer is the same for every caller, so it cannot reveal a block.
func checkLink(v *entity.View, req *pb.CheckPersonalLinkRequest) (*pb.CheckPersonalLinkResponse, error) {
	if !isWorkingLink(v, req.Link) {
		return nil, errPersonalLinkInvalid
	}
	account, _ := user.Accounts.Get(v)
	owner := &pb.ResolvePersonalLinkResponse{UserId: account.UserId, OpensChat: linkOpensChat(v)}
	summary := &pb.InviteSummary{Type: pb.Conversation_DIRECT, Inviter: account.UserId}
	if owner.OpensChat && !user.IsMinor(v) { // A minor looks like an adult who accepts no new chats.
		profile, _ := user.Profiles.Get(v)
		summary.Name = strings.TrimSpace(profile.GetFirstName() + " " + profile.GetLastName())
		uploader, _ := conversation.ParseFileRef(v, profile.GetAvatar())
		if uploader == v.Self().ID && user.MayAudience(v, pb.Audience_EVERYBODY, pb.PrivacyAction_SEE_PROFILE).Allowed {
			summary.Photo = profile.Avatar
		}
	}
	return &pb.CheckPersonalLinkResponse{Owner: owner, Summary: summary}, nil
}

// currentToken returns the token of the user's link, or "" if there is none.
func currentToken(v entity.Viewer) string {
	link, ok := personalLinks.Get(v)
	if !ok || link.Revoked {
		return ""
	}
	return entity.SealID(v, linkPurpose+v.Policy().LinkSecret, v.Self().ID, uint64(link.At))
}

func isWorkingLink(v entity.Viewer, token string) bool {
	link, ok := personalLinks.Get(v)
	owner, at := entity.UnsealID(v, linkPurpose+v.Policy().LinkSecret, token)
	return ok && !link.Revoked && owner == v.Self().ID && at == uint64(link.At) &&
		!user.IsErased(v) && !user.IsSuspended(v) && !user.IsLimited(v) && !user.ProviderSessionEnded(v)
}

// linkOpensChat reports whether a stranger with the user's link may message them.
func linkOpensChat(v entity.Viewer) bool {
	return user.MayIgnoringOverrides(v, user.Requester{HasLink: true}, pb.PrivacyAction_SEND_MESSAGE)
}

// acceptByLink accepts the conversation for the owner of an invite link. side is the side that their privacy rules
// give them. A closed side stays closed, but must look accepted, or the caller could detect a block.
func acceptByLink(tx *entity.Tx, ownerID string, side pb.Side) error {
	owner, open := conversation.Member(tx, ownerID)
	info := conversation.Info.Edit(tx)
	switch {
	case info.Asked != owner.Number && info.Silent != owner.Number:
		return nil
	case open && side == pb.Side_SIDE_UNSPECIFIED:
		conversation.EditMember(tx, ownerID, func(m *pb.Member) { m.Added = true }) // See closeForMinor.
		return openOwnSide(tx, owner)
	case open: // An exception refuses the caller, whose earlier request is still pending.
		return nil
	}
	wasAsked := info.Asked == owner.Number
	info.Asked, info.Silent = 0, 0
	conversation.Info.Put(tx, info)
	if wasAsked {
		conversation.NotifyRightsChanged(tx, conversation.Peer(tx, owner))
	}
	return nil
}
