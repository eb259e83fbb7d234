package features_test

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/test/sim"
)

// A .seen file also declares which other users can observe the effects of a user's command. Every request field of such
// a command must appear in a line like this one:
//
//	noticed  Profiles.Change  direct member stranger  bio: "gardener"
//
// The test creates two identical servers, and ann makes the call on only one of them. An observer then calls every
// method about ann on both servers. If any reply or event differs, the observer has noticed the call. This also detects
// indirect leaks. Fields that cannot be tested this way go in an "apart" line, below a comment that gives the reason.

// observers are the users who observe ann, in the order in which "noticed" lines must list them.
var observers = []string{
	"direct",   // has a direct conversation with ann
	"member",   // is in a group with ann
	"friend",   // is a friend of ann
	"contact",  // was saved by ann as a contact
	"asker",    // has asked ann to be a friend
	"stranger", // has nothing to do with ann
	"former",   // was in a group with ann
	"follower", // follows ann, and ann follows them
	"blocked",  // has a direct conversation with ann and was blocked by her
}

var onlyFeature = flag.String("feature", "", "check only this feature's \"noticed\" lines, which are slow")

func TestAllFeatures_DeclareObservableEffects(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	if found, _ := filepath.Glob(featureDir + "*/" + *onlyFeature); *onlyFeature != "" && len(found) == 0 {
		t.Fatalf("-feature: there is no feature %q", *onlyFeature)
	}
	covered := map[string][]string{} // request fields that .seen lines cover, by method
	quiet := map[string][]string{}   // each observer's results when ann makes no call
	leftOut := map[string]bool{}     // the features whose lines -run or -feature does not select
	for _, who := range observers {
		s := newObserverFixture(t)
		s.skipCall()
		quiet[who] = s.observe(who)
	}
	for _, line := range readSeen(t) {
		if line.words[0] == "apart" {
			covered[line.words[1]] = append(covered[line.words[1]], line.words[2:]...)
		}
		if line.words[0] != "noticed" {
			continue
		}
		method, want, text := parseNoticed(line.words)
		leftOut[line.feature] = true
		if *onlyFeature != "" && line.feature != *onlyFeature {
			continue
		}
		t.Run(line.feature+" "+method+" "+text, func(t *testing.T) {
			delete(leftOut, line.feature)
			var got []string
			for _, who := range observers {
				s := newObserverFixture(t)
				covered[method] = append(covered[method], s.act(method, text)...)
				seen := s.observe(who)
				if found := exportOnlyDifference(quiet[who], seen); found != "" {
					t.Errorf("only the copy of their data tells %s: %s", who, found)
				}
				if found := firstDifference(quiet[who], seen); found != "" {
					got = append(got, who)
					if !slices.Contains(want, who) {
						t.Errorf("%s notices it: %s", who, found)
					}
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("noticed by %v, want %v", got, want)
			}
		})
	}
	for _, m := range newServer(t).Registry.Methods() {
		for _, field := range personalFields(m) {
			if !slices.Contains(covered[m.Name], field) && !leftOut[m.Feature] {
				t.Errorf("add to %s/%s.seen who notices %s with the field %s", m.Feature, m.Feature, m.Name, field)
			}
		}
	}
}

// A blocked user must not be able to detect the block. They get the same results as a user to whom ann's privacy rules
// refuse everything.
func TestPrivacy_BlockLooksLikeSilence(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"direct", "member", "stranger", "follower"} {
		silent := newObserverFixture(t)
		calls := len(pb.PrivacyAction_name) - 1
		if who == "follower" { // A block ends following in both directions.
			silent.act("Pages.Remove", fmt.Sprintf("user_id: %q", who))
			silent.act("Pages.Unfollow", fmt.Sprintf("user_id: %q", who))
			calls += 2
		}
		for act := pb.PrivacyAction_PRIVACY_ACTION_UNSPECIFIED + 1; pb.PrivacyAction_name[int32(act)] != ""; act++ {
			silent.act("Privacy.SetException", fmt.Sprintf("act: %s user_ids: %q rule: REFUSED", act, who))
		}
		blocked := newObserverFixture(t)
		blocked.act("Privacy.Block", fmt.Sprintf("user_id: %q", who))
		for range calls - 1 {
			blocked.skipCall()
		}
		if found := firstDifference(silent.observe(who), blocked.observe(who)); found != "" {
			t.Errorf("a blocked %s notices it: %s", who, found)
		}
	}
}

// A stranger must not be able to reach a minor, and gets the same results as if privacy rules refused them everything.
func TestAges_MinorLooksLikeSilence(t *testing.T) {
	t.Parallel()
	silent, minor := newObserverFixture(t), newObserverFixture(t)
	minor.act("Ages.Declare", `birth_date: "2011-06-01"`)
	for act := pb.PrivacyAction_PRIVACY_ACTION_UNSPECIFIED + 1; pb.PrivacyAction_name[int32(act)] != ""; act++ {
		silent.act("Privacy.SetException", fmt.Sprintf(`act: %s user_ids: "stranger" rule: REFUSED`, act))
		if act > 1 {
			minor.skipCall()
		}
	}
	// Profiles.Find is exempt because adults must not find a minor by username. Only a user who already knows the
	// username can notice this, and cards hide it from strangers.
	finds := func(line string) bool { return strings.HasPrefix(line, "Profiles.Find ") }
	if found := firstDifference(slices.DeleteFunc(silent.observe("stranger"), finds), slices.DeleteFunc(minor.observe("stranger"), finds)); found != "" {
		t.Errorf("a stranger to a minor notices it: %s", found)
	}
}

// parseNoticed splits a "noticed" line into the method, the observers and the request.
func parseNoticed(words []string) (method string, who []string, text string) {
	for i, word := range words[2:] {
		if !slices.Contains(observers, word) && word != "nobody" {
			return words[1], who, strings.Join(words[2+i:], " ")
		}
		if word != "nobody" {
			who = append(who, word)
		}
	}
	return words[1], who, ""
}

// personalFields returns the request fields of a public command that does not run on a conversation. For other methods
// it returns nil.
func personalFields(m *entity.Method) (fields []string) {
	if m.Internal || m.ReadOnly() || m.On == pb.Kind_CONVERSATION {
		return nil
	}
	all := m.New().ProtoReflect().Descriptor().Fields()
	for i := range all.Len() {
		if name := string(all.Get(i).Name()); name != "request_id" && name != "epoch" { // The kernel consumes both.
			fields = append(fields, name)
		}
	}
	return fields
}

// observerFixture is a server with ann and one user for each kind of observer.
type observerFixture struct {
	*server
	direct, blocked, team, page uint64 // the conversations of ann
}

func newObserverFixture(t *testing.T) *observerFixture {
	s := &observerFixture{server: newServer(t)}
	me := caller(1, ann)
	tablet := me
	tablet.Device = "tablet"
	people := []entity.Caller{me, tablet}
	for _, who := range observers {
		people = append(people, caller(1, who))
	}
	for _, c := range people {
		connect := s.Registry.ByName("Devices.Connect")
		if _, err := s.Call(&entity.Call{Method: connect, To: c.Ref(), Caller: c, Req: connect.New()}); err != nil {
			t.Fatal(err)
		}
	}
	s.signIn(me, 15550000009)
	s.Online = func(ref entity.Ref) bool { return ref == me.Ref() }
	pol, _ := policy.Profile("dev")
	user.AskAge.Set(&pol, true)
	pol.Assistants = []*pb.AssistantItem{sim.Assistant("ask")}
	s.SetPolicy(pol)
	do[*pb.GiveConsentResponse](s.server, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1})
	name := "Ann"
	bio := "sailor"
	avatar := "img/1"
	do[*pb.ChangeProfileResponse](s.server, me, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name, Bio: &bio, Avatar: &avatar})
	do[*pb.SaveContactResponse](s.server, me, "Contacts.Save", &pb.SaveContactRequest{UserId: "contact", FirstName: "Con"})
	do[*pb.ClaimNameResponse](s.server, me, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "ann_the_first"})
	do[*pb.SendFriendResponse](s.server, me, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "friend"})
	do[*pb.AcceptFriendResponse](s.server, caller(1, "friend"), "Friends.Accept", &pb.AcceptFriendRequest{UserId: ann})
	do[*pb.SendFriendResponse](s.server, me, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "former"})
	do[*pb.SendFriendResponse](s.server, caller(1, "asker"), "Friends.SendRequest", &pb.SendFriendRequest{UserId: ann})
	open := func(who string) uint64 {
		id := do[*pb.OpenDirectResponse](s.server, me, "Directs.Open", &pb.OpenDirectRequest{UserId: who}).ConversationId
		do[*pb.AcceptDirectResponse](s.server, caller(1, who), "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: id})
		return id
	}
	s.direct, s.blocked = open("direct"), open("blocked")
	s.team = s.CreateGroup(me)
	for _, who := range []string{"member", "former"} {
		do[*pb.JoinResponse](s.server, caller(1, who), "Groups.Join", &pb.JoinRequest{ConversationId: s.team})
	}
	s.page = do[*pb.OpenPageResponse](s.server, me, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	follow := func(fan, star entity.Caller) {
		do[*pb.FollowResponse](s.server, fan, "Pages.Follow", &pb.FollowRequest{UserId: star.User})
		do[*pb.AcceptFollowerResponse](s.server, star, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: fan.User})
	}
	follow(caller(1, "follower"), me)
	follow(me, caller(1, "follower"))
	for _, id := range []uint64{s.direct, s.blocked, s.team, s.page} {
		s.Send(me, id, "hello")
	}
	do[*pb.LeaveResponse](s.server, caller(1, "former"), "Groups.Leave", &pb.LeaveRequest{ConversationId: s.team})
	do[*pb.BlockResponse](s.server, me, "Privacy.Block", &pb.BlockRequest{UserId: "blocked"})
	return s
}

// act makes ann's call, and returns the fields of its request.
func (s *observerFixture) act(method, text string) (fields []string) {
	s.T.Helper()
	return s.actAs(ann, method, text)
}

func (s *observerFixture) actAs(who, method, text string) (fields []string) {
	s.T.Helper()
	m := s.Registry.ByName(method)
	if m == nil {
		s.T.Fatalf("there is no method %s", method)
	}
	req := m.New()
	text = strings.NewReplacer("$direct", fmt.Sprint(s.direct), "$team", fmt.Sprint(s.team)).Replace(text)
	if err := prototext.Unmarshal([]byte(text), req); err != nil {
		s.T.Fatal(err)
	}
	for _, word := range strings.Fields(text) {
		name, _, _ := strings.Cut(word, "{")
		fields = append(fields, strings.TrimSuffix(name, ":"))
	}
	if _, refused := s.Try(caller(1, who), method, req); refused != nil {
		s.T.Fatalf("%s: %v", method, refused)
	}
	return fields
}

// skipCall advances the clock and the request counter as if ann had made a call.
func (s *observerFixture) skipCall() {
	s.Requests++
	if err := s.Advance(time.Second); err != nil {
		s.T.Fatal(err)
	}
}

// observe calls every public method about ann as the given observer, queries first. It returns the observer's replies,
// events and exported rows.
func (s *observerFixture) observe(who string) (all []string) {
	if err := s.Advance(time.Minute); err != nil { // Follower counts on cards lag by up to a minute.
		s.T.Fatal(err)
	}
	me := caller(1, who)
	s.OnEvent = func(e *entity.Event) {
		if slices.Contains(e.Audience.Users, me.Number) {
			all = append(all, fmt.Sprintf("event %s %s", e.Type.Name, formatWithoutTokens(e.Body)))
		}
	}
	for _, readOnly := range []bool{true, false} {
		for _, m := range s.Registry.Methods() {
			if m.Internal || m.ReadOnly() != readOnly {
				continue
			}
			for _, conversation := range []uint64{s.direct, s.blocked, s.team, s.page} {
				reply, refused := s.Try(me, m.Name, s.requestAboutAnn(m, conversation))
				if refused != nil {
					all = append(all, fmt.Sprintf("%s refused %v", m.Name, refused))
				} else {
					all = append(all, fmt.Sprintf("%s %s", m.Name, formatWithoutTokens(reply)))
				}
				if m.New().ProtoReflect().Descriptor().Fields().ByName("conversation_id") == nil {
					break // The other calls would be the same.
				}
			}
		}
		all = append(all, s.exportRows(me)...)
	}
	return all
}

// requestAboutAnn returns a request that asks for everything about ann.
func (s *observerFixture) requestAboutAnn(m *entity.Method, conversation uint64) proto.Message {
	req := m.New().ProtoReflect()
	for name, value := range map[protoreflect.Name]any{
		"conversation_id": conversation, "user_id": ann, "username": "ann_the_first", "name": "club", "seq": uint64(2), "people": true, "totals": true,
		"content": pb.TextContent("hello").ProtoReflect(),
	} {
		if fd := req.Descriptor().Fields().ByName(name); fd != nil {
			req.Set(fd, protoreflect.ValueOf(value))
		}
	}
	if fd := req.Descriptor().Fields().ByName("user_ids"); fd != nil {
		req.Mutable(fd).List().Append(protoreflect.ValueOfString(ann))
	}
	return req.Interface()
}

// formatWithoutTokens formats a message without sync tokens, which are never the same.
func formatWithoutTokens(m proto.Message) string {
	m = proto.Clone(m)
	clearTokens(m.ProtoReflect())
	return sim.Format(entity.Outcome{Reply: m})
}

func clearTokens(m protoreflect.Message) {
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.Name() == "token":
			m.Clear(fd)
		case fd.Message() != nil && fd.IsList():
			for i := range v.List().Len() {
				clearTokens(v.List().Get(i).Message())
			}
		case fd.Message() != nil:
			clearTokens(v.Message())
		}
		return true
	})
}

// firstDifference describes the first difference between two lists of results, or returns "" if they are equal.
func firstDifference(quiet, found []string) string {
	for i := range max(len(quiet), len(found)) {
		switch {
		case i >= len(quiet):
			return "also " + found[i]
		case i >= len(found):
			return "without " + quiet[i]
		case quiet[i] != found[i]:
			return found[i] + ", otherwise " + quiet[i]
		}
	}
	return ""
}
