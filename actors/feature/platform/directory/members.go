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

// The member directory has no index of its own. Each user's entity matches its current name and checks its own privacy
// rules, so opting out, a new name and erasure take effect at once.

const (
	// scannedPerBucket limits a page to about 1,000 accounts, or 20 ms of work.
	scannedPerBucket = 64
	// maxMatches limits the results of a page.
	maxMatches = 50
	// cursorPurpose seals cursors, because the last scanned account may be hidden from the caller.
	cursorPurpose = "member directory cursor"
)

func searchMembers(v *entity.View, req *pb.SearchMemberDirectoryRequest) (*pb.SearchMemberDirectoryResponse, error) {
	after, err := validateSearch(v, req)
	if err != nil {
		return nil, err
	}
	accounts, more, err := scanUsers(v, after)
	if err != nil {
		return nil, err
	}
	minor := user.IsMinor(v)
	matches := entity.Each(v, accounts, func(at *pb.DirectoryPosition) string {
		return entity.AskOptional[*pb.MatchMemberResponse](v, &pb.MatchMemberRequest{User: at.Number, Words: req.Words, Minor: minor}).GetUserId()
	})
	var found []user.CardQuery
	for i, id := range matches {
		if len(found) == maxMatches {
			accounts = accounts[:i]
			more = true
			break
		}
		if id != "" && !user.HasBlocked(v, v.Person(id)) {
			found = append(found, user.CardQuery{UserID: id})
		}
	}
	resp := &pb.SearchMemberDirectoryResponse{}
	for _, card := range user.Cards(v, found) {
		if card.Err == nil && !card.Reply.Gone {
			resp.People = append(resp.People, card.Reply)
		}
	}
	if more {
		last := accounts[len(accounts)-1]
		resp.Cursor = entity.SealID(v, cursorPurpose, last.Number, uint64(last.CreatedAt))
	}
	return resp, nil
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
	number, createdAt := entity.UnsealID(v, cursorPurpose, req.Cursor)
	if number == 0 {
		return nil, entity.ErrInvalidCursor
	}
	return &pb.DirectoryPosition{Number: number, CreatedAt: int64(createdAt)}, nil
}

func parseName(words string) (*text.Query, error) {
	return text.ParseQuery(words, text.MatchOptions{Prefix: true})
}

// scanUsers returns the next accounts in order, and whether there may be more. Unlike readPage, it reads only a share of
// the page from each bucket, and ends the page where the first full bucket ends.
func scanUsers(v *entity.View, after *pb.DirectoryPosition) (accounts []*pb.DirectoryPosition, more bool, _ error) {
	limit := min(scannedPerBucket, entity.QueryAsks.Of(v)/3/buckets)
	all, err := readBuckets(v, after, uint32(limit), users)
	if err != nil {
		return nil, false, err
	}
	accounts = slices.SortedFunc(slices.Values(all[0].Items), comparePositions)
	var taken [buckets]int
	for i, at := range accounts {
		taken[at.Number%buckets]++
		if taken[at.Number%buckets] == limit {
			return accounts[:i+1], true, nil
		}
	}
	return accounts, false, nil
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
