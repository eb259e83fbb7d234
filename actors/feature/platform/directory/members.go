package directory

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// The name index only supplies candidates. Each user's entity matches its current name and checks its own privacy
// rules, so opting out and erasure take effect at once, and a former name never matches.

const (
	// maxMatches limits the results of a page.
	maxMatches = 50
	// firstChecked is the number of candidates in the first round of a search. It fills a page unless many are hidden.
	firstChecked = 64
	// maxChecked limits the candidates of a page, to about 20 ms of work.
	maxChecked = 1024
	// cursorPurpose seals cursors, because the last scanned account may be hidden from the caller.
	cursorPurpose = "member directory cursor"
)

func searchMembers(v *entity.View, req *pb.SearchMemberDirectoryRequest) (*pb.SearchMemberDirectoryResponse, error) {
	after, err := validateSearch(v, req)
	if err != nil {
		return nil, err
	}
	s := memberSearch{View: v, words: req.Words, minor: user.IsMinor(v), after: after}
	limit := min(maxChecked, entity.QueryAsks.Of(v)/3)
	first := min(firstChecked, limit/2)
	err = s.round(first)
	if err == nil && s.after != nil && len(s.found) < maxMatches {
		err = s.round(limit - first)
	}
	if err != nil {
		return nil, err
	}
	resp := &pb.SearchMemberDirectoryResponse{}
	for _, card := range user.Cards(v, s.found) {
		if card.Err == nil && !card.Reply.Gone {
			resp.People = append(resp.People, card.Reply)
		}
	}
	switch {
	case s.after == nil:
	case s.indexed && len(s.found) < maxMatches:
		resp.Cursor = user.SealNameCursor(v, req.Words, req.Cursor, s.after)
	default:
		resp.Cursor = entity.SealID(v, cursorPurpose, s.after.Number, uint64(s.after.CreatedAt))
	}
	return resp, nil
}

// A memberSearch holds the state of one page.
type memberSearch struct {
	*entity.View
	words   string
	minor   bool                  // the caller is a minor
	after   *pb.DirectoryPosition // the last account searched; nil before the first and after the last
	indexed bool                  // the index was used
	found   []user.CardQuery
}

// round checks up to limit candidates, and adds those who match until the page is full.
func (s *memberSearch) round(limit int) error {
	next := user.FindByName(s.View, &pb.FindInNameIndexRequest{List: directoryList, Words: s.words, After: s.after, Limit: uint32(limit)})
	s.indexed = s.indexed || next != nil
	if next == nil {
		var err error
		if next, err = scanUsers(s.View, s.after, limit); err != nil {
			return err
		}
	}
	entity.Prefetch(s.View, slices.Values(next.Candidates), limit, func(at *pb.DirectoryPosition) { s.match(at) })
	for _, at := range next.Candidates {
		if id := s.match(at); id != "" && !user.HasBlocked(s.View, s.Person(id)) {
			s.found = append(s.found, user.CardQuery{UserID: id})
		}
		if len(s.found) == maxMatches { // A full page always has a cursor, because the next candidate may be hidden.
			s.after = at
			return nil
		}
	}
	s.after = next.Reached
	return nil
}

// match returns the ID of a candidate whom the caller finds, or "".
func (s *memberSearch) match(at *pb.DirectoryPosition) string {
	return entity.AskOptional[*pb.MatchMemberResponse](s.View, &pb.MatchMemberRequest{User: at.Number, Words: s.words, Minor: s.minor}).GetUserId()
}

// validateSearch checks the caller and the request, and returns the cursor's position, or nil for the first page.
func validateSearch(v *entity.View, req *pb.SearchMemberDirectoryRequest) (*pb.DirectoryPosition, error) {
	switch err := user.RequireSelf(v); {
	case err != nil:
		return nil, err
	case !user.MemberDirectory.Of(v):
		return nil, errMemberDirectoryDisabled
	case user.IsLimited(v):
		return nil, trust.ErrAccountLimited
	}
	if _, err := parseName(req.Words); err != nil || req.Cursor == "" {
		return nil, err
	}
	if after := user.UnsealNameCursor(v, req.Words, req.Cursor); after != nil {
		return after, nil
	}
	number, createdAt := entity.UnsealID(v, cursorPurpose, req.Cursor)
	if number == 0 {
		return nil, entity.ErrInvalidCursor
	}
	return &pb.DirectoryPosition{Number: number, CreatedAt: int64(createdAt)}, nil
}

func parseName(words string) (*text.Query, error) {
	return text.ParseQuery(words, text.MatchOptions{Prefix: true})
}

// scanUsers stands in for the index until it is built: every account is a candidate. Unlike readPage, it reads only a
// share of limit from each bucket, and ends where the first full bucket ends.
func scanUsers(v *entity.View, after *pb.DirectoryPosition, limit int) (*pb.FindInNameIndexResponse, error) {
	share := limit / buckets
	all, err := readBuckets(v, after, uint32(share), users)
	if err != nil {
		return nil, err
	}
	accounts := slices.SortedFunc(slices.Values(all[0].Items), comparePositions)
	var taken [buckets]int
	for i, at := range accounts {
		taken[at.Number%buckets]++
		if taken[at.Number%buckets] == share {
			return &pb.FindInNameIndexResponse{Candidates: accounts[:i+1], Reached: at}, nil
		}
	}
	return &pb.FindInNameIndexResponse{Candidates: accounts}, nil
}

// matchMember runs on a listed user. It ignores the username, which may be hidden from the caller.
func matchMember(v *entity.View, req *pb.MatchMemberRequest) (*pb.MatchMemberResponse, error) {
	words, err := parseName(req.Words)
	if err != nil {
		return nil, err
	}
	profile, _ := user.Profiles.Get(v)
	_, matches := words.Match(profile.GetFirstName() + " " + profile.GetLastName())
	if profile.GetFirstName() == "" || !matches && strings.TrimSpace(req.Words) != "" || !isListedFor(v, req.Minor) {
		return &pb.MatchMemberResponse{}, nil
	}
	account, _ := user.Accounts.Get(v)
	return &pb.MatchMemberResponse{UserId: account.GetUserId()}, nil
}

// isListedFor reports whether the caller may find this user. Unmet requirements include a suspension, and an age that
// the user has not declared yet.
func isListedFor(v *entity.View, callerIsMinor bool) bool {
	who := user.Requester{Caller: v.Caller(), Acquainted: user.HasDirect(v, v.Caller())}
	return user.May(v, who, pb.PrivacyAction_FIND_BY_NAME).Allowed && len(user.Requirements(v)) == 0 &&
		!user.HiddenAsMinor(user.Status(v, v.Caller()), callerIsMinor)
}
