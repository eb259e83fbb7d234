package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

const (
	notBlocked = "ann direct member friend contact asker stranger former follower"
	everybody  = notBlocked + " blocked"
	acquainted = "ann direct member friend contact"
	near       = "ann friend contact"
)

// cardFields lists every field of ann's card, with its value and the observers who see it under the default privacy
// rules for an adult and for a minor. Other observers get an empty field. See allfeatures_observers_test.go.
var cardFields = map[string]struct{ value, adult, minor string }{
	"user_id":       {"ann", everybody, everybody},
	"first_name":    {"Ann", everybody, everybody},
	"last_name":     {"Lee", everybody, everybody},
	"username":      {"ann_the_first", acquainted, near},
	"custom_fields": {"role=tutor", everybody, everybody},
	"avatar":        {"img/1", notBlocked, near},
	"bio":           {"sailor", notBlocked, near},
	"gender":        {"woman", near, near},
	"phone_number":  {"+15550000009", near, near},
	"followers":     {"1", acquainted, near},
	"followed":      {"1", acquainted, near},
	"may_write":     {"true", acquainted, near},
	"may_invite":    {"true", acquainted, near},
	"friend":        {"true", "friend", "friend"},

	// The contact has not saved ann, so they hide their own presence from her.
	"presence.online":    {"true", "ann direct member friend", "ann friend"},
	"presence.last_seen": {"1767225600000", "ann direct member friend", "ann friend"},
	"presence.status":    {"at sea", "ann direct member friend", "ann friend"},
	"presence.roughly":   {"1", "contact asker stranger former follower blocked", "direct member contact asker stranger former follower blocked"},

	// No observer has named, blocked or marked ann. Her account exists, and she is not an assistant.
	"contact_name.first_name": {}, "contact_name.last_name": {}, "blocked": {}, "mark": {}, "gone": {}, "assistant": {},
}

func TestPeople_CardFieldVisibility(t *testing.T) {
	t.Parallel()
	for _, minor := range []bool{false, true} {
		s := newObserverFixture(t)
		s.act("Profiles.Change", `last_name: "Lee" gender: "woman" phone_number: "＋1 (555) 000-0009" custom_fields {key: "role" value: "tutor"}`)
		s.act("Presence.SetStatus", `status: "at sea"`)
		if minor {
			s.act("Ages.Declare", `birth_date: "2011-06-01"`)
			s.follow(caller(1, "friend"), ann) // Replaces the follower that she loses as a minor.
		}
		s.WaitAndSettle(time.Minute)
		for _, who := range append([]string{ann}, observers...) {
			walkFields("", s.card(caller(1, who), caller(1, ann), s.team).ProtoReflect(), func(field, got string) {
				row, listed := cardFields[field]
				if minor {
					row.adult = row.minor
				}
				if !slices.Contains(strings.Fields(row.adult), who) {
					row.value = ""
				}
				if !listed {
					t.Fatalf("add to onCards who sees the field %s", field)
				} else if got != row.value {
					t.Errorf("minor: %t; %s gets %s = %q, want %q", minor, who, field, got, row.value)
				}
			})
		}
	}
}

// walkFields yields every field of a message recursively, with "" for unset fields.
func walkFields(prefix string, m protoreflect.Message, yield func(field, value string)) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case f.Message() != nil && !f.IsList():
			walkFields(prefix+f.TextName()+".", m.Get(f).Message(), yield)
		case m.Has(f) && f.TextName() == "custom_fields":
			first := m.Get(f).List().Get(0).Message().Interface().(*pb.CustomField)
			yield(prefix+f.TextName(), first.Key+"="+first.Value)
		case m.Has(f):
			yield(prefix+f.TextName(), fmt.Sprint(m.Get(f)))
		default:
			yield(prefix+f.TextName(), "")
		}
	}
}

func TestPeople_BioInheritsAvatarRule(t *testing.T) {
	t.Parallel()
	s := newObserverFixture(t)
	for _, step := range []struct{ method, text, want string }{
		{"Privacy.SetException", `act: SEE_PROFILE user_ids: "friend" rule: REFUSED`, ""},
		{"Privacy.SetException", `act: SEE_BIO user_ids: "member" rule: REFUSED`, ""},
		{"Privacy.Set", `act: SEE_BIO audience: FRIENDS`, "sailor"},
	} {
		s.act(step.method, step.text)
		if card := s.card(caller(1, "friend"), caller(1, ann), 0); card.Avatar+card.Bio != step.want {
			t.Errorf("after %s a friend gets %v", step.text, card)
		}
	}
}

func TestPeople_ProfileHasOnlyOwnersNumber(t *testing.T) {
	t.Parallel()
	s := newObserverFixture(t)
	me := caller(1, ann)
	other := "+15550000008"
	if _, refused := s.Try(me, "Profiles.Change", &pb.ChangeProfileRequest{PhoneNumber: &other}); refused == nil {
		t.Error("ann shows somebody else's number")
	}
	s.act("Profiles.Change", `phone_number: "+15550000009"`)
	s.CallInternal(caller(1, "stranger"), "Devices.Connect", &pb.ConnectDeviceRequest{IssuedAt: 200, PhoneNumber: 15550000009})
	if s.CountRowsWith("+15550000009") > 0 {
		t.Error("the number stays, although it has a new owner")
	}
}

func TestPeople_BioOfBlockedUserIsHidden(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	ex := s.SignUp("ex")
	bio := "Ann, answer me"
	s.Send(ex, s.OpenDirect(ann, ex), "hi")
	s.Block(ann, ex)
	do[*pb.ChangeProfileResponse](s, ex, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &ex.User, Bio: &bio})
	if card := do[*pb.GetPeopleResponse](s, ann, "People.Get", &pb.GetPeopleRequest{UserIds: []string{"ex"}}).People[0]; card.Bio != "" {
		t.Errorf("she reads %q", card.Bio)
	}
}
