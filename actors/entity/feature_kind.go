package entity

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// KindRules describes a kind of entity to the kernel and the gateway. Its functions must be pure.
type KindRules struct {
	// Number maps a client-visible id to an entity number, or to 0 if the id is invalid. If Number is nil,
	// the id is the number itself.
	Number func(t Tenant, id string) uint64
	// Channel is the prefix, such as "c:", that forms a channel name with the entity's id. If it is empty,
	// clients cannot receive the log.
	Channel string
	// ShortLived reports whether entities of this kind are usually idle for a long time after each call.
	ShortLived bool

	// ReadScope returns the part of the log that the viewer may read.
	ReadScope func(v *View, viewer Caller) ReadScope
	// KnownHead returns the last seq whose existence the caller may learn, or 0. It is nil for kinds whose seqs no
	// command names.
	KnownHead func(v *View) uint64
	// Root, if set, returns the conversation and the seq from which the entity's number is derived, or zeros.
	Root func(v Viewer) (conversation, seq uint64)
	// Author returns the author number to store in c's events, or 0 for no author.
	Author func(v Viewer, c Caller) uint32
	// Name returns the user id for an author number, or "".
	Name func(v Viewer, number uint32) string
	// DescribeAuthor, if set, runs when an event is read whose author has no user id. It may add to the body.
	DescribeAuthor func(v Viewer, number uint32, body proto.Message)
	// Member returns the number that identifies a user in this entity's rows, and whether the user may see
	// the data stored about them. If Member is nil, rows contain user ids and users may see their data.
	Member func(v *View, who Caller) (number uint32, knows bool)
	// Audience returns the recipients of an event emitted now.
	Audience func(v Viewer) *Audience
	// Redaction returns how much of a new event to hide from its audience. If nil, nothing is hidden.
	Redaction func(tx *Tx, body proto.Message) Redaction

	// Expire deletes a range of messages whose retention period has ended, and must emit an event for the
	// range. It is nil for kinds without messages.
	Expire func(tx *Tx, from, through uint64)
	// CheckErased returns an error if the entity was erased and no longer accepts req. With a nil req, it
	// fails for any erased entity. It is nil for kinds that are never erased.
	CheckErased func(v Viewer, req proto.Message) error
	// OnRefusedTell, if set, runs after the entity rejects a tell. An erased entity uses it to notify the
	// sender, which may still store data about it.
	OnRefusedTell func(tx *Tx, from Ref)

	// PushToMembers reports whether events are sent to all members rather than only to subscribers. If
	// nil, they are sent to all members.
	PushToMembers func(v *View) bool
	// Subscriptions, if set, yields the other logs whose events this user receives.
	Subscriptions func(v *View, yield func(Subscription) bool)
}

// WithoutLog returns the rules of a kind whose entities emit no events. number is as in KindRules.
func WithoutLog(number func(t Tenant, id string) uint64) KindRules {
	return KindRules{
		Number:    number,
		ReadScope: func(*View, Caller) ReadScope { return ReadScope{} },
		Author:    func(Viewer, Caller) uint32 { return 0 },
		Name:      func(Viewer, uint32) string { return "" },
		Audience:  func(Viewer) *Audience { return &Audience{} },
	}
}

func (r *Registry) addKinds(features []Feature) (errs []error) {
	channels := map[string]pb.Kind{}
	for _, f := range features {
		for _, p := range f.Parts {
			if p.rules == nil {
				continue
			}
			if r.kinds[p.kind] != nil {
				errs = append(errs, fmt.Errorf("%s: duplicate rules for %s", f.Name, p.kind))
			}
			r.kinds[p.kind] = p.rules
			prefix := p.rules.Channel
			if prefix == "" {
				continue
			}
			if other, taken := channels[prefix]; taken || strings.IndexByte(prefix, ':') != len(prefix)-1 {
				errs = append(errs, fmt.Errorf("%s: %s has the channel prefix %q, which must end in its only colon and be unique (other kind: %s)",
					f.Name, p.kind, prefix, other))
			}
			channels[prefix] = p.kind
		}
	}
	return errs
}

// ShortLived reports whether entities of this kind are usually idle for a long time after each call.
func (r *Registry) ShortLived(ref Ref) bool {
	rules := r.kinds[ref.Kind]
	return rules != nil && rules.ShortLived
}

// Channel returns the channel name for an entity's log, or "" if clients cannot receive the log. id is the
// entity's client-visible id, and is ignored for kinds with numeric ids.
func (r *Registry) Channel(ref Ref, id string) string {
	rules := r.kinds[ref.Kind]
	switch {
	case rules == nil || rules.Channel == "":
		return ""
	case rules.Number != nil:
		return rules.Channel + id
	}
	var room [32]byte // 2 → 1 allocs; this runs for every event.
	return string(strconv.AppendUint(append(room[:0], rules.Channel...), ref.ID, 10))
}

// ParseChannel returns the entity that a channel name refers to. For an invalid name, ok is false, but
// ref.Kind is still set if the prefix is known.
func (r *Registry) ParseChannel(t Tenant, channel string) (ref Ref, ok bool) {
	colon := strings.IndexByte(channel, ':') + 1
	prefix, id := channel[:colon], channel[colon:]
	for kind, rules := range r.kinds {
		if prefix == "" || rules.Channel != prefix {
			continue
		}
		ref = Ref{Tenant: t, Kind: kind}
		if rules.Number != nil {
			ref.ID = rules.Number(t, id)
		} else if id != "" && '1' <= id[0] && id[0] <= '9' { // Reject a leading zero or sign, so that names are unique.
			ref.ID, _ = strconv.ParseUint(id, 10, 64)
		}
		return ref, ref.ID != 0 && ref.ID < 1<<NumberBits
	}
	return Ref{}, false
}
