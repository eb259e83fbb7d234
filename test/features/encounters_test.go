package features_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo/meeting"
)

// maxEncounterDelay is the longest time until two users are notified of their encounter.
const maxEncounterDelay = 12*time.Hour + time.Minute

func (s *server) enableEncounters(users ...string) {
	for _, u := range users {
		do[*pb.GiveConsentResponse](s, caller(1, u), "Consents.Give", &pb.GiveConsentRequest{Purpose: "encounters", Version: 1})
	}
}

// reportEncounter has the users report the same new secret token (word).
func (s *server) reportEncounter(users ...string) {
	s.T.Helper()
	word := fmt.Appendf(nil, "%c%015d", s.Requests%100, s.Requests)
	req := &pb.ReportMeetingsRequest{Part: uint32(meeting.PartOf(s.Now())), Words: [][]byte{word}}
	for _, u := range users {
		do[*pb.ReportMeetingsResponse](s, caller(1, u), "Encounters.Report", req)
	}
}

func (s *server) correctToMinor(c entity.Caller) {
	s.SetLimit("ask_age", true)
	defer s.SetLimit("ask_age", false) // The other users have not declared an age.
	do[*pb.DeclareAgeResponse](s, c, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "2009-06-01"})
}

func (s *server) encounters(user string) []*pb.MetPerson {
	s.T.Helper()
	return do[*pb.ListEncountersResponse](s, caller(1, user), "Encounters.List", &pb.ListEncountersRequest{}).People
}

// observeEncounters returns everything that a user can observe: their encounters, their last seq and their data export.
func (s *server) observeEncounters(user string) string {
	me := caller(1, user)
	all := []string{fmt.Sprint(s.encounters(user))}
	s.WithView(me, func(v *entity.View) {
		all = append(all, fmt.Sprint(v.Head().Seq))
		places, _ := v.RelatedEntities(user, nil, 100)
		for _, ref := range append(places, me.Ref()) {
			v.Export(ref, nil, func(row entity.ExportedRow) { all = append(all, row.Table+formatWithoutTokens(row.Row)) })
		}
	})
	return strings.Join(all, "\n")
}

func TestEncounters_NotificationDelayHidesTime(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	told := map[string]int{}
	const pairs = 20
	for i := range pairs {
		s.enableEncounters(fmt.Sprint("a", i), fmt.Sprint("b", i))
		s.reportEncounter(fmt.Sprint("a", i), fmt.Sprint("b", i))
	}
	ends := meeting.PartOf(s.Now()).End()
	for hour := 1; hour <= 6; hour++ {
		s.Wait(ends.Add(time.Duration(hour) * time.Hour).Sub(s.Now()))
		for i := range pairs {
			if u := fmt.Sprint("a", i); told[u] == 0 && len(s.encounters(u)) == 1 {
				told[u] = hour
			}
		}
	}
	var hours []int
	for _, hour := range told {
		hours = append(hours, hour)
	}
	slices.Sort(hours)
	if len(hours) != pairs || hours[0] == 1 || len(slices.Compact(slices.Clone(hours))) < 4 {
		t.Errorf("they were told in these hours after the part: %v; want all %d, spread from the second to the sixth", hours, pairs)
	}
}

func TestEncounters_UndisclosedEncounterLooksLikeNone(t *testing.T) {
	t.Parallel()
	bob := caller(1, "bob")
	world := func(wait time.Duration, before, after func(*server), reporters ...string) string {
		s := newServer(t)
		s.enableEncounters(ann, s.SignUp("bob").User)
		word := [][]byte{[]byte("ann and bob meet")}
		start := s.Now()
		before(s)
		for _, u := range reporters {
			s.Try(caller(1, u), "Encounters.Report", &pb.ReportMeetingsRequest{Part: uint32(meeting.PartOf(start)), Words: word})
		}
		after(s)
		s.Wait(wait)
		return s.observeEncounters(ann)
	}
	nothing := func(*server) {}
	alone := world(maxEncounterDelay, nothing, nothing, ann)
	if world(maxEncounterDelay, nothing, nothing, ann, "bob") == alone {
		t.Fatal("she notices no meeting at all, so this test proves nothing")
	}
	if got := world(6*time.Hour, nothing, nothing, ann, "bob"); got != alone {
		t.Errorf("before she is told, she finds\n%s\nwant\n%s", got, alone)
	}
	for name, refuses := range map[string]func(*server){
		"blocks her": func(s *server) { s.Try(bob, "Privacy.Block", &pb.BlockRequest{UserId: ann}) },
		"withdraws":  func(s *server) { s.Try(bob, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "encounters"}) },
		"is a minor": func(s *server) { s.correctToMinor(bob) },
		"is erased":  func(s *server) { s.DeleteAccount(bob) },
		"is suspended": func(s *server) {
			do[*pb.SuspendUserResponse](s, entity.KeyCaller(1, "shop", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: "bob", Reason: "spam"})
		},
		"only wants friends": func(s *server) {
			s.Try(bob, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_NEARBY, Audience: pb.Audience_FRIENDS})
		},
	} {
		for when, got := range map[string]string{
			"before": world(maxEncounterDelay, refuses, nothing, ann, "bob"),
			"after":  world(maxEncounterDelay, nothing, refuses, ann, "bob"),
		} {
			if got != alone {
				t.Errorf("if he %s %s the reports, she finds\n%s\nwant\n%s", name, when, got, alone)
			}
		}
	}
}

func TestEncounters_UnansweredWaveIsInvisible(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableEncounters(ann, "bob")
	s.reportEncounter(ann, "bob")
	s.Wait(maxEncounterDelay)
	before := s.observeEncounters(ann)
	do[*pb.WaveResponse](s, caller(1, "bob"), "Encounters.Wave", &pb.WaveRequest{UserId: ann})
	if after := s.observeEncounters(ann); after != before {
		t.Errorf("after his wave she finds\n%s\nwant\n%s", after, before)
	}
}

func TestEncounters_MutualWaveAllowsMessagesUntilExpiry(t *testing.T) {
	t.Parallel()
	me := caller(1, ann)
	for name, ends := range map[string]func(*server){
		"forgotten":    func(s *server) { s.Try(me, "Encounters.Forget", &pb.ForgetEncounterRequest{UserId: "bob"}) },
		"time is over": func(s *server) { s.Wait(14 * 24 * time.Hour) },
		"left out": func(s *server) {
			s.Try(me, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_NEARBY, Audience: pb.Audience_FRIENDS})
		},
	} {
		s := newServer(t)
		var may []bool
		look := func() {
			s.WithView(me, func(v *entity.View) {
				may = append(may, user.May(v, user.Requester{Caller: caller(1, "bob")}, pb.PrivacyAction_SEND_MESSAGE).Allowed)
			})
		}
		s.enableEncounters(ann, "bob")
		s.reportEncounter(ann, "bob")
		s.Wait(maxEncounterDelay)
		do[*pb.WaveResponse](s, caller(1, "bob"), "Encounters.Wave", &pb.WaveRequest{UserId: ann})
		look()
		do[*pb.WaveResponse](s, me, "Encounters.Wave", &pb.WaveRequest{UserId: "bob"})
		look()
		ends(s)
		look()
		if !slices.Equal(may, []bool{false, true, false}) {
			t.Errorf("after his wave, after hers, and when it is %s, he may write: %v", name, may)
		}
	}
}

func TestEncounters_DailyEncounterNotifiesOnceUnlessFriends(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		every   int // days between meetings
		friends bool
		want    []int // days whose meetings the users are notified of
	}{{"colleagues", 1, false, []int{0}}, {"friends", 1, true, []int{0, 7, 14}}, {"twice a week", 3, false, []int{0, 9, 18}}} {
		s := newServer(t)
		s.enableEncounters(ann, "bob")
		if c.friends {
			do[*pb.SendFriendResponse](s, caller(1, ann), "Friends.SendRequest", &pb.SendFriendRequest{UserId: "bob"})
			do[*pb.SendFriendResponse](s, caller(1, "bob"), "Friends.SendRequest", &pb.SendFriendRequest{UserId: ann})
		}
		var told []int
		for day := 0; day < 20; day += c.every {
			part := uint32(meeting.PartOf(s.Now()))
			s.reportEncounter(ann, "bob")
			s.Wait(time.Duration(c.every) * 24 * time.Hour)
			if met := s.encounters(ann); len(met) == 1 && met[0].Part == part {
				told = append(told, day)
			}
		}
		if !slices.Equal(told, c.want) {
			t.Errorf("%s were told of the days %v, want %v", c.name, told, c.want)
		}
	}
}

// rowsOfEncounters counts the rows of all tables of encounters.
func (s *server) rowsOfEncounters() map[string]int {
	found := map[string]int{}
	_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // In-memory scans never fail.
		name, _ := s.Registry.TableOf(key)
		if slices.Contains([]string{"ReportedWords", "WaitingWord", "Meeting", "MeetingLink", "Encounter", "MutualWave"}, name) {
			found[name]++
		}
		return true
	})
	return found
}

// rowsOfPair counts the rows in any table whose key contains the pair's number or both users' numbers.
func (s *server) rowsOfPair(a, b string) (n int) {
	_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // In-memory scans never fail.
		has := func(number uint64) bool { return bytes.Contains(key, entity.Key(nil).U64(number)) }
		if has(entity.Secret{}.DirectNumber(1, a, b)) || has(entity.UserNumber(1, a)) && has(entity.UserNumber(1, b)) {
			n++
		}
		return true
	})
	return n
}

func TestEncounters_LeaveNoRows(t *testing.T) {
	t.Parallel()
	t.Run("of who keeps them", func(t *testing.T) { checkNoEncounterRows(t, ann) })
	t.Run("of the other", func(t *testing.T) { checkNoEncounterRows(t, "zoe") })
}

func checkNoEncounterRows(t *testing.T, ann string) {
	me := caller(1, ann)
	for name, ends := range map[string]func(*server){
		"withdrawn":    func(s *server) { s.Try(me, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "encounters"}) },
		"a minor":      func(s *server) { s.correctToMinor(me) },
		"time is over": func(s *server) { s.Wait(14*24*time.Hour + 7*time.Hour) },
		"erased": func(s *server) {
			s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
			s.DeleteAccount(me)
		},
	} {
		s := newServer(t)
		s.enableEncounters(ann, "bob", "cat")
		s.reportEncounter(ann, "bob")
		s.Wait(maxEncounterDelay)
		s.Try(me, "Encounters.Wave", &pb.WaveRequest{UserId: "bob"})
		s.Try(caller(1, "bob"), "Encounters.Wave", &pb.WaveRequest{UserId: ann})
		s.reportEncounter(ann, "cat") // Neither user has been notified yet.
		s.reportEncounter(ann)
		if before := s.rowsOfEncounters(); len(before) != 6 {
			t.Fatalf("the tables have %v, want rows in all six", before)
		}
		s.WithView(caller(1, "bob"), func(v *entity.View) {
			if events := v.Head().Seq; events != 1 { // Event times would reveal the times of ann's activity.
				t.Errorf("his log has %d events, want only his consent", events)
			}
		})
		ends(s)
		left := s.rowsOfEncounters()
		// The other users keep their reports. Unless erased, ann keeps a report count for each of two 6-hour periods.
		left["ReportedWords"] -= map[string]int{"withdrawn": 4, "a minor": 4, "erased": 2}[name]
		if n := s.CountRowsWith("0000000000"); n != map[bool]int{false: 2}[name == "time is over"] {
			t.Errorf("%s: %d rows have words, want only those of the others", name, n)
		}
		if n := s.rowsOfPair(ann, "bob") + s.rowsOfPair(ann, "cat"); n > 0 {
			t.Errorf("%s: %d rows show that she has met somebody", name, n)
		}
		for table, n := range left {
			if n != 0 {
				t.Errorf("%s: %d rows too many in %s", name, n, table)
			}
		}
	}
}

func TestEncounters_WithdrawalDeletesManyEncounters(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableEncounters("mia")
	for c := 'a'; c < 'u'; c++ {
		s.enableEncounters(string(c))
		s.reportEncounter("mia", string(c))
	}
	s.Wait(maxEncounterDelay)
	met := len(s.encounters("mia"))
	do[*pb.WithdrawConsentResponse](s, caller(1, "mia"), "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "encounters"})
	if left := s.rowsOfEncounters(); met != 20 || len(left) != 1 || left["ReportedWords"] != 21 {
		t.Errorf("she has met %d, and the tables have %v; want 20, and only what was reported", met, left)
	}
}

func TestEncounters_UnmatchedTokenExpiresInTwoDays(t *testing.T) {
	t.Parallel()
	for hours := range 4 { // A day has four 6-hour periods, but rows are deleted in three steps.
		s := newServer(t)
		s.Wait(time.Duration(hours) * meeting.PartLength)
		s.enableEncounters(ann, "bob")
		part := meeting.PartOf(s.Now()) + 1
		report := func(user, word string) {
			do[*pb.ReportMeetingsResponse](s, caller(1, user), "Encounters.Report", &pb.ReportMeetingsRequest{
				Part:  uint32(part),
				Words: [][]byte{[]byte(word)},
			})
		}
		began := s.Now()
		report(ann, "ann and bob meet")
		report(ann, "nobody else says")
		s.Wait(part.End().Add(24*time.Hour - time.Minute).Sub(s.Now()))
		report("bob", "ann and bob meet")
		s.Wait(began.Add(48 * time.Hour).Sub(s.Now()))
		if left := s.rowsOfEncounters(); left["WaitingWord"]+left["ReportedWords"] != 0 || len(s.encounters(ann)) != 1 {
			t.Errorf("after two days the tables have %v, and she has met %v", left, s.encounters(ann))
		}
	}
}

func TestEncounters_OversizedReportChangesNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableEncounters(ann)
	req := &pb.ReportMeetingsRequest{Part: uint32(meeting.PartOf(s.Now()))}
	for i := range 10_000 {
		req.Words = append(req.Words, fmt.Appendf(nil, "%016d", i))
	}
	if _, refused := s.Try(caller(1, ann), "Encounters.Report", req); refused == nil || refused.Code != entity.TooLarge || len(s.rowsOfEncounters()) > 0 {
		t.Errorf("the refusal is %v, and the tables have %v", refused, s.rowsOfEncounters())
	}
}

func TestEncounters_WithdrawalDoesNotResetQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.enableEncounters(ann)
	for range meeting.MaxWords {
		s.reportEncounter(ann)
	}
	do[*pb.WithdrawConsentResponse](s, caller(1, ann), "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "encounters"})
	s.enableEncounters(ann)
	req := &pb.ReportMeetingsRequest{Part: uint32(meeting.PartOf(s.Now())), Words: [][]byte{[]byte("a word too many.")}}
	if _, refused := s.Try(caller(1, ann), "Encounters.Report", req); refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("the refusal is %v, want too_large", refused)
	}
}

// Only the encounters feature may read its tables, so recommendations, search and ads cannot use them.
func TestEncounters_TablesHaveNoOtherReader(t *testing.T) {
	t.Parallel()
	key := regexp.MustCompile(`\b(ReportedWords|WaitingWord|Meeting|MeetingLink|Encounter)Key\b`)
	root := os.DirFS("../..")
	readers := map[string]bool{}
	err := fs.WalkDir(root, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == "node_modules" || d.Name() == ".git" || path == "actors/pb") {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, path)
		if bytes.Contains(text, []byte("Key")) && key.Match(text) {
			readers[strings.TrimSuffix(path, d.Name())] = true
		}
		return err
	})
	if err != nil || len(readers) != 1 || !readers["actors/feature/location/encounters/"] {
		t.Errorf("the tables are used in %v (%v), want only their feature", readers, err)
	}
}

// Ann waves, and then her encounter with bob is removed and added again before his side is updated. Her old wave must
// not make his wave mutual.
func TestEncounters_WaveDoesNotOutliveSendersEncounter(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	bob := caller(1, "bob")
	s.enableEncounters(ann, "bob")
	s.reportEncounter(ann, "bob")
	s.Wait(maxEncounterDelay)
	part := s.encounters(ann)[0].Part
	do[*pb.WaveResponse](s, me, "Encounters.Wave", &pb.WaveRequest{UserId: "bob"})
	s.CallInternal(me, "Encounters.Remove", &pb.RemoveEncounterRequest{User: bob.Number})
	s.CallInternal(me, "Encounters.Add", &pb.AddEncounterRequest{UserId: "bob", Part: part})
	if do[*pb.WaveResponse](s, bob, "Encounters.Wave", &pb.WaveRequest{UserId: ann}).Both {
		t.Errorf("he is told that both have waved, and she has %v", s.encounters(ann))
	}
}
