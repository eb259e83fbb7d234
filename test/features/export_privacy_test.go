package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A user's data export must not reveal more about other users than the API does. Other users' commands can write rows
// outside the user's own entity, so each such table needs a line in a .seen file that lists its exported fields:
//
//	copied  PollVote  options
//
// A comment above the line explains why the user may see these fields and know that the row exists.

func TestAllFeatures_DeclareExportedRows(t *testing.T) {
	t.Parallel()
	lines := map[string][]string{}
	for _, line := range readSeen(t) {
		if line.words[0] == "copied" {
			lines[line.words[1]] = line.words[2:]
		}
	}
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		d := m.Descriptor()
		table, _ := proto.GetExtension(d.Options(), pb.E_Table).(*pb.Table)
		if !entity.ExportedElsewhere(table) {
			return true
		}
		name := string(d.Name())
		fields := exportedFields(d)
		if said, ok := lines[name]; !ok || !slices.Equal(said, fields) {
			t.Errorf("people's copies have rows of %s that others may write or delete. If neither a field nor the row itself says what somebody else "+
				"has decided, say why in a .seen file, above the line: copied %s %s", name, name, strings.Join(fields, " "))
		}
		delete(lines, name)
		return true
	})
	for name := range lines {
		t.Errorf("no copy has rows of %s from elsewhere: delete its line", name)
	}
}

func exportedFields(d protoreflect.MessageDescriptor) (names []string) {
	for i := range d.Fields().Len() {
		if f := d.Fields().Get(i); !proto.GetExtension(f.Options(), pb.E_Withheld).(bool) {
			names = append(names, string(f.Name()))
		}
	}
	return names
}

// Each case has several scenarios, in which ann makes different decisions about another user. That user gets the same
// API replies in every scenario, so their data exports must be the same too.
func TestExport_HidesDecisionsOfOthers(t *testing.T) {
	t.Parallel()
	const (
		leaves, asks = `they Pages.Unfollow user_id: "ann"`, `they Pages.Follow user_id: "ann"`
		rests        = ""
		declines     = `ann Pages.Decline user_id: "$who"`
		removes      = `ann Pages.Remove user_id: "$who"`
		blocks       = `ann Privacy.Block user_id: "$who"`
		expels       = `ann Groups.Remove conversation_id: $team user_id: "$who"`
		forgives     = `ann Groups.Unban conversation_id: $team user_id: "$who"`
		befriends    = `they Friends.SendRequest user_id: "ann"`
		writes       = `they Directs.Open user_id: "ann"`
	)
	for _, c := range []struct {
		name, who string
		worlds    [][]string
	}{
		{"a former follower asks again", "follower", [][]string{
			{leaves, rests, asks, rests}, {leaves, rests, asks, declines}, {leaves, rests, asks, blocks}, {leaves, blocks, asks, rests},
			{removes, rests, asks, rests}, {blocks, rests, asks, rests},
		}},
		{"a follower is out", "follower", [][]string{{removes}, {blocks}}},
		{"a former follower takes a request back", "follower", [][]string{{leaves, asks, rests, leaves}, {leaves, asks, declines, leaves}}},
		{"a stranger asks to follow", "stranger", [][]string{{asks, rests}, {asks, declines}, {asks, blocks}}},
		{"a stranger asks to be a friend", "stranger", [][]string{{befriends, rests}, {befriends, `ann Friends.Decline user_id: "$who"`}, {befriends, blocks}}},
		{"a stranger writes", "stranger", [][]string{{rests, writes, rests}, {rests, writes, blocks}, {blocks, writes, rests}}},
		{"a ban is lifted", "member", [][]string{{expels, rests}, {expels, forgives}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var first []string
			for i, steps := range c.worlds {
				s := newObserverFixture(t)
				s.act("Pages.Unfollow", `user_id: "follower"`) // Otherwise a block would visibly end ann's following.
				s.runSteps(c.who, steps)
				if rows := s.exportRows(caller(1, c.who)); i == 0 {
					first = rows
				} else if found := firstDifference(first, rows); found != "" {
					t.Errorf("after %q the copy differs from that after %q: %s", steps, c.worlds[0], found)
				}
			}
		})
	}
}

// Member numbers are sequential, so exporting one would reveal how many users have ever followed the page.
func TestExport_HidesCountOfFormerFollowers(t *testing.T) {
	t.Parallel()
	copyAfter := func(earlier string) []string {
		s := newObserverFixture(t)
		me := caller(1, "contact")
		for _, who := range []string{earlier, me.User} {
			s.runSteps(who, []string{`they Pages.Follow user_id: "ann"`, `ann Pages.Accept user_id: "$who"`})
		}
		do[*pb.ReactResponse](s.server, me, "Reactions.React", &pb.ReactRequest{ConversationId: s.page, Seq: 2, Emoji: []string{"👍"}})
		return s.exportRows(me)
	}
	if found := firstDifference(copyAfter("follower"), copyAfter("stranger")); found != "" {
		t.Errorf("the copy shows that somebody else has begun to follow: %s", found)
	}
}

// runSteps makes calls as ann or as the given user. An empty step advances the clock as a call would.
func (s *observerFixture) runSteps(who string, steps []string) {
	s.T.Helper()
	for _, step := range steps {
		words := strings.SplitN(strings.ReplaceAll(step, "$who", who), " ", 3)
		switch words[0] {
		case "":
			s.skipCall()
		case ann:
			s.act(words[1], words[2])
		default:
			s.actAs(who, words[1], words[2])
		}
	}
	if err := s.Advance(time.Minute); err != nil { // Follower counts on cards are updated with a delay.
		s.T.Fatal(err)
	}
}

// exportRows returns the rows of a user's data export, collected as in package export.
func (s *observerFixture) exportRows(me entity.Caller) (all []string) {
	out := s.WithView(me, func(v *entity.View) {
		places, _ := v.RelatedEntities(me.User, nil, 1000)
		for _, ref := range append(places, me.Ref()) {
			for next, more := (entity.Key)(nil), true; more; more = next != nil {
				next = v.Export(ref, next, func(row entity.ExportedRow) {
					all = append(all, fmt.Sprintf("row %s of %s %v %s", row.Table, ref.Kind, row.Key, formatWithoutTokens(row.Row)))
				})
			}
		}
	})
	if out.Err != nil {
		s.T.Fatalf("the copy for %s: %v %s", me.User, out.Err, out.Panic)
	}
	return all
}

// exportOnlyDifference returns the first difference between two results of observe, if only their exported rows differ.
func exportOnlyDifference(quiet, found []string) string {
	told := func(lines []string) []string {
		return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.HasPrefix(line, "row ") })
	}
	if !slices.Equal(told(quiet), told(found)) {
		return ""
	}
	return firstDifference(quiet, found)
}
