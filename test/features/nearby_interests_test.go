package features_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"kith.example/actors/pb"
	"kith.example/geo"
)

func (s *server) setInterests(user string, tags ...string) []string {
	s.T.Helper()
	do[*pb.GiveConsentResponse](s, caller(1, user), "Consents.Give", &pb.GiveConsentRequest{Purpose: "interests", Version: 1})
	do[*pb.SetInterestsResponse](s, caller(1, user), "Interests.Set", &pb.SetInterestsRequest{Tags: tags})
	return do[*pb.GetInterestsResponse](s, caller(1, user), "Interests.Get", &pb.GetInterestsRequest{}).Tags
}

func (s *server) findAllNearby(user string) (all []*pb.NearbyPerson) {
	for page := s.findNearby(user, ""); ; page = s.findNearby(user, page.Cursor) {
		all = append(all, page.People...)
		if page.Cursor == "" {
			return all
		}
	}
}

func TestNearby_InterestsChangeOnlyOrder(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	tags := []string{"chess", "go", "tea"}
	has := map[string]int{}
	s.showNearby(ann, cellAt(louvre), 0)
	for i := range 230 {
		fan := fmt.Sprint("fan", i)
		s.showNearby(fan, cellAt(geo.Point{Lat: louvre.Lat + float64(i%7)*.01, Lng: louvre.Lng}), 0)
		has[fan] = len(s.setInterests(fan, append([]string{"secret"}, tags[:i%4]...)...)) - 1
	}
	ids := func(people []*pb.NearbyPerson) (ids []string) {
		for _, p := range people {
			ids = append(ids, p.UserId)
		}
		return slices.Sorted(slices.Values(ids))
	}
	before := s.findAllNearby(ann)
	s.setInterests(ann, tags...)
	after := s.findAllNearby(ann)
	if len(after) != 200 || !slices.Equal(ids(after), ids(before)) {
		t.Errorf("with interests she finds %v, and without %v", ids(after), ids(before))
	}
	for _, p := range after {
		if !slices.Equal(p.Shared, tags[:has[p.UserId]]) {
			t.Errorf("she shares %q with %s, want %q", p.Shared, p.UserId, tags[:has[p.UserId]])
		}
	}
	if !slices.IsSortedFunc(after, func(a, b *pb.NearbyPerson) int {
		return cmp.Or(cmp.Compare(has[b.UserId], has[a.UserId]), cmp.Compare(a.WithinKm, b.WithinKm))
	}) {
		t.Errorf("the pages are not in one order: %v", after)
	}
	do[*pb.PauseInterestsResponse](s, caller(1, ann), "Interests.Pause", &pb.PauseInterestsRequest{Paused: true})
	if fmt.Sprint(s.findAllNearby(ann)) != fmt.Sprint(before) {
		t.Error("with matching off her list is not that of somebody without interests")
	}
}

func TestNearby_InterestNeedsGuessAndVisibility(t *testing.T) {
	t.Parallel()
	me := caller(1, ann)
	for name, c := range map[string]struct {
		guess   string
		then    func(*server)
		notices bool
	}{
		"guessed":     {"tea", func(*server) {}, true},
		"not guessed": {"te", func(*server) {}, false},
		"hidden":      {"tea", func(s *server) { s.Try(me, "Nearby.Hide", &pb.HideNearbyRequest{}) }, false},
		"blocked":     {"tea", func(s *server) { s.Try(me, "Privacy.Block", &pb.BlockRequest{UserId: "spy"}) }, false},
		"off":         {"tea", func(s *server) { s.Try(me, "Interests.Pause", &pb.PauseInterestsRequest{Paused: true}) }, false},
		"withdrawn":   {"tea", func(s *server) { s.Try(me, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "interests"}) }, false},
		"spy is off": {"tea", func(s *server) {
			s.Try(caller(1, "spy"), "Interests.Pause", &pb.PauseInterestsRequest{Paused: true})
		}, false},
	} {
		sees := func(hers ...string) string {
			s := newServer(t)
			for _, who := range []string{ann, "bob", "cat", "spy"} {
				s.showNearby(who, cellAt(louvre), 0)
			}
			s.setInterests("spy", "chess", c.guess)
			s.setInterests(ann, hers...)
			c.then(s)
			return fmt.Sprint(s.findAllNearby("spy"))
		}
		if got := sees("tea", "yoga") != sees(); got != c.notices {
			t.Errorf("%s: her interests are noticed: %v", name, got)
		}
	}
}

func TestNearby_DeletedInterestIsInNoRow(t *testing.T) {
	t.Parallel()
	const canary = "tulips at noon"
	me := caller(1, ann)
	for name, ends := range map[string]func(*server){
		"replaced":  func(s *server) { s.setInterests(ann, "tea") },
		"withdrawn": func(s *server) { s.Try(me, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "interests"}) },
		"erased": func(s *server) {
			s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
			s.DeleteAccount(me)
		},
	} {
		s := newServer(t)
		s.setInterests(ann, canary)
		there := s.AnyRowHas([]byte(canary))
		ends(s)
		if !there || s.AnyRowHas([]byte(canary)) {
			t.Errorf("%s: a row had the tag before: %v, and has it now: %v", name, there, s.AnyRowHas([]byte(canary)))
		}
	}
}

// Deleted interests must leave no trace. A reply cached for retries could contain the tags, and a stored request hash
// would allow guessing them.
func TestNearby_NoRowDependsOnDeletedInterests(t *testing.T) {
	t.Parallel()
	rowsAfter := func(tag string) (rows []string) {
		s := newServer(t)
		s.setInterests(ann, tag)
		s.setInterests(ann)
		_ = s.Rows().Scan(nil, nil, false, func(key, val []byte) bool { // In-memory scans never fail.
			rows = append(rows, fmt.Sprintf("%x %x", key, val))
			return true
		})
		return rows
	}
	if found := firstDifference(rowsAfter("tea"), rowsAfter("gin")); found != "" {
		t.Errorf("a row differs: %s", found)
	}
}

// If normalizing changed a tag again, a client that saves the same tags twice would use up the daily limit on new tags.
func TestNearby_TagNormalisationIsIdempotent(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	once := s.setInterests(ann, "# #a", "İstanbul", "ΟΔΟΣ", "™", "a\u00a0\u3000b", "J\u030c", "¨x", "#\u0301", "＃爬山")
	if twice := s.setInterests(ann, once...); !slices.Equal(twice, once) {
		t.Errorf("%+q became %+q", once, twice)
	}
}
