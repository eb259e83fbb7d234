package entity

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
)

// KindRules has everything that the kernel and the gateway need to know about a kind of
// entity. The functions must be pure.
type KindRules struct {
	// Number returns the number of the entity with a client's id, or 0 if the id is invalid.
	// nil: the id is the number.
	Number func(t Tenant, id string) uint64
	// Channel is the prefix of the channels in which clients receive the logs, such as "c:".
	// The id follows. Empty: clients do not receive these logs.
	Channel string
	// ShortLived reports whether an entity is usually called once and then not for a long time.
	ShortLived bool

	// ReadScope returns the part of the log that the viewer may read.
	ReadScope func(v *View, viewer Caller) ReadScope
	// Author returns the number that events by c store, or 0 if they store none.
	Author func(v Viewer, c Caller) uint32
	// Name returns the user id of an author's number, or "".
	Name func(v Viewer, number uint32) string
	// Member returns the number that rows have for somebody in place of their user id, and
	// whether they may know what is stored about them here. nil: rows have user ids, and people
	// may know.
	Member func(v *View, who Caller) (number uint32, knows bool)
	// Audience returns who receives an event that is emitted now.
	Audience func(v Viewer) *Audience
	// Redaction returns how much of an event that is emitted now its audience may not learn. nil: they may learn all.
	Redaction func(tx *Tx, body Message) Redaction

	// Expire deletes the messages in a range of the log, because the tenant no longer keeps them.
	// It must emit an event that names the range. nil: these logs have no messages.
	Expire func(tx *Tx, from, through uint64)
	// CheckErased returns an error if the entity was erased and does not run this command any more. Without
	// a command it only says whether the entity was erased. nil: these entities never are.
	CheckErased func(v Viewer, req proto.Message) error
	// OnRefusedTell runs when an entity has refused a tell. If it was erased, it answers the sender, who may
	// know something about it. nil: nothing happens.
	OnRefusedTell func(tx *Tx, from Ref)

	// PushToMembers reports whether events are sent to all members, and not only to subscribers. nil:
	// they are.
	PushToMembers func(v *View) bool
	// Subscriptions yields the other logs whose events the user of this log receives. nil: none.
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
				errs = append(errs, fmt.Errorf("%s: %s has rules already", f.Name, p.kind))
			}
			r.kinds[p.kind] = p.rules
			prefix := p.rules.Channel
			if prefix == "" {
				continue
			}
			if other, taken := channels[prefix]; taken || strings.IndexByte(prefix, ':') != len(prefix)-1 {
				errs = append(errs, fmt.Errorf("%s: channels of %s begin with %q; it must end with its only colon, and be no other kind's (%s)", f.Name, p.kind, prefix, other))
			}
			channels[prefix] = p.kind
		}
	}
	return errs
}

// ShortLived reports whether an entity is usually called once and then not for a long time.
func (r *Registry) ShortLived(ref Ref) bool {
	rules := r.kinds[ref.Kind]
	return rules != nil && rules.ShortLived
}

// Channel returns the name of the channel in which clients receive the log of an entity, or
// "" if they cannot. id is the client's id of the entity. It is ignored if that is its number.
func (r *Registry) Channel(ref Ref, id string) string {
	rules := r.kinds[ref.Kind]
	switch {
	case rules == nil || rules.Channel == "":
		return ""
	case rules.Number != nil:
		return rules.Channel + id
	}
	var room [32]byte // 2 → 1 allocs; each event needs its name.
	return string(strconv.AppendUint(append(room[:0], rules.Channel...), ref.ID, 10))
}

// ParseChannel returns the entity whose log has this channel. If the name is invalid, ok is false, but
// ref has the kind if the prefix belongs to one.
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
		} else if id != "" && '1' <= id[0] && id[0] <= '9' { // A leading zero or sign would be a second name.
			ref.ID, _ = strconv.ParseUint(id, 10, 64)
		}
		return ref, ref.ID != 0 && ref.ID < 1<<NumberBits
	}
	return Ref{}, false
}
