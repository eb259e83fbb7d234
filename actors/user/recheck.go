package user

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A feature that ties two people together does two things about wrong ages. After an AgeChanged that is
// Rechecked, it passes all with whom the user has such a tie to Recheck. Before a RecheckRequest, it ends its
// ties with those whom FailingRecheck returns, no matter which feature has named them. What only allows something to
// somebody, such as a contact, needs neither: May lets nobody through who has given a false age to the user.

// RecheckBatch is the number of people in one request. Each takes up to 30 rows and five tells.
const RecheckBatch = 25

// Recheck has the ties judged again that somebody, whose age was wrong, has with some people.
func Recheck(tx *entity.Tx, whose entity.Ref, people []string) {
	for some := range slices.Chunk(people, RecheckBatch) {
		if req := (&pb.RecheckRequest{People: some}); whose == tx.Self() {
			tx.Continue(req)
		} else {
			tx.Tell(whose, req)
		}
	}
}

// FailingRecheck returns those people of a request who lose a tie with the user that begins with an act. Only a minor
// parts with anybody: with whoever has falsely claimed to be a minor, and with whoever they have not chosen and would not
// hear of now. A friend whom a rule has let in counts as none, so the order in which ties end does not matter.
func FailingRecheck(v entity.Viewer, req *pb.RecheckRequest, act pb.PrivacyAction) []string {
	if !IsMinor(v) || IsErased(v) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(req.People), func(id string) bool {
		other := Requester{Caller: v.Person(id), IgnoreAutoAccepted: true}
		return !req.FalseAge && (IsClose(v, other.Caller) || DecideContact(v, other, act) != ContactIgnored)
	})
}
