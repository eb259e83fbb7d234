package user

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The tables of what a card shows. The feature profiles writes Profiles, the feature presence
// LastSeen, the feature marks Marks, and the feature pages FollowCounts.
var (
	Profiles     = entity.OneRow[pb.Profile]()
	LastSeen     = entity.OneRow[pb.LastSeen]()
	Marks        = entity.OneRow[pb.PersonMark]()
	FollowCounts = entity.OneRow[pb.FollowCounts]()
)

// CardQuery identifies a user whose card is requested.
type CardQuery struct {
	UserID string
	Via    uint64 // a group in which both may be acquainted, or 0
}

// Cards returns the cards of people as the caller may see them. The caller must be the user of
// this entity. Of people who do not exist, or not any more, they only say that.
func Cards(v *entity.View, who []CardQuery) []entity.Answer[*pb.PersonItem] {
	asks := make([]*pb.CardRequest, len(who))
	for i, w := range who {
		asks[i] = &pb.CardRequest{UserId: w.UserID, Direct: HasDirect(v, v.Person(w.UserID))}
	}
	resolveAcquaintance(v, who, asks)
	cards := make([]entity.Answer[*pb.PersonItem], len(who))
	for i, a := range entity.AskAll[*pb.CardResponse](v, asks) {
		if cards[i].Err = a.Err; a.Reply.GetPerson() != nil {
			cards[i].Reply = addViewerFields(v, a.Reply.Person, asks[i])
		} else if a.Err == nil {
			cards[i].Reply = &pb.PersonItem{UserId: who[i].UserID, Gone: true}
		}
	}
	return cards
}

// resolveAcquaintance asks each group once who is acquainted with the caller there.
func resolveAcquaintance(v *entity.View, who []CardQuery, asks []*pb.CardRequest) {
	var groups []*pb.AcquaintedRequest
	for i, w := range who {
		if w.Via == 0 || asks[i].Direct {
			continue
		}
		at := slices.IndexFunc(groups, func(g *pb.AcquaintedRequest) bool { return g.ConversationId == w.Via })
		if at < 0 {
			at, groups = len(groups), append(groups, &pb.AcquaintedRequest{ConversationId: w.Via})
		}
		groups[at].UserIds = append(groups[at].UserIds, w.UserID)
	}
	for g, known := range entity.AskAll[*pb.AcquaintedResponse](v, groups) {
		for i, w := range who { // The caller may not be in the group: then nobody is acquainted.
			if w.Via == groups[g].ConversationId && slices.Contains(known.Reply.GetUserIds(), w.UserID) {
				asks[i].Acquainted = true
			}
		}
	}
}

// addViewerFields adds to somebody's card what only the caller's own rows say. Whoever hides their
// presence from somebody sees the presence of that person only roughly.
func addViewerFields(v *entity.View, card *pb.PersonItem, known *pb.CardRequest) *pb.PersonItem {
	other := Requester{Caller: v.Person(card.UserId), Acquainted: known.Acquainted || known.Direct}
	card = card.CloneVT()
	card.Friend, card.Blocked = IsFriend(v, other.Caller), HasBlocked(v, other.Caller)
	if card.Blocked { // It would be a way to write to them. The name stays, or they would not know whom they have blocked.
		card.Bio = ""
	}
	if c := contact(v, other.Caller); c != nil {
		card.ContactName = &pb.ContactName{FirstName: c.FirstName, LastName: c.LastName}
	}
	if !May(v, other, pb.PrivacyAction_SEE_PRESENCE).Allowed {
		card.Presence = ApproximatePresence(v.Now(), card.Presence)
	}
	return card
}

// ApproximatePresence returns a presence as people get it who may not see it exactly.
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
