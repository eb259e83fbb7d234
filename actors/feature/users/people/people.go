// Package people returns user cards: the profile fields that the caller may see, and the actions
// they may take. The target's entity decides with user.May, and user.Cards adds the caller's own
// data, such as a contact name.
package people

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the People service.
var Feature = entity.Feature{Name: "people", Parts: []entity.Part{
	entity.Query(get),
	entity.Query(preview),
	entity.Query(card),
	entity.Query(status),
	entity.Query(acquainted),
	entity.Query(quotaUsed),
	entity.Command(spendQuota),
}}

var publicUsernames = policy.NewBool("public_usernames", false, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": true},
	About:    "shows an adult's username to every user. If false, and for minors, only users who may message them see it."})

func get(v *entity.View, req *pb.GetPeopleRequest) (*pb.GetPeopleResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	if len(req.UserIds) > entity.MaxPeople {
		return nil, entity.ErrTooManyItems.With("user_ids", entity.MaxPeople)
	}
	who := make([]user.CardQuery, len(req.UserIds))
	for i, id := range req.UserIds {
		who[i] = user.CardQuery{UserID: id, Via: req.ConversationId}
	}
	resp := &pb.GetPeopleResponse{}
	for i, one := range user.AvailableCards(v, who) {
		switch {
		case one.Err != nil && one.Err.Code == entity.Damaged: // One corrupted user must not fail the whole request.
			resp.People = append(resp.People, &pb.PersonItem{UserId: who[i].UserID})
		case one.Err != nil:
			return nil, one.Err
		case one.Reply != nil:
			resp.People = append(resp.People, one.Reply)
		default:
			resp.Partial = true
		}
	}
	return resp, nil
}

// card runs on the user whose card is requested.
func card(v *entity.View, req *pb.CardRequest) (*pb.CardResponse, error) {
	if a := v.Policy().Assistant(req.UserId); a != nil {
		return &pb.CardResponse{
			Person: &pb.PersonItem{
				UserId:    a.UserId,
				FirstName: a.Name,
				Bio:       a.About,
				MayWrite:  true,
				MayInvite: true,
				Assistant: true,
			},
		}, nil
	}
	if account, _ := user.Accounts.Get(v); account.GetUserId() != req.UserId {
		return &pb.CardResponse{}, nil // The user does not exist, or another ID hashes to the same number.
	}
	who := user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted || req.Direct && user.HasDirect(v, v.Caller())}
	return &pb.CardResponse{Person: show(v, req.UserId, func(act pb.PrivacyAction) user.Decision { return user.May(v, who, act) })}, nil
}

func status(v *entity.View, req *pb.PersonStatusRequest) (*pb.PersonStatusResponse, error) {
	other := v.Caller()
	if req.Towards != "" {
		other = v.Person(req.Towards)
	}
	resp := user.Status(v, other)
	resp.ProviderSessionEnded = user.ProviderSessionEnded(v)
	if v.Caller().Ref() == v.Self() { // Only the user's own scheduled messages need this row.
		own, _ := user.Credentials.Get(v)
		resp.ReclaimedAt = own.GetReclaimedAt()
		resp.ReclaimedBy = own.GetReclaimedBy()
	}
	return resp, nil
}

func preview(v *entity.View, req *pb.PreviewPersonRequest) (*pb.PreviewPersonResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	decide, err := user.Evaluator(v, req.UserId, req.As, req.ConversationId)
	if err != nil {
		return nil, err
	}
	return &pb.PreviewPersonResponse{Person: show(v, v.Caller().User, decide)}, nil
}

// show builds the user's card, including only what decide allows.
//
// The username appears only with may_write, so that it reveals nothing more. If every card had it, a failed search
// for it would identify a minor. If only minors' cards lacked it, the card would.
func show(v *entity.View, userID string, decide func(pb.PrivacyAction) user.Decision) *pb.PersonItem {
	p, _ := user.Profiles.Get(v)
	marked, _ := user.Marks.Get(v)
	card := &pb.PersonItem{
		UserId: userID, FirstName: p.GetFirstName(), LastName: p.GetLastName(),
		MayWrite: decide(pb.PrivacyAction_SEND_MESSAGE).Allowed, MayInvite: decide(pb.PrivacyAction_INVITE).Allowed, Mark: marked.GetMark(),
	}
	for _, f := range p.GetCustomFields() {
		card.CustomFields = append(card.CustomFields, f.CloneVT())
	}
	// By default, strangers see no usernames, because a failed username search would reveal a minor.
	if card.MayWrite || publicUsernames.Of(v) && !user.IsMinor(v) {
		card.Username = p.GetUsername()
	}
	shown := func(said string, act pb.PrivacyAction) string {
		if said == "" || !decide(act).Allowed { // Most fields are empty, so skip reading their privacy rules.
			return ""
		}
		return said
	}
	card.Avatar = shown(p.GetAvatar(), pb.PrivacyAction_SEE_PROFILE)
	card.Bio = shown(p.GetBio(), pb.PrivacyAction_SEE_BIO)
	card.PhoneNumber = shown(p.GetPhoneNumber(), pb.PrivacyAction_SEE_NUMBER)
	if user.GenderAndInterests.Of(v) {
		card.Gender = shown(p.GetGender(), pb.PrivacyAction_SEE_GENDER)
	}
	if follows, ok := user.FollowCounts.Get(v); ok && decide(pb.PrivacyAction_SEE_FOLLOWS).Allowed {
		card.Followers = follows.GetFollowers()
		card.Followed = follows.GetFollowed()
	}
	seen, _ := user.LastSeen.Get(v)
	card.Presence = &pb.PersonPresence{Online: v.Online(), LastSeen: seen.GetAt(), Status: seen.GetStatus()}
	if d := decide(pb.PrivacyAction_SEE_PRESENCE); !d.Allowed {
		if d.Since != 0 && (v.Online() || seen.GetAt() > d.Since) { // To hide a block, make the user appear offline since it began.
			card.Presence = &pb.PersonPresence{LastSeen: d.Since}
		}
		card.Presence = user.ApproximatePresence(v.Now(), card.Presence)
	}
	return card
}

func acquainted(v *entity.View, req *pb.AcquaintedRequest) (*pb.AcquaintedResponse, error) {
	me, err := conversation.RequireMember(v)
	switch most := conversation.MaxAcquainted.Of(v); {
	case err != nil:
		return nil, err
	case conversation.HidesMembers(v):
		return nil, errSubscribersNotAcquainted
	case conversation.Of(v).GetAsked() != 0, conversation.Of(v).GetSilent() != 0:
		return &pb.AcquaintedResponse{}, nil // The recipient of this direct conversation has not responded yet.
	case int(conversation.Of(v).Members) > most && !req.ForGroup:
		return nil, errGroupTooLargeForAcquaintance.With(most)
	}
	others := slices.DeleteFunc(slices.Clone(req.UserIds), func(id string) bool {
		_, there := conversation.Member(v, id)
		return !there || id == me.UserId
	})
	switch {
	case req.ForGroup:
	case !req.OfCaller:
		others = conversation.ActiveMembers(v, others)
	case conversation.ActiveMembers(v, []string{me.UserId}) == nil:
		others = nil
	}
	return &pb.AcquaintedResponse{UserIds: conversation.AcquaintedMembers(v, me, others)}, nil
}
