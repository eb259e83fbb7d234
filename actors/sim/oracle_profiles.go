package sim

import (
	"fmt"

	"kith/actors/entity"
	"kith/actors/pb"
)

// planUsername plans that somebody takes a username, is looked for, and gives it up. Random calls seldom name the caller's own.
func (d *driver) planUsername() {
	me := d.caller(false)
	name := "garden_" + me.User
	d.planFor(me.Tenant, me.User, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: name})
	d.pause()
	d.planFor(me.Tenant, d.pick(userIDs...), "Profiles.Find", &pb.FindNameRequest{Username: name})
	d.planFor(me.Tenant, me.User, "Profiles.DropName", &pb.DropNameRequest{Username: name})
}

// checkCards describes the error in the cards that were returned to a user, or returns "". Whoever
// was blocked must see nothing but the names, and a presence that is rough.
func (o *oracle) checkCards(c *entity.Call, cards []*pb.PersonItem) string {
	for _, card := range cards {
		person := entity.User(c.Caller.Tenant, card.UserId)
		shown := card.Bio + card.Avatar
		if o.blocked[person][c.Caller.User] && (shown != "" || card.Presence.GetRoughly() == pb.Roughly_ROUGHLY_UNSPECIFIED) {
			return fmt.Sprintf("%s has blocked them, and is shown as %v", card.UserId, card)
		}
	}
	return ""
}
