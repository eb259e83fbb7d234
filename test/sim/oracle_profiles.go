package sim

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planUsername plans calls that claim, look up and release a username. Random calls rarely use the
// caller's own username.
func (d *driver) planUsername() {
	me := d.caller(false)
	name := "garden_" + me.User
	d.planFor(me.Tenant, me.User, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: name})
	d.pause()
	d.planFor(me.Tenant, d.pick(userIDs...), "Profiles.Find", &pb.FindNameRequest{Username: name})
	d.planFor(me.Tenant, me.User, "Profiles.DropName", &pb.DropNameRequest{Username: name})
}

// checkCards checks that a blocked user sees only names and approximate presence on the blocker's card. It
// returns a failure message or "".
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
