package sim

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// placePoints are points in two districts.
var placePoints = []struct {
	latitude, longitude float64
	district            uint64
}{{48.861, 2.336, 557755190476799}, {48.862, 2.337, 557755190476799}, {69.633, 18.91, 157039036727295}}

// planPlace plans a scenario in which admins put a conversation on the map and sometimes remove it, and a
// user searches the district.
func (d *driver) planPlace() {
	groups := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return !t.group || t.empty() })
	if len(groups) == 0 {
		return
	}
	d.conv = groups[d.w.rng.IntN(len(groups))]
	for _, user := range d.shuffledUsers() {
		if d.conv.roles[user] < pb.Role_ADMIN {
			continue
		}
		spot := placePoints[d.w.rng.IntN(len(placePoints))]
		until := int64(0)
		if d.oneIn(3) {
			until = d.w.core.Now().Add(time.Duration(1+d.w.rng.IntN(600)) * time.Second).UnixMilli()
		}
		hidden := !d.oneIn(8) // A group with visible history cannot be a place.
		d.plan(user, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.conv.ref.ID, JoinRule: pb.JoinRule_OPEN, HistoryHidden: &hidden})
		d.plan(user, "Places.Put", &pb.PutPlaceRequest{ConversationId: d.conv.ref.ID, Latitude: spot.latitude, Longitude: spot.longitude, Until: until})
		d.pause()
		if d.oneIn(4) {
			d.plan(user, "Places.Remove", &pb.RemovePlaceRequest{ConversationId: d.conv.ref.ID})
		}
		d.plan(d.pick(userIDs...), "Places.Around", &pb.AroundPlacesRequest{District: spot.district})
	}
}

func (o *oracle) checkPlaces(c *entity.Call, reply *pb.AroundPlacesResponse) string {
	for _, p := range reply.Places {
		if t := o.conversations[entity.Conversation(c.To.Tenant, p.ConversationId)]; t == nil || !t.group || t.empty() {
			return fmt.Sprintf("%d is not a non-empty group or channel in this tenant", p.ConversationId)
		}
	}
	return ""
}

// comparePlaces checks at the end of a run that each place has exactly one district entry, with the
// correct rank, and is attributed to one of its admins. No other entries may exist.
func (d *driver) comparePlaces() {
	var placed, listed, ranked, counted []string
	err := d.w.check.durable.Scan(nil, nil, false, func(key, val []byte) bool {
		const keyAt = 17 // Skips the entity prefix and the table number.
		ref := entity.RefOfKey(key)
		switch table, _ := d.w.reg.TableOf(key); table { // Another check reports invalid keys.
		case "PlaceLocation":
			row := &pb.PlaceLocation{}
			_ = proto.Unmarshal(val, row) // Another check reports invalid rows.
			placed = append(placed, fmt.Sprint(ref, entity.User(ref.Tenant, row.UserId)))
			ranked = append(ranked, fmt.Sprint(ref, row.Rank))
			if t := d.w.check.oracle.conversations[ref]; !t.isMember(row.UserId) || t.roles[row.UserId] < pb.Role_ADMIN {
				d.w.fail("place %s is attributed to %s, who is not an admin", ref, row.UserId)
			}
		case "DistrictPlace":
			k, _ := pb.DistrictPlaceKey{}.TakeFrom(key[keyAt:])
			listed = append(listed, fmt.Sprint(entity.Conversation(ref.Tenant, k.Conversation), k.Rank))
		case "OwnPlace":
			k, _ := pb.OwnPlaceKey{}.TakeFrom(key[keyAt:])
			counted = append(counted, fmt.Sprint(entity.Conversation(ref.Tenant, k.Conversation), ref))
		}
		return true
	})
	for _, list := range [][]string{placed, listed, ranked, counted} {
		slices.Sort(list)
	}
	if err != nil || !slices.Equal(listed, ranked) || !slices.Equal(counted, placed) {
		d.w.fail("districts have the places %q, want %q; users have %q, want %q (%v)", listed, ranked, counted, placed, err)
	}
}
