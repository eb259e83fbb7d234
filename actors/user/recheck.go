package user

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A feature that creates relationships between users must handle age corrections with two hooks:
//   - After an AgeChanged event with Rechecked set, pass all related users to Recheck.
//   - Before a RecheckRequest from any feature, end the relationships with the users that FailingRecheck
//     returns.

// RecheckBatch limits the users in one RecheckRequest. Each costs up to 30 rows and 5 tells.
const RecheckBatch = 25

// Recheck reevaluates a user's relationships with the given user IDs after an age correction.
func Recheck(tx *entity.Tx, whose entity.Ref, people []string) {
	for some := range slices.Chunk(people, RecheckBatch) {
		if req := (&pb.RecheckRequest{People: some}); whose == tx.Self() {
			tx.Continue(req)
		} else {
			tx.Tell(whose, req)
		}
	}
}

// FailingRecheck returns the users in req whose relationship with this user, established through act, must
// end. Only minors lose relationships: with users who posed as minors, and with users who are not close
// and whose contact attempts would now be ignored. Automatically accepted friendships are disregarded, so
// the result does not depend on the order in which features end relationships.
//
// One rule serves all features, so that none can miss a kind of correction. It ends more than necessary, such as
// other minors' friend requests, and nothing returns if a privacy rule is later relaxed.
func FailingRecheck(v entity.Viewer, req *pb.RecheckRequest, act pb.PrivacyAction) []string {
	if !IsMinor(v) || IsErased(v) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(req.People), func(id string) bool {
		other := Requester{Caller: v.Person(id), IgnoreAutoAccepted: true}
		return !req.FalseAge && (IsClose(v, other.Caller) || DecideContact(v, other, act) != ContactIgnored)
	})
}
