package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// nearbyCells maps test cells in two districts to their expected public areas.
var nearbyCells = map[string]struct {
	area     string
	district uint64
}{
	"881fb4675bfffff": {"881fb4675bfffff", 557755190476799},
	"881fb46751fffff": {"881fb46751fffff", 557755190476799},
	"8808ed351bfffff": {"8708ed351ffffff", 157039036727295},
}

// planNearby plans a scenario in which two users become visible nearby, move, and search for each other.
func (d *driver) planNearby() {
	cell := func() string { return d.pick(slices.Sorted(maps.Keys(nearbyCells))...) }
	for range 2 {
		who := d.signInCaller(d.pick(userIDs...))
		for _, req := range []proto.Message{
			&pb.DeclareAgeRequest{BirthDate: "1990-05-31", Country: "US"},
			&pb.GiveConsentRequest{Purpose: "nearby", Version: 1}, &pb.ShowNearbyRequest{Cell: cell(), Minutes: 1 + d.w.rng.Uint32N(40)},
			&pb.GiveConsentRequest{Purpose: "interests", Version: 1}, &pb.SetInterestsRequest{Tags: []string{d.pick("chess", "go"), "a"}},
			&pb.MoveNearbyRequest{Cell: cell()}, &pb.FindNearbyRequest{},
			&pb.SetNearbyFiltersRequest{Filters: &pb.NearbyFilters{MaxKm: 25}}, &pb.RecheckNearbyRequest{},
		} {
			d.planned = append(d.planned, d.ownCall(who, req))
		}
	}
}

// recordNearbyCall checks the reply to a Nearby command and records whether the user is hidden.
func (o *oracle) recordNearbyCall(c *entity.Call, reply proto.Message) {
	const tick = 15 * 60 // seconds
	cell, area := "", ""
	switch reply := reply.(type) {
	case *pb.HideNearbyResponse:
		o.hidden[c.To] = true
	case *pb.ShowNearbyResponse:
		cell = c.Req.(*pb.ShowNearbyRequest).Cell
		area = reply.Area
		delete(o.hidden, c.To)
	case *pb.MoveNearbyResponse:
		cell = c.Req.(*pb.MoveNearbyRequest).Cell
		area = reply.Area
		if reply.From != 0 && uint64(reply.From)%(tick*1000) != c.To.ID%tick*1000 {
			o.w.fail("a move by %s becomes visible at %d, which is not the user's tick", c.Caller.User, reply.From)
		}
	}
	if want, known := nearbyCells[cell]; known && area != want.area {
		o.w.fail("%s is shown in %s, want %s", c.Caller.User, area, want.area)
	}
}

func (o *oracle) checkNearby(c *entity.Call, reply *pb.FindNearbyResponse) string {
	for _, p := range reply.People {
		if o.hidden[entity.User(c.To.Tenant, p.UserId)] {
			return p.UserId + " has hidden"
		}
		for _, of := range []entity.Ref{c.To, entity.User(c.To.Tenant, p.UserId)} {
			if len(p.Shared) > 0 && o.unmatched[of] {
				return fmt.Sprintf("%s is matched by interests, but %s has paused matching", p.UserId, of)
			}
		}
	}
	return ""
}

// compareDistricts checks at the end of a run that the district indexes list exactly the visible users,
// each in the correct area.
func (d *driver) compareDistricts() {
	var got, want []string
	for _, user := range userIDs {
		who := d.signInCaller(user)
		d.w.reg.WithView(d.w.check.durable, who, d.w.check.queryEnv(who.Ref()), func(v *entity.View) {
			if row, ok := entity.OneRow[pb.NearbyPosition]().Get(v); ok {
				want = append(want, user+" in "+row.Area)
			}
		})
	}
	for _, place := range nearbyCells {
		req := &pb.AroundRequest{District: place.district, Limit: 100}
		_, _ = fmt.Sscanf(place.area, "%x", &req.Area) // The areas in nearbyCells are valid.
		c := d.ownCall(d.signInCaller(userIDs[0]), req)
		for _, user := range d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To)).Reply.(*pb.AroundResponse).UserIds {
			got = append(got, user+" in "+place.area)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		d.w.fail("the district indexes contain %q, want %q", got, want)
	}
}
