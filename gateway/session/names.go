package session

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// parseChannel returns the log that the name of a channel stands for. It returns false for
// the logs of other users. It does not check whether the viewer may read any other log.
func (h *Hub) parseChannel(name string, viewer entity.Caller) (entity.Ref, bool) {
	ref, ok := h.Registry.ParseChannel(viewer.Tenant, name)
	return ref, ok && (ref.Kind != pb.Kind_USER || ref == viewer.Ref())
}

// A logID identifies a log within a tenant. It has the number of the entity in its lower
// bits, and the number of its kind above them. 0 is the log of the session's own user.
type logID uint64

func idOf(ref entity.Ref) logID { return logID(uint64(ref.Kind)<<entity.NumberBits | ref.ID) }

// of returns the log with this id in a tenant.
func (id logID) of(t entity.Tenant) entity.Ref {
	return entity.Ref{Tenant: t, Kind: pb.Kind(id >> entity.NumberBits), ID: uint64(id) & (1<<entity.NumberBits - 1)}
}
