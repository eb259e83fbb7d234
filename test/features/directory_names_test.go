package features_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
	"kith.example/test/featuretest"
)

var (
	sampleNames = []string{
		"Ann", "Anna", "Annabel", "Müller", "Jean-Luc", "O'Neil", "Straße", "Ёлка", "Алёна", "王小明", "東京", "さくら", "김민수", "สมชาย",
		"الحسن", "Wolfeschlegelsteinhausen", "Wolfeschlegelsteinberger", "Zoë 🌻",
	}
	sampleQueries = []string{
		"a", "ANN", "anna", "mull an", "jeanl", "luc", "jean-l", "neil", "strass", "елк", "ал", "小明", "明", "王小明", "东京", "サク", "민수", "ชาย",
		"حسن", "wolfeschlegelsteinh", "🌻", `"ann"`, `"anna muller"`, "nick", "nick_1", "granny", "granny ann", "nobody",
	}
)

// A namePage is the response of either search.
type namePage interface {
	proto.Message
	GetPeople() []*pb.PersonItem
	GetCursor() string
}

// searchPage searches a group, or the directory if group is 0.
func (s *server) searchPage(c entity.Caller, group uint64, words, cursor string) namePage {
	s.T.Helper()
	if group == 0 {
		return do[namePage](s, c, "MemberDirectory.Search", &pb.SearchMemberDirectoryRequest{Words: words, Cursor: cursor})
	}
	return do[namePage](s, c, "Search.Members", &pb.SearchMembersRequest{ConversationId: group, Words: words, Cursor: cursor})
}

// searchToEnd returns the user IDs on all pages after cursor.
func (s *server) searchToEnd(c entity.Caller, group uint64, words, cursor string) (ids []string) {
	s.T.Helper()
	for more := true; more; more = cursor != "" {
		page := s.searchPage(c, group, words, cursor)
		for _, p := range page.GetPeople() {
			ids = append(ids, p.UserId)
		}
		cursor = page.GetCursor()
	}
	return ids
}

// wantSearchesLikeScans compares both searches with a check of every user.
func (s *server) wantSearchesLikeScans(when string, me entity.Caller, group uint64, all []entity.Caller) {
	s.T.Helper()
	var cards []*pb.PersonItem
	for _, m := range do[*pb.GroupMembersResponse](s, me, "Groups.Members", &pb.GroupMembersRequest{ConversationId: group}).Members {
		cards = append(cards, s.card(me, caller(1, m.UserId), group))
	}
	for _, words := range sampleQueries {
		query, err := text.ParseQuery(words, text.MatchOptions{Prefix: true})
		if err != nil {
			s.T.Fatal(err)
		}
		var members, listed []string
		for _, p := range cards {
			if _, ok := query.Match(strings.Join([]string{p.FirstName, p.LastName, p.Username, p.ContactName.GetFirstName()}, " ")); ok {
				members = append(members, p.UserId)
			}
		}
		for _, c := range all {
			if id := doAsServer[*pb.MatchMemberResponse](s, me, &pb.MatchMemberRequest{User: c.Number, Words: words}).UserId; id != "" {
				listed = append(listed, id)
			}
		}
		if got := s.searchToEnd(me, group, words, ""); !slices.Equal(got, members) {
			s.T.Errorf("%s: the members for %q are %v, want %v", when, words, got, members)
		}
		if got := s.searchToEnd(me, 0, words, ""); !slices.Equal(got, listed) {
			s.T.Errorf("%s: the directory for %q has %v, want %v", when, words, got, listed)
		}
	}
}

func (s *server) rename(c entity.Caller, first, last string) {
	s.T.Helper()
	do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &first, LastName: &last})
}

func (s *server) wantNameIndexReady(want bool) {
	s.T.Helper()
	req := &pb.FindInNameIndexRequest{Index: user.NameIndex}
	if got := doAsServer[*pb.FindInNameIndexResponse](s, caller(1, ann), req).Ready; got != want {
		s.T.Fatalf("the name index is ready = %t, want %t", got, want)
	}
}

// changeNames makes a random change to each user that affects who finds them.
func (s *server) changeNames(r *rand.Rand, me entity.Caller, users []entity.Caller) {
	s.T.Helper()
	for _, c := range users {
		switch r.IntN(8) {
		case 0, 1:
			do[*pb.ClaimNameResponse](s, c, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: fmt.Sprint("nick_", s.Requests)})
		case 2:
			do[proto.Message](s, me, "Contacts.Save", &pb.SaveContactRequest{UserId: c.User, FirstName: "Granny"})
		case 3:
			do[proto.Message](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NAME, Audience: pb.Audience_NOBODY})
		case 4:
			s.Block(c, me)
		}
		if r.IntN(3) > 0 {
			s.rename(c, sampleNames[r.IntN(len(sampleNames))], sampleNames[r.IntN(len(sampleNames))])
		}
	}
}

// withoutNameIndex lets a test delete the index, which leaves the store of a version that had none.
var withoutNameIndex = entity.Feature{Name: "without name index", Parts: []entity.Part{
	entity.Before(func(tx *entity.Tx, _ *pb.ObjectDeletedRequest) error {
		entity.TableBy[pb.NamePostingKey]().DeleteAll(tx, nil)
		entity.TableBy[pb.NameIndexEntryKey]().DeleteAll(tx, nil)
		entity.OneRow[pb.NameIndexState]().Delete(tx)
		return nil
	}),
}}

func TestNameIndex_FindsWhatScanFinds(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(append(slices.Clone(feature.All), withoutNameIndex)...)
	if err != nil {
		t.Fatal(err)
	}
	for seed, start := range []func(*testing.T, *entity.Registry) *featuretest.Server{featuretest.NewServer, featuretest.NewShardedServer} {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		s := &server{start(t, reg)}
		s.SetLimit("member_directory", true)
		me := s.SignUp(ann)
		group := s.CreateGroup(me)
		var all []entity.Caller
		for i := range 60 {
			all = append(all, s.SignUp(fmt.Sprint("user", i)))
			if i%4 != 0 {
				s.Join(all[i], group)
			}
		}
		s.changeNames(r, me, all)
		s.WaitAndSettle(time.Minute)
		s.wantNameIndexReady(true)
		s.wantSearchesLikeScans("in a new store", me, group, all)

		drop := &entity.Call{Method: reg.ByName("Files.Deleted"), To: entity.Name(1, user.NameIndex), Caller: me, Req: &pb.ObjectDeletedRequest{}}
		if out, err := s.Call(drop); err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
		s.changeNames(r, me, all[:10])
		s.wantNameIndexReady(false)
		s.wantSearchesLikeScans("during the build", me, group, all)

		s.WaitAndSettle(time.Minute)
		s.wantNameIndexReady(true)
		s.changeNames(r, me, all[40:])
		s.DeleteAccount(all[1])
		s.wantSearchesLikeScans("after the build", me, group, all)
	}
}

func TestNameIndex_ErasureLeavesNoRow(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{"step_writes": 1000, "max_person_name_chars": 255})
	me := s.SignUp(ann)
	for _, first := range []rune{'一', '龍' - 600} { // The longest names, with nothing in common.
		var name []rune
		for i := range rune(255) {
			name = append(name, first+i)
		}
		s.rename(me, string(name), "Kingfisher")
	}
	if got := s.CountRows("NamePosting"); got != 480 {
		t.Errorf("the longest name has %d postings, want 480", got)
	}
	s.DeleteAccount(me)
	s.WaitAndSettle(time.Minute)
	if err := s.Sweep(me.Ref()); err != nil {
		t.Fatal(err)
	}
	if got := s.CountRows("NamePosting") + s.CountRows("NameIndexEntry"); got != 0 {
		t.Errorf("%d rows of the index remain", got)
	}
}

// newCrowd returns a server with a group of users who are all called Sam, and whose IDs are their last names.
func newCrowd(t *testing.T, size int, limits map[string]any) (s *server, group uint64, all []entity.Caller) {
	s = newServer(t)
	limits["member_directory"] = true
	s.SetLimits(limits)
	group = s.CreateGroup(s.SignUp(ann))
	for i := range size {
		all = append(all, s.SignUp(fmt.Sprintf("n%04d", i)))
		s.rename(all[i], "Sam", all[i].User)
		s.Join(all[i], group)
	}
	return s, group, all
}

func TestNameIndex_ContinuesCursorsOfScans(t *testing.T) {
	t.Parallel()
	s, group, _ := newCrowd(t, 110, map[string]any{"query_asks": 200})
	me := caller(1, ann)
	type scan struct {
		group  uint64
		cursor string
		rest   []string
	}
	var scans []scan
	for _, in := range []uint64{0, group} {
		cursor := s.searchPage(me, in, "sam", "").GetCursor()
		scans = append(scans, scan{in, cursor, s.searchToEnd(me, in, "sam", cursor)})
	}
	s.wantNameIndexReady(false)
	s.WaitAndSettle(time.Minute)
	s.wantNameIndexReady(true)
	for _, want := range scans {
		if got := s.searchToEnd(me, want.group, "sam", want.cursor); !slices.Equal(got, want.rest) || len(got) < 60 || len(got) == 110 {
			t.Errorf("group %d: the later pages have %v, want %v", want.group, got, want.rest)
		}
	}
}

func TestNameIndex_CursorHidesCandidate(t *testing.T) {
	t.Parallel()
	s, group, all := newCrowd(t, 80, map[string]any{"query_asks": 200})
	me := caller(1, ann)
	for _, c := range all[:79] {
		do[*pb.ClaimNameResponse](s, c, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "sam_" + c.User})
		do[proto.Message](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FIND_BY_NAME, Audience: pb.Audience_NOBODY})
		do[proto.Message](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_NOBODY})
		s.rename(c, "Sam", "Hidden")
	}
	s.WaitAndSettle(time.Minute)
	for in, words := range map[uint64]string{0: "sam", group: "n00"} { // A user who opted out, or a username that is not shown.
		if got := s.searchToEnd(me, in, words, ""); !slices.Equal(got, []string{"n0079"}) {
			t.Errorf("group %d: found %v, want n0079", in, got)
		}
		cursor := s.searchPage(me, in, words, "").GetCursor()
		_, err := s.Try(me, "MemberDirectory.Search", &pb.SearchMemberDirectoryRequest{Words: "other", Cursor: cursor})
		if in != 0 {
			_, err = s.Try(me, "Search.Members", &pb.SearchMembersRequest{ConversationId: in, Words: "other", Cursor: cursor})
		}
		if err == nil || err.Reason != "invalid_cursor" {
			t.Errorf("group %d: the cursor %q with other words returns %v, want invalid_cursor", in, cursor, err)
		}
	}
}

func TestNameIndex_PageEndRevealsNoHiddenUsername(t *testing.T) {
	t.Parallel()
	s, group, all := newCrowd(t, 80, map[string]any{"query_asks": 200})
	me := caller(1, ann)
	slices.SortFunc(all, func(a, b entity.Caller) int { return cmp.Compare(a.Number, b.Number) })
	target := all[0]
	do[*pb.ClaimNameResponse](s, target, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "secret_name"})
	do[proto.Message](s, target, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_NOBODY})
	for _, c := range all[1:] {
		do[proto.Message](s, me, "Contacts.Save", &pb.SaveContactRequest{UserId: c.User, FirstName: "zzzz"})
	}
	s.WaitAndSettle(time.Minute)
	hasSameEnd := func(prefix string) bool {
		words := strings.Repeat(prefix+" ", 8) + "zzzz"
		with := s.searchPage(me, group, words, entity.Cursor(target.Number-1))
		return with.GetCursor() == s.searchPage(me, group, words, entity.Cursor(target.Number)).GetCursor()
	}
	if right, wrong := hasSameEnd("sec"), hasSameEnd("sez"); right != wrong {
		t.Errorf("the pages with and without the user have the same cursor: %t for the right prefix, %t for a wrong one", right, wrong)
	}
}

// userCounter records the users whose rows a query reads.
type userCounter struct {
	entity.Reader
	users map[entity.Ref]bool
}

func (c userCounter) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	if ref := entity.RefOfKey(lower); ref.Kind == pb.Kind_USER {
		c.users[ref] = true
	}
	return c.Reader.Scan(lower, upper, reverse, yield)
}

func TestNameIndex_ReadsOnlyMatches(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s, group, all := newCrowd(t, 1100, map[string]any{}) // More than one batch of the build, and than one round of candidates.
	s.WaitAndSettle(time.Minute)
	counter := userCounter{s.Rows(), map[entity.Ref]bool{}}
	s.QueryRows = counter
	for in, pageSize := range map[uint64]int{0: 50, group: 25} {
		for words, want := range map[string]int{"nobody": 0, "n1099": 1, "sam n0777": 1, "n105 sa": 10, "sam": pageSize} {
			clear(counter.users)
			page := s.searchPage(all[0], in, words, "")
			if got := len(page.GetPeople()); got != want || (page.GetCursor() != "") != (want == pageSize) {
				t.Errorf("group %d: %q finds %d users with the cursor %q, want %d", in, words, got, page.GetCursor(), want)
			}
			if got := len(counter.users); got > want+want/3+1 || got < want {
				t.Errorf("group %d: %q reads %d users for %d results", in, words, got, want)
			}
		}
		if got := len(s.searchToEnd(all[0], in, "s", "")); got != len(all) {
			t.Errorf("group %d: all pages have %d users, want %d", in, got, len(all))
		}
	}
}
