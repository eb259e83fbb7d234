package sim

import (
	"fmt"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A privacyModel is the oracle's state of a conversation's privacy settings.
type privacyModel struct {
	discreet       map[string]bool   // by user id
	receiptsOff    map[string]bool   // users with read receipts off, as known to this conversation
	protectedSince map[string]uint64 // seq at which each user turned on protection in a direct conversation
	groupProtected bool              // a group or a channel is protected
}

func newPrivacyModel() privacyModel {
	return privacyModel{discreet: map[string]bool{}, receiptsOff: map[string]bool{}, protectedSince: map[string]uint64{}}
}

// recordProtection records that a user turned protection on or off, and checks the resulting state.
func (o *oracle) recordProtection(t *conversationModel, by string, seq uint64, e *pb.ProtectionChanged) {
	switch {
	case t.direct.people == nil:
		t.privacy.groupProtected = e.On
	case e.On:
		t.privacy.protectedSince[by] = seq
	default:
		delete(t.privacy.protectedSince, by)
	}
	if t.protected() != e.Protected {
		o.w.fail("%s: it is protected = %v, want %v", t.ref, e.Protected, t.protected())
	}
}

func (t *conversationModel) protected() bool {
	return len(t.privacy.protectedSince) > 0 || t.privacy.groupProtected
}

// protectedFor reports whether content protection applies to a user. The other participant's setting does
// not apply if the user has not responded yet, or if it was enabled after the user's side closed. Comments
// inherit their post's protection.
func (t *conversationModel) protectedFor(user string) bool {
	if t.posts.post != 0 {
		return t.posts.parent.protectedFor(user)
	}
	if t.privacy.groupProtected || t.privacy.protectedSince[user] != 0 {
		return true
	}
	since := t.privacy.protectedSince[t.direct.other(user)]
	return since != 0 && t.direct.waits != user && t.direct.silent != user && slices.ContainsFunc(t.members[user], func(in interval) bool {
		return in.through == 0 || in.from <= in.through && in.through >= since
	})
}

// checkDiscreet returns a failure message if a typing or receipt signal is sent to or from a discreet
// user, or "" otherwise.
func (t *conversationModel) checkDiscreet(me string, e *entity.Event) string {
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
