package clusterpb

import (
	"iter"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// RefsFromProto decodes a list of entities.
func RefsFromProto(all []*pb.PeerRef) []entity.Ref {
	refs := make([]entity.Ref, len(all))
	for i, ref := range all {
		refs[i] = entity.RefFromProto(ref)
	}
	return refs
}

// All returns the listed users.
func (s *StaleCards) All() iter.Seq[entity.Ref] {
	return func(yield func(entity.Ref) bool) {
		for i := range min(len(s.Tenants), len(s.Users)) {
			if !yield(entity.Ref{Tenant: entity.Tenant(s.Tenants[i]), Kind: pb.Kind_USER, ID: s.Users[i]}) {
				return
			}
		}
	}
}

// SubscriptionsToProto encodes a user's subscriptions.
func SubscriptionsToProto(all []entity.Subscription) (encoded []*Subscription) {
	for _, f := range all {
		encoded = append(encoded, &Subscription{Log: f.Ref.Proto(), JoinSeq: f.JoinSeq})
	}
	return encoded
}

// SubscriptionsFromProto is the inverse of SubscriptionsToProto.
func SubscriptionsFromProto(encoded []*Subscription) (all []entity.Subscription) {
	for _, f := range encoded {
		all = append(all, entity.Subscription{Ref: entity.RefFromProto(f.Log), JoinSeq: f.JoinSeq})
	}
	return all
}

// PageToProto encodes a page of events.
func PageToProto(page entity.Page) *ReadResult {
	result := &ReadResult{Error: page.Err.Proto(), Through: page.Through, Hidden: uint32(page.Hidden), More: page.More}
	for _, e := range page.Events {
		text, err := e.Marshal()
		if err != nil {
			return &ReadResult{Error: entity.ErrInternal.Proto()}
		}
		result.Events = append(result.Events, text)
	}
	return result
}

// PositionsToProto encodes the positions of logs.
func PositionsToProto(all []entity.Position) []*Position {
	encoded := make([]*Position, len(all))
	for i, p := range all {
		encoded[i] = &Position{
			Log: p.Ref.Proto(), Head: p.Head, Floor: p.Floor, Epoch: p.Epoch, Ended: p.Ended, Revision: p.Revision,
			PushToMembers: p.PushToMembers, Since: p.Since, JoinSeq: p.JoinSeq, At: p.At, Error: p.Err.Proto(),
		}
		if room := p.RoomAccess; room != nil {
			encoded[i].RoomAccess = &RoomAccess{Capacity: uint32(room.Capacity), Blocked: room.Blocked}
		}
	}
	return encoded
}

// PositionsFromProto is the inverse of PositionsToProto.
func PositionsFromProto(encoded []*Position) []entity.Position {
	all := make([]entity.Position, len(encoded))
	for i, p := range encoded {
		all[i] = entity.Position{
			Ref: entity.RefFromProto(p.Log), Head: p.Head, Floor: p.Floor, Epoch: p.Epoch, Ended: p.Ended, Revision: p.Revision,
			PushToMembers: p.PushToMembers, Since: p.Since, JoinSeq: p.JoinSeq, At: p.At, Err: entity.ErrorFromProto(p.Error),
		}
		if room := p.RoomAccess; room != nil {
			all[i].RoomAccess = &entity.RoomAccess{Capacity: int(room.Capacity), Blocked: room.Blocked}
		}
	}
	return all
}

// SignalsMessage encodes the signals that follow a log index.
func SignalsMessage(after uint64, signals []*entity.Event) *Message {
	encoded := &Signals{After: after}
	for _, s := range signals {
		if text, err := s.Marshal(); err == nil { // A signal that cannot be encoded could not be delivered anyway.
			encoded.Events = append(encoded.Events, text)
		}
	}
	return &Message{Kind: &Message_Signals{Signals: encoded}}
}

// DecodeEvents decodes a list of kith.v1.PeerEvent messages.
func DecodeEvents(registry *entity.Registry, encoded [][]byte) (events []*entity.Event, err error) {
	events = make([]*entity.Event, len(encoded))
	for i := 0; i < len(encoded) && err == nil; i++ {
		events[i], err = registry.UnmarshalEvent(encoded[i])
	}
	return events, err
}

// PresenceMessage encodes a presence change.
func PresenceMessage(c entity.PresenceChange) *Message {
	return &Message{Kind: &Message_Presence{
		Presence: &Presence{Tenant: uint32(c.Tenant), User: c.User, Room: c.Room, Left: c.Left},
	}}
}

// PresenceFromProto decodes a presence change.
func PresenceFromProto(p *Presence) entity.PresenceChange {
	return entity.PresenceChange{Tenant: entity.Tenant(p.Tenant), User: p.User, Room: p.Room, Left: p.Left}
}

// ShardsToProto encodes a range of shards.
func ShardsToProto(r entity.ShardRange) *ShardRange {
	return &ShardRange{First: uint32(r.First), End: uint32(r.End)}
}

// ShardsFromProto is the inverse of ShardsToProto.
func ShardsFromProto(r *ShardRange) entity.ShardRange {
	return entity.ShardRange{First: uint16(r.GetFirst()), End: uint16(r.GetEnd())}
}
