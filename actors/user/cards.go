package user

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Tables that make up a user's card. They are written by the profiles, presence, marks and pages features,
// respectively.
var (
	Profiles     = entity.OneRow[pb.Profile]()
	LastSeen     = entity.OneRow[pb.LastSeen]()
	Marks        = entity.OneRow[pb.PersonMark]()
	FollowCounts = entity.OneRow[pb.FollowCounts]()
)

// CardQuery identifies a user whose card is requested.
type CardQuery struct {
	UserID string
	Via    uint64 // a group that the user shares with the caller, or 0

	// Acquainted replaces Via if the group has already confirmed that the two are acquainted.
	Acquainted bool
}

// Cards returns the requested users' cards as the caller may see them. It must run on the caller's entity.
// The card of a missing or erased user has only UserId and Gone set.
func Cards(v *entity.View, who []CardQuery) []entity.Answer[*pb.PersonItem] {
	asks := make([]*pb.CardRequest, len(who))
	for i, w := range who {
		asks[i] = &pb.CardRequest{UserId: w.UserID, Direct: HasDirect(v, v.Person(w.UserID))}
		asks[i].Acquainted = w.Acquainted && !asks[i].Direct
	}
	resolveAcquaintance(v, who, asks)
	cards := make([]entity.Answer[*pb.PersonItem], len(who))
	for i, a := range entity.AskAll[*pb.CardResponse](v, asks) {
		cards[i].Err = a.Err
		if a.Reply.GetPerson() != nil {
			cards[i].Reply = addViewerFields(v, a.Reply.Person, asks[i])
		} else if a.Err == nil {
			cards[i].Reply = &pb.PersonItem{UserId: who[i].UserID, Gone: true}
		}
	}
	return cards
}

// AvailableCards is like Cards, but the answer is zero for a card that is unavailable. Only queries may call it.
func AvailableCards(v *entity.View, who []CardQuery) (cards []entity.Answer[*pb.PersonItem]) {
	if entity.IfAvailable(v, func() { cards = Cards(v, who) }) {
		return cards
	}
	return entity.Each(v, who, func(one CardQuery) (card entity.Answer[*pb.PersonItem]) {
		entity.IfAvailable(v, func() { card = Cards(v, []CardQuery{one})[0] })
		return card
	})
}

// resolveAcquaintance sets Acquainted in asks, using one query per distinct group.
func resolveAcquaintance(v *entity.View, who []CardQuery, asks []*pb.CardRequest) {
	var groups []*pb.AcquaintedRequest
	for i, w := range who {
		if w.Via == 0 || asks[i].Direct {
			continue
		}
		at := slices.IndexFunc(groups, func(g *pb.AcquaintedRequest) bool { return g.ConversationId == w.Via })
		if at < 0 {
			at = len(groups)
			groups = append(groups, &pb.AcquaintedRequest{ConversationId: w.Via})
		}
		groups[at].UserIds = append(groups[at].UserIds, w.UserID)
	}
	for g, known := range entity.AskAll[*pb.AcquaintedResponse](v, groups) {
		for i, w := range who { // The response is nil if the caller is not in the group.
			if w.Via == groups[g].ConversationId && slices.Contains(known.Reply.GetUserIds(), w.UserID) {
				asks[i].Acquainted = true
			}
		}
	}
}

// addViewerFields adds the fields that come from the caller's rows, such as friendship and the contact
// name. If the caller hides their presence from the card's user, that user's presence is made approximate
// in return.
func addViewerFields(v *entity.View, card *pb.PersonItem, known *pb.CardRequest) *pb.PersonItem {
	other := Requester{Caller: v.Person(card.UserId), Acquainted: known.Acquainted || known.Direct}
	card = card.CloneVT()
	card.Friend = IsFriend(v, other.Caller)
	card.Blocked = HasBlocked(v, other.Caller)
	if card.Blocked { // A blocked user could send messages through their bio. The name is kept to identify them.
		card.Bio = ""
		if entity.UsersMay(v, pb.Op_CHANGE_PROFILES) {
			card.CustomFields = nil
		}
	}
	card.ContactName = ContactName(v, other.Caller)
	if !May(v, other, pb.PrivacyAction_SEE_PRESENCE).Allowed {
		card.Presence = ApproximatePresence(v.Now(), card.Presence)
	}
	return card
}

// ContactName returns the name under which the user has saved another user, or nil.
func ContactName(v entity.Viewer, other entity.Caller) *pb.ContactName {
	c := contact(v, other)
	if c == nil {
		return nil
	}
	return &pb.ContactName{FirstName: c.FirstName, LastName: c.LastName}
}

// ApproximatePresence reduces p to a coarse value, such as "recently", for viewers who may not see the
// exact time.
func ApproximatePresence(now time.Time, p *pb.PersonPresence) *pb.PersonPresence {
	away := now.Sub(time.UnixMilli(p.GetLastSeen()))
	switch {
	case p.GetRoughly() != pb.Roughly_ROUGHLY_UNSPECIFIED:
		return p
	case p.GetOnline(), away <= 3*day:
		return &pb.PersonPresence{Roughly: pb.Roughly_RECENTLY}
	case away <= 7*day:
		return &pb.PersonPresence{Roughly: pb.Roughly_WITHIN_WEEK}
	case away <= 30*day:
		return &pb.PersonPresence{Roughly: pb.Roughly_WITHIN_MONTH}
	default:
		return &pb.PersonPresence{Roughly: pb.Roughly_LONG_AGO}
	}
}
