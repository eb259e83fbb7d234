package search

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Reading a card or a title costs far more than matching it, and names rarely change. The node therefore caches the
// terms of the names that a user has seen, and Search.Names reads only the candidates that have all its words. The
// cache holds nothing that the user could not see, so the running time reveals no hidden name.

const (
	// rosterPages limits the dialogs, contacts and friends whose names are cached, in units of namesPerPage. By default
	// that is 20,000 names, which take about half a second to read. Later pages read the remaining names directly.
	rosterPages = 40
	// rosterEntryBytes is the memory of a rosterEntry and its place in the lists of IDs, without strings.
	rosterEntryBytes = 136
)

// A roster lists a user's first candidates, in cursor order. Queries share it, so it must not be modified.
type roster struct {
	entries []rosterEntry
	next    *nameCandidate // as in candidatesAfter

	chats   []uint64 // ascending
	people  []uint64 // user numbers, ascending
	userIDs []string // one for each of people
}

type rosterEntry struct {
	nameCandidate
	index       int    // in roster.people, or in roster.chats if userID is empty
	contactName []byte // a vocabulary
	direct      bool   // see user.HasDirect
}

// knownName is the vocabulary of a card or title.
type knownName struct {
	vocabulary []byte
	found      bool

	// asStranger is set if the card was read without a direct conversation. Such a conversation can reveal the username,
	// and the caller's side of it is the only input of a card's names that is outside its user's rows.
	asStranger bool
}

// likelyCandidates is like candidatesAfter for one page, but omits the candidates that are known to lack one of words.
func likelyCandidates(v *entity.View, list, after uint64, words []text.Word) (all []nameCandidate, next *nameCandidate) {
	from := nameCandidate{list: list, number: after}
	r := entity.DeriveFromUser(v, "name roster", func() (r *roster, bytes int) {
		v.Unlimited(func() { r, bytes = readRoster(v) })
		return r, bytes
	})
	if r.next != nil && from.compare(*r.next) >= 0 {
		return candidatesAfter(v, list, after, namesPerPage(v))
	}
	cards, titles := cardNames(v, r), titleNames(v, r)
	limit := namesPerPage(v)
	for i := range r.entries {
		e := &r.entries[i]
		known := &cards
		if e.userID == "" {
			known = &titles
		}
		if e.compare(from) <= 0 || known.Available(e.index) && !known.Values[e.index].mayHave(words, e) {
			continue
		}
		all = append(all, e.nameCandidate)
		if len(all) == limit {
			return all, &e.nameCandidate
		}
	}
	return all, r.next
}

// compare orders candidates by their cursor position.
func (k nameCandidate) compare(other nameCandidate) int {
	return cmp.Or(cmp.Compare(k.list, other.list), cmp.Compare(k.number, other.number))
}

func (n *knownName) mayHave(words []text.Word, e *rosterEntry) bool {
	if !n.found || n.asStranger && e.direct {
		return true
	}
	for i := range words {
		if !hasWord(n.vocabulary, &words[i]) && !hasWord(e.contactName, &words[i]) {
			return false
		}
	}
	return true
}

func readRoster(v *entity.View) (r *roster, bytes int) {
	r = &roster{}
	var all []nameCandidate
	all, r.next = candidatesAfter(v, amongDialogs, 0, rosterPages*namesPerPage(v))
	r.entries = make([]rosterEntry, len(all))
	numbers := make([]uint64, len(all))
	userIDs := map[uint64]string{}
	var terms text.Terms
	for i, k := range all {
		r.entries[i] = rosterEntry{nameCandidate: k, index: len(r.chats), contactName: appendTerms(nil, &terms, k.contactName)}
		bytes += rosterEntryBytes + len(k.userID) + len(k.contactName) + cap(r.entries[i].contactName)
		if k.userID == "" {
			r.chats = append(r.chats, k.number)
		} else {
			other := v.Person(k.userID)
			r.entries[i].direct = user.HasDirect(v, other)
			numbers[i] = other.Number
			userIDs[numbers[i]] = k.userID
		}
	}
	r.people = slices.Sorted(maps.Keys(userIDs))
	for _, number := range r.people {
		r.userIDs = append(r.userIDs, userIDs[number])
	}
	for i := range r.entries {
		if r.entries[i].userID != "" {
			r.entries[i].index, _ = slices.BinarySearch(r.people, numbers[i])
		}
	}
	return r, bytes
}

func cardNames(v *entity.View, r *roster) entity.CachedAnswers[knownName] {
	var terms text.Terms
	return entity.AskCached(v, entity.CachedQuery[*pb.CardResponse, knownName]{
		Name:    "card names",
		IDs:     r.people,
		OfUsers: true,
		Wanted:  func(int) bool { return true },
		Request: func(number uint64) proto.Message {
			i, _ := slices.BinarySearch(r.people, number)
			return &pb.CardRequest{UserId: r.userIDs[i], Direct: user.HasDirect(v, v.Person(r.userIDs[i]))}
		},
		Value: func(a entity.Answer[*pb.CardResponse]) knownName {
			card := a.Reply.GetPerson()
			if card == nil {
				return knownName{}
			}
			return knownName{vocabulary: appendTerms(nil, &terms, namesOf(card)), found: true, asStranger: !user.HasDirect(v, v.Person(card.UserId))}
		},
		Bytes: func(n knownName) int { return cap(n.vocabulary) },
	})
}

func titleNames(v *entity.View, r *roster) entity.CachedAnswers[knownName] {
	var terms text.Terms
	return entity.AskCached(v, entity.CachedQuery[*pb.FoundConversation, knownName]{
		Name:    "title names",
		IDs:     r.chats,
		Wanted:  func(int) bool { return true },
		Request: func(id uint64) proto.Message { return &pb.SearchTitleRequest{ConversationId: id} },
		Value: func(a entity.Answer[*pb.FoundConversation]) knownName {
			return knownName{vocabulary: appendTerms(nil, &terms, a.Reply.GetName()), found: a.Err == nil}
		},
		Bytes: func(n knownName) int { return cap(n.vocabulary) },
	})
}
