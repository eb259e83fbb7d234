package sim

import (
	"fmt"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A privacy is what the oracle knows about the privacy settings of a conversation.
type privacy struct {
	discreet map[string]bool // by user id
	wishes   map[string]bool // who wants a direct conversation to be protected, by user id
	since    uint64          // the seq at which it has last become protected
	secured  bool            // a group or a channel is protected
}

func newPrivacy() privacy {
	return privacy{discreet: map[string]bool{}, wishes: map[string]bool{}}
}

// protects learns that somebody wants a conversation to be protected, or no longer wants it.
func (o *oracle) protects(t *talk, by string, seq uint64, e *pb.ProtectionChanged) {
	if !t.protected() {
		t.privacy.since = seq
	}
	if t.pair.people == nil {
		t.privacy.secured = e.On
	} else {
		t.privacy.wishes[by] = e.On
	}
	if t.protected() != e.Protected {
		o.w.fail("%s: it is protected = %v, want %v", t.ref, e.Protected, t.protected())
	}
}

func (t *talk) protected() bool {
	for _, wants := range t.privacy.wishes {
		if wants {
			return true
		}
	}
	return t.privacy.secured
}

// binds reports whether the protection holds for a user. It does not if it has begun behind their closed side.
func (t *talk) binds(user string) bool {
	heard := slices.ContainsFunc(t.members[user], func(in interval) bool {
		return in.through == 0 || in.from <= in.through && in.through >= t.privacy.since
	})
	return t.protected() && (t.pair.people == nil || heard || t.privacy.wishes[user])
}

// hushed describes a signal that shows what somebody reads or types to or of a discreet person, or
// returns "".
func (t *talk) hushed(me string, e *entity.Event) string {
	switch e.Body.(type) {
	case *pb.Typed, *pb.ReadMoved, *pb.DeliveredMoved:
	default:
		return ""
	}
	for user := range t.members {
		told := slices.Contains(e.Audience.Users, entity.UserNumber(t.ref.Tenant, user))
		if told && user != me && (t.privacy.discreet[user] || t.privacy.discreet[me]) {
			return fmt.Sprintf("%s receives %s of %s, and one of them is discreet", user, e.Type.Name, me)
		}
	}
	return ""
}
