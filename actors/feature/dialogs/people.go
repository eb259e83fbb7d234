package dialogs

import (
	"cmp"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxPeopleBytes is the part of a page that is reserved for people, if the request wants
	// them. It is enough for 300 people with names of usual length.
	maxPeopleBytes = 32 << 10

	// personAsks is the number of queries for one person: whether both are acquainted in the
	// group, and in its tribe, and their card.
	personAsks = 3
	// stateAsks is the number for one dialog: its state, and in a group of a tribe what the tribe denies.
	stateAsks = 2
)

// pageBudget holds the size limit of a page, and the number of queries per dialog.
type pageBudget struct {
	bytes int // for all dialogs together
	asks  int // for one dialog in the page and the person whom it names
}

func budgetFor(people bool) pageBudget {
	if people {
		return pageBudget{entity.MaxPageBytes - maxPeopleBytes, stateAsks + personAsks}
	}
	return pageBudget{entity.MaxPageBytes, stateAsks}
}

// peopleIn returns the cards of the people whom dialogs name, beginning with the caller's own.
func peopleIn(v *entity.View, dialogs []*pb.DialogItem) (people []*pb.PersonItem) {
	who := []user.CardQuery{{UserID: v.Caller().User}}
	known := map[string]bool{"": true, v.Caller().User: true} // The last message has no author if it is not signed.
	for _, d := range dialogs {
		one := user.CardQuery{UserID: cmp.Or(d.Peer, d.GetInfo().GetPageOf())}
		if one.UserID == "" {
			one = user.CardQuery{UserID: d.GetState().GetLast().GetBy(), Via: d.ConversationId}
		}
		if !known[one.UserID] {
			known[one.UserID] = true
			who = append(who, one)
		}
	}
	bytes := 0
	for _, card := range user.Cards(v, who) {
		if card.Reply == nil {
			continue
		}
		if bytes += card.Reply.SizeVT(); bytes > maxPeopleBytes {
			break
		}
		people = append(people, card.Reply)
	}
	return people
}
