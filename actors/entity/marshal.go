package entity

import (
	"fmt"

	"kith.example/actors/pb"
)

// This file encodes calls and events for transfer between nodes. Call.Canceled is local to a process, and
// is not encoded.

// Proto returns the address as a message between nodes.
func (r Ref) Proto() *pb.PeerRef {
	return &pb.PeerRef{Tenant: uint32(r.Tenant), Kind: r.Kind, Id: r.ID}
}

// RefFromProto is the inverse of Ref.Proto.
func RefFromProto(e *pb.PeerRef) Ref { return Ref{Tenant(e.GetTenant()), e.GetKind(), e.GetId()} }

// Marshal encodes a call.
func (c *Call) Marshal() ([]byte, error) {
	request, err := Marshal(c.Req)
	if err != nil {
		return nil, fmt.Errorf("encode the request of %s: %w", c.Method.Name, err)
	}
	return (&pb.PeerCall{
		Method: c.Method.Name, To: c.To.Proto(), User: c.Caller.User, UserNumber: c.Caller.Number,
		Device: c.Caller.Device, Limited: c.Caller.Limited, RequestId: c.RequestID, Request: request, Traceparent: c.Traceparent,
	}).MarshalVT()
}

// UnmarshalCall decodes a call. If this server does not know the method, the error is
// Unsupported.
func (r *Registry) UnmarshalCall(b []byte) (*Call, error) {
	var carried pb.PeerCall
	if err := carried.UnmarshalVT(b); err != nil {
		return nil, fmt.Errorf("decode a call: %w", err)
	}
	m := r.byName[carried.Method]
	if m == nil {
		return nil, ErrMethodNotFound
	}
	c := &Call{Method: m, To: RefFromProto(carried.To), RequestID: carried.RequestId, Req: m.New(), Traceparent: carried.Traceparent}
	c.Caller = Caller{Tenant: c.To.Tenant, User: carried.User, Number: carried.UserNumber, Device: carried.Device, Limited: carried.Limited}
	if err := Unmarshal(carried.Request, c.Req); err != nil {
		return nil, fmt.Errorf("decode the request of %s: %w", m.Name, err)
	}
	return c, nil
}

// Marshal encodes an event or a signal, with its audience.
func (e *Event) Marshal() ([]byte, error) {
	carried := &pb.PeerEvent{
		Of: e.Ref.Proto(), Type: e.Type.Number, Seq: e.Seq, Revision: e.Revision, At: e.At, By: e.By, Unreadable: e.Body == nil,
		Class: e.header.class, Ordinal: e.header.ordinal, Prev: e.header.prev, Author: e.header.by, KeyId: e.header.keyID, Leaving: e.LastFor,
		Stub: e.Stubbed,
	}
	if e.Audience != nil {
		carried.Audience = true
		carried.Users = e.Audience.Users
		carried.Watchers = e.Audience.Subscribers
	}
	if e.Body != nil {
		var err error
		if carried.Body, err = Marshal(e.Body); err != nil {
			return nil, fmt.Errorf("encode a %s: %w", e.Type.Name, err)
		}
	}
	return carried.MarshalVT()
}

// UnmarshalEvent decodes an event or a signal. If this server does not know its type, it
// becomes Unreadable.
func (r *Registry) UnmarshalEvent(b []byte) (*Event, error) {
	var carried pb.PeerEvent
	if err := carried.UnmarshalVT(b); err != nil {
		return nil, fmt.Errorf("decode an event: %w", err)
	}
	e := &Event{
		Ref: RefFromProto(carried.Of), Seq: carried.Seq, Revision: carried.Revision, At: carried.At, By: carried.By, LastFor: carried.Leaving,
		Type: r.events.byNumber[carried.Type], Stubbed: carried.Stub,
	}
	e.header = header{
		class: carried.Class, ordinal: carried.Ordinal, prev: carried.Prev, by: carried.Author, keyID: carried.KeyId,
	}
	if carried.Class != pb.Class_CLASS_UNSPECIFIED {
		e.header.number = carried.Type
		e.header.at = carried.At
	}
	if carried.Audience {
		e.Audience = &Audience{Users: carried.Users, Subscribers: carried.Watchers}
	}
	if e.Type == nil {
		e.Type = r.events.of(&pb.Unreadable{})
		carried.Unreadable = true
	}
	if !carried.Unreadable {
		e.Body = e.Type.body.New().Interface()
		if err := Unmarshal(carried.Body, e.Body); err != nil {
			return nil, fmt.Errorf("decode a %s: %w", e.Type.Name, err)
		}
	}
	return e, nil
}
