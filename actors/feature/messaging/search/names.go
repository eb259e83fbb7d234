package search

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Search.Names covers only the caller's own chats and contacts, so it needs no index. Each result is read from its entity,
// and name_filter.go skips the names that cannot match.

const (
	// pageNames limits the cards and titles read per page, to about 20 ms of work.
	pageNames = 1000
	// rowsOfName is an upper bound on the caller's rows read per name: dialog, contact, friendship, block
	// and privacy rules.
	rowsOfName = 20
	// maxNamed is the approximate number of results per page.
	maxNamed = 50
)

// The lists that Names searches, in order.
const (
	amongDialogs = iota
	amongContacts
	amongFriends
)

// nameCandidate is a user or conversation whose name may match the query.
type nameCandidate struct {
	list, number uint64 // cursor position
	userID       string // empty for a conversation, whose ID is number
	contactName  string

	person *pb.PersonItem
	group  *pb.FoundConversation
}

func names(v *entity.View, req *pb.SearchNamesRequest) (*pb.SearchNamesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	exactly, err := parseName(req.Words, false)
	if err != nil {
		return nil, err
	}
	place, ok := entity.SplitCursor(req.Cursor, 3)
	if req.Cursor == "" {
		place = []uint64{amongDialogs, 0, 0}
	} else if !ok {
		return nil, entity.ErrInvalidCursor
	}
	loosely, _ := parseName(req.Words, true) // Already validated above.
	all, next := likelyCandidates(v, place[0], place[1], loosely.Words())
	owner := place[2]
	username := strings.TrimPrefix(strings.TrimSpace(norm.NFKC.String(req.Words)), "@")
	var first []nameCandidate
	if req.Cursor == "" { // Only first pages count toward the username lookup limit.
		found := entity.AskOptional[*pb.FindNameResponse](v, &pb.FindNameRequest{Username: username}) // Most queries are not a username.
		if id := found.GetUserId(); id != "" {
			owner = v.Person(id).Number
			first = []nameCandidate{{userID: id}}
		}
	}
	all = append(first, slices.DeleteFunc(all, func(k nameCandidate) bool { return k.userID != "" && v.Person(k.userID).Number == owner })...)
	all = describe(v, all)
	if len(first) > 0 && all[0].person != nil {
		all[0].person.Username = cmp.Or(all[0].person.Username, username) // The card may omit the username.
	}
	resp := named(all, exactly, next, owner)
	if len(resp.People)+len(resp.Conversations) == 0 && req.Cursor == "" {
		resp = named(all, loosely, next, owner)
	}
	return resp, nil
}

func parseName(typed string, fuzzy bool) (*text.Query, error) {
	p, err := text.ParseQuery(typed, text.MatchOptions{Prefix: true, Fuzzy: fuzzy})
	if err == nil && len(p.Words()) == 0 {
		err = errSearchNameRequired
	}
	return p, err
}

func namesPerPage(v *entity.View) int {
	return min(pageNames, entity.QueryAsks.Of(v)/4, entity.StepReads.Of(v)/rowsOfName)
}

// candidatesAfter returns up to limit of the caller's dialogs, contacts and friends, without duplicates. next
// is the last entry scanned, or nil at the end.
func candidatesAfter(v *entity.View, list, after uint64, limit int) (all []nameCandidate, next *nameCandidate) {
	left := limit
	take := func(k nameCandidate, wanted bool) bool {
		if wanted {
			all = append(all, k)
		}
		left--
		if left == 0 {
			next = &k
		}
		return left > 0
	}
	if list == amongDialogs {
		for key, d := range user.Dialogs.ScanAfter(v, nil, pb.DialogKey{Conversation: after}) {
			if !take(nameCandidate{list: list, number: key.Conversation, userID: d.Peer}, isListed(new(user.DialogRowOf(d))) && d.Peer != user.ErasedID && !isSaved(v, d.Peer)) {
				return all, next
			}
		}
		list, after = amongContacts, 0
	}
	if list == amongContacts {
		for key, c := range user.Contacts.ScanAfter(v, nil, pb.SavedContactKey{User: after}) {
			if !take(nameCandidate{list: list, number: key.User, userID: c.UserId, contactName: c.FirstName + " " + c.LastName}, true) {
				return all, next
			}
		}
		list, after = amongFriends, 0
	}
	for key, f := range user.Friends.ScanAfter(v, nil, pb.FriendKey{User: after}) {
		if !take(nameCandidate{list: list, number: key.User, userID: f.UserId}, !user.Contacts.Has(v, pb.SavedContactKey(key))) {
			break
		}
	}
	return all, next
}

// isSaved reports whether userID is one of the caller's contacts or friends.
func isSaved(v *entity.View, userID string) bool {
	if userID == "" {
		return false
	}
	other := v.Person(userID)
	return user.Contacts.Has(v, pb.SavedContactKey{User: other.Number}) || user.IsFriend(v, other)
}

// describe returns the candidates with their cards or titles.
func describe(v *entity.View, all []nameCandidate) []nameCandidate {
	return entity.Each(v, all, func(k nameCandidate) nameCandidate {
		if k.userID != "" {
			k.person = user.Cards(v, []user.CardQuery{{UserID: k.userID}})[0].Reply
		} else {
			k.group = entity.AskOptional[*pb.FoundConversation](v, &pb.SearchTitleRequest{ConversationId: k.number}) // The user may have left.
		}
		return k
	})
}

// named returns a page of the candidates that match words. The cursor includes owner, the exact username
// match on the first page, so that later pages do not repeat that user.
func named(all []nameCandidate, words *text.Query, next *nameCandidate, owner uint64) *pb.SearchNamesResponse {
	resp := &pb.SearchNamesResponse{}
	for i, k := range all {
		if _, has := words.Match(k.group.GetName()); has {
			resp.Conversations = append(resp.Conversations, k.group)
		} else if nameMatches(k.person, words) {
			resp.People = append(resp.People, k.person)
		}
		if len(resp.People)+len(resp.Conversations) == maxNamed && i < len(all)-1 {
			next = &k
			break
		}
	}
	if next != nil {
		resp.Cursor = entity.JoinCursor(next.list, next.number, owner)
	}
	return resp
}

func nameMatches(p *pb.PersonItem, words *text.Query) bool {
	_, has := words.Match(namesOf(p))
	return has
}

// namesOf returns the searchable names on a card.
func namesOf(p *pb.PersonItem) string {
	return strings.Join([]string{
		p.GetFirstName(),
		p.GetLastName(),
		p.GetUsername(),
		p.GetContactName().GetFirstName(),
		p.GetContactName().GetLastName(),
	}, " ")
}

func title(v *entity.View, _ *pb.SearchTitleRequest) (*pb.FoundConversation, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	if info.Name == "" {
		return &pb.FoundConversation{}, nil // Do not reveal a page's follower count.
	}
	return &pb.FoundConversation{ConversationId: v.Self().ID, Type: info.Type, Name: info.Name, Photo: info.Photo, Members: info.Members}, nil
}
