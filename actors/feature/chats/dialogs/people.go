package dialogs

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxPeopleBytes is the space that a page reserves for user cards, if requested. It fits about 300
	// typical cards.
	maxPeopleBytes = 32 << 10

	// personAsks is the query cost of one card: acquaintance in the group, acquaintance in its tribe, and
	// the card itself.
	personAsks = 3
	// stateAsks is the query cost of one dialog: its state, plus the parent tribe's denials.
	stateAsks = 2
)

// pageBudget holds the size limit of a page, and the number of queries per dialog.
type pageBudget struct {
	bytes int // total for all dialogs
	asks  int // per dialog, including its user card
}

func budgetFor(people bool) pageBudget {
	if people {
		return pageBudget{entity.MaxPageBytes - maxPeopleBytes, stateAsks + personAsks}
	}
	return pageBudget{entity.MaxPageBytes, stateAsks}
}

// peopleIn returns the caller's card, followed by the cards of the users that dialogs refer to.
func peopleIn(v *entity.View, dialogs []*pb.DialogItem, states pageStates) (people []*pb.PersonItem) {
	who := []user.CardQuery{{UserID: v.Caller().User}}
	known := map[string]bool{"": true, v.Caller().User: true} // An unsigned message has an empty author.
	for _, d := range dialogs {
		one := user.CardQuery{UserID: cmp.Or(d.Peer, d.GetInfo().GetPageOf())}
		if one.UserID == "" {
			one = user.CardQuery{UserID: d.GetState().GetLast().GetBy(), Via: d.ConversationId}
			if state := states[d.ConversationId]; state != nil {
				one.Via = 0
				one.Acquainted = state.AuthorAcquainted
			}
		}
		if !known[one.UserID] {
			known[one.UserID] = true
			who = append(who, one)
		}
	}
	bytes := 0
	for _, card := range user.AvailableCards(v, who) {
		if card.Reply == nil {
			continue
		}
		bytes += card.Reply.SizeVT()
		if bytes > maxPeopleBytes {
			break
		}
		people = append(people, card.Reply)
	}
	return people
}
