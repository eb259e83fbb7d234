package sim

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// RoomOccupants fakes the gateway's room presence. It lists the user ids in each room, in order of
// arrival. Users under the zero Ref are in every room.
type RoomOccupants map[entity.Ref][]string

func (g RoomOccupants) of(room entity.Ref) []string { return slices.Concat(g[entity.Ref{}], g[room]) }

// InRoom implements entity.RoomPresence.
func (g RoomOccupants) InRoom(room entity.Ref, user uint64) bool {
	return slices.ContainsFunc(g.of(room), func(id string) bool { return entity.UserNumber(room.Tenant, id) == user })
}

// Occupants implements entity.RoomPresence.
func (g RoomOccupants) Occupants(room entity.Ref, after uint64, limit int) (page []entity.Occupant, count int) {
	all := g.of(room)
	for i, id := range all {
		if ticket := uint64(i + 1); ticket > after && len(page) < limit {
			page = append(page, entity.Occupant{User: id, JoinOrder: ticket})
		}
	}
	return page, len(all)
}

// defaultOccupants puts all users but one in every room. The remaining user exercises the error paths.
var defaultOccupants = RoomOccupants{{}: userIDs[:len(userIDs)-1]}

// planRoom plans a room's whole life cycle. Random calls never target rooms, because rooms have no log and
// so are unknown to the oracle.
func (d *driver) planRoom() {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	cast := d.shuffledUsers()
	d.planFor(t, cast[0], "Rooms.Create", &pb.CreateRoomRequest{RequestId: d.text("request_id"), Name: "lobby"})
	room := d.planned[len(d.planned)-1].To.ID
	plan := func(who, method string) {
		req := d.w.reg.ByName(method).New()
		d.useHints("rooms")
		d.fill(req.ProtoReflect(), 0)
		if set, ok := req.(*pb.SetRoomStatusRequest); ok && (set.Kind != pb.RoomStatus_MUTED || d.oneIn(2)) {
			set.Seconds = 0
		}
		if id := req.ProtoReflect().Descriptor().Fields().ByName("conversation_id"); id != nil {
			req.ProtoReflect().Set(id, protoreflect.ValueOfUint64(room))
		}
		d.planFor(t, who, method, req)
	}
	d.pause()
	plan(cast[0], "Rooms.SetAttribute")
	d.planFor(t, cast[0], "Rooms.SetStatus", &pb.SetRoomStatusRequest{ConversationId: room, UserId: cast[1], Kind: pb.RoomStatus_ADMIN})
	d.planFor(t, cast[1], "Rooms.AnswerOffer", &pb.AnswerRoomOfferRequest{ConversationId: room, Accept: pb.RoomStatus_ADMIN})
	plan(cast[1], "Rooms.Send")
	for range 4 {
		plan(d.pick(cast[:2]...), d.pick("Rooms.SetStatus", "Rooms.SetStatus", "Rooms.Change", "Rooms.Statuses", "Rooms.Own"))
		plan(d.pick(cast...), d.pick("Rooms.Send", "Rooms.Send", "Rooms.AnswerOffer", "Rooms.People", "Rooms.Get", "Rooms.Attributes"))
	}
	if d.oneIn(4) {
		plan(cast[0], "Rooms.Dissolve")
	}
}
