package sim

import (
	"fmt"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A privacy is what the oracle knows about the privacy settings of a conversation.
type privacy struct {
	discreet map[string]bool   // by user id
	off      map[string]bool   // whose read receipts this conversation knows to be off, by user id
	wishes   map[string]uint64 // the seq since which somebody wants a direct conversation to be protected, by user id
	secured  bool              // a group or a channel is protected
}

func newPrivacy() privacy {
	return privacy{discreet: map[string]bool{}, off: map[string]bool{}, wishes: map[string]uint64{}}
}

// protects learns that somebody wants a conversation to be protected, or no longer wants it.
func (o *oracle) protects(t *talk, by string, seq uint64, e *pb.ProtectionChanged) {
	switch {
	case t.pair.people == nil:
		t.privacy.secured = e.On
	case e.On:
		t.privacy.wishes[by] = seq
	default:
		delete(t.privacy.wishes, by)
	}
	if t.protected() != e.Protected {
		o.w.fail("%s: it is protected = %v, want %v", t.ref, e.Protected, t.protected())
	}
}

func (t *talk) protected() bool { return len(t.privacy.wishes) > 0 || t.privacy.secured }

// binds reports whether the protection holds for a user. The wish of the other person does not if the user
// has not answered them, or if it was made behind the user's closed side. Comments are protected with their post.
func (t *talk) binds(user string) bool {
	if t.forum.post != 0 {
		return t.forum.under.binds(user)
	}
	if t.privacy.secured || t.privacy.wishes[user] != 0 {
		return true
	}
	since := t.privacy.wishes[t.pair.other(user)]
	return since != 0 && t.pair.waits != user && t.pair.silent != user && slices.ContainsFunc(t.members[user], func(in interval) bool {
		return in.through == 0 || in.from <= in.through && in.through >= since
	})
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
