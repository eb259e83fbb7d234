package search

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// A member search takes candidates from the tenant's name index, and the conversation keeps those that are its members.
// Beyond the last candidate, every member is one. That happens if the index is not built yet, or if a name is so common
// in the tenant that checking the members is cheaper.

const (
	// maxFoundMembers limits the results of a page.
	maxFoundMembers = 25
	// The first round of a search reads enough for a page in a large group. Only if that falls short does a second
	// round read more, up to namesPerPage members.
	firstCandidates = 1000
	firstMembers    = 32
	moreCandidates  = 8000
)

// members searches only the users that Groups.Members would list for the caller.
func members(v *entity.View, req *pb.SearchMembersRequest) (*pb.SearchMembersResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	words, err := parseName(req.Words, false)
	if err != nil {
		return nil, err
	}
	s := memberSearch{View: v, req: req, words: words, after: user.UnsealNameCursor(v, req.Words, req.Cursor).GetNumber()}
	if s.after == 0 {
		if s.after, _, err = entity.ParsePage(v, req.Cursor, 0); err != nil {
			return nil, err
		}
	}
	err = s.round(firstCandidates, firstMembers)
	if err == nil && s.after != 0 && len(s.found) < maxFoundMembers {
		err = s.round(moreCandidates, namesPerPage(v)-firstMembers)
	}
	if err != nil {
		return nil, err
	}
	resp := &pb.SearchMembersResponse{People: s.found}
	switch {
	case s.after == 0:
	case s.indexed && len(s.found) < maxFoundMembers:
		resp.Cursor = user.SealNameCursor(v, req.Words, req.Cursor, &pb.DirectoryPosition{Number: s.after})
	default:
		resp.Cursor = entity.Cursor(s.after)
	}
	return resp, nil
}

// A memberSearch holds the state of one page.
type memberSearch struct {
	*entity.View
	req     *pb.SearchMembersRequest
	words   *text.Query
	after   uint64 // the number of the last user searched; 0 before the first and after the last
	indexed bool   // the index was used
	found   []*pb.PersonItem
}

// round checks up to limit members, and adds those who match until the page is full.
func (s *memberSearch) round(candidates, limit int) error {
	ask := &pb.MemberIdsRequest{ConversationId: s.req.ConversationId, Cursor: entity.Cursor(s.after), Limit: uint32(limit)}
	ask.Among, ask.AmongThrough = s.candidates(candidates)
	list, err := entity.Ask[*pb.MemberIdsResponse](s.View, ask)
	if err != nil {
		return err
	}
	chunks := slices.Chunk(list.UserIds, maxFoundMembers)
	entity.Prefetch(s.View, chunks, len(list.UserIds), func(ids []string) { s.cards(ids) })
	for ids := range chunks {
		for _, card := range s.cards(ids) {
			if !nameMatches(card.Reply, s.words) {
				continue
			}
			s.found = append(s.found, card.Reply)
			if len(s.found) == maxFoundMembers { // A full page always has a cursor, because the next candidate may be hidden.
				s.after = s.Person(card.Reply.UserId).Number
				return nil
			}
		}
	}
	s.after, _, err = entity.ParsePage(s.View, list.Cursor, 0)
	return err
}

// candidates returns the sorted numbers of all users up to through who may match.
func (s *memberSearch) candidates(limit int) (numbers []uint64, through uint64) {
	found := user.FindByName(s.View, &pb.FindInNameIndexRequest{
		List:  pb.FindInNameIndexRequest_MEMBERS,
		Words: s.req.Words,
		After: &pb.DirectoryPosition{Number: s.after},
		Limit: uint32(limit),
	})
	if found == nil {
		return nil, 0
	}
	through = entity.FirstAssistant - 1 // The names of assistants are in the policy.
	if found.Reached != nil {
		through = found.Reached.Number
	}
	s.Unlimited(func() { numbers = s.contactCandidates(through) }) // max_contacts limits the scan.
	// The caller chooses these candidates. With enough to fill a page, its end would reveal one hidden candidate.
	if len(numbers) > namesPerPage(s.View)/4 {
		return nil, 0
	}
	s.indexed = true
	for _, at := range found.Candidates {
		numbers = append(numbers, at.Number)
	}
	slices.Sort(numbers)
	return slices.Compact(numbers), through
}

// contactCandidates returns the contacts up to through whose saved name has any of the words. Their own name may have
// the others.
func (s *memberSearch) contactCandidates(through uint64) (numbers []uint64) {
	words := s.words.Words()
	var terms text.Terms
	for key, c := range user.Contacts.ScanRange(s.View, pb.SavedContactKey{User: s.after + 1}, pb.SavedContactKey{User: through + 1}) {
		terms.SplitAndJoin(c.FirstName + " " + c.LastName)
		for i := range terms.Len() {
			if slices.ContainsFunc(words, func(w text.Word) bool { return w.Matches(terms.At(i), nil) }) {
				numbers = append(numbers, key.User)
				break
			}
		}
	}
	return numbers
}

func (s *memberSearch) cards(ids []string) []entity.Answer[*pb.PersonItem] {
	who := make([]user.CardQuery, len(ids))
	for i, id := range ids {
		who[i] = user.CardQuery{UserID: id, Via: s.req.ConversationId}
	}
	return user.Cards(s.View, who)
}
