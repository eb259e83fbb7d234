package user

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A feature that ties two people together does two things about wrong ages. After an AgeChanged that is
// Rejudged, it passes all with whom the user has such a tie to Rejudge. Before a RejudgeRequest, it ends its
// ties with those whom Unfit returns, no matter which feature has named them. What only allows something to
// somebody, such as a contact, needs neither: May lets nobody through who has posed to the user.

// RejudgedAtOnce is the number of people in one request. Each takes up to 30 rows and five tells.
const RejudgedAtOnce = 25

// Rejudge has the ties judged again that somebody, whose age was wrong, has with some people.
func Rejudge(tx *entity.Tx, whose entity.Ref, people []string) {
	for some := range slices.Chunk(people, RejudgedAtOnce) {
		if req := (&pb.RejudgeRequest{People: some}); whose == tx.Self() {
			tx.Continue(req)
		} else {
			tx.Tell(whose, req)
		}
	}
}

// Unfit returns those people of a request who lose a tie with the user that begins with an act. Only a minor
// parts with anybody: with whoever has posed as a minor, and with whoever they have not chosen and would not
// hear of now. A friend whom a rule has let in counts as none, so the order in which ties end does not matter.
func Unfit(v entity.Viewer, req *pb.RejudgeRequest, act pb.Act) []string {
	if !Minor(v) || IsErased(v) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(req.People), func(id string) bool {
		other := Other{Caller: v.Person(id), Unchosen: true}
		return !req.Posed && (IsClose(v, other.Caller) || Approached(v, other, act) != Ignored)
	})
}
