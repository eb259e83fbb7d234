package session

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// parseChannel resolves a channel name to a log. It returns false for invalid names and other users' logs,
// but performs no further access checks.
func (h *Hub) parseChannel(name string, viewer entity.Caller) (entity.Ref, bool) {
	ref, ok := h.Registry.ParseChannel(viewer.Tenant, name)
	return ref, ok && (ref.Kind != pb.Kind_USER || ref == viewer.Ref())
}

// A logID identifies a log within a tenant. The low bits hold the entity's number, and the bits above them
// its kind. Zero means the session user's own log.
type logID uint64

func idOf(ref entity.Ref) logID { return logID(uint64(ref.Kind)<<entity.NumberBits | ref.ID) }

// of returns the log with this id in a tenant.
func (id logID) of(t entity.Tenant) entity.Ref {
	return entity.Ref{Tenant: t, Kind: pb.Kind(id >> entity.NumberBits), ID: uint64(id) & (1<<entity.NumberBits - 1)}
}
