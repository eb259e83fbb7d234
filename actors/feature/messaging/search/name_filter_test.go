package search_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	matching "kith.example/actors/text"
)

// People.Get and Groups.Get use no cache, so they show what Search.Names must find.
func TestNameFilter_SkipsNoMatch(t *testing.T) {
	n := newNode(t)
	rng := rand.New(rand.NewPCG(1, 2))
	names := []string{"Anna-Maria", "Zoë", "Наталья", "东京", "Walker", "McDonald"}
	queries := []string{"annamaria", "mar", "zoe", "натал", "京", "walk", "wolker", "donald", "zoe walker", "handle", "zebra"}
	people := []string{"bob", "cat", "dan"}
	for _, p := range append(people, "ann") {
		do[*pb.ConnectDeviceResponse](n, p, &pb.ConnectDeviceRequest{})
	}
	group := n.group("bob", "ann")
	saved := map[string]bool{}
	matches := 0
	for step := range 300 {
		who, name := people[rng.IntN(len(people))], names[rng.IntN(len(names))]
		switch rng.IntN(7) {
		case 0:
			do[*pb.ChangeProfileResponse](n, who, &pb.ChangeProfileRequest{FirstName: &name})
		case 1:
			do[*pb.SaveContactResponse](n, "ann", &pb.SaveContactRequest{UserId: who, FirstName: name})
			saved[who] = true
		case 2:
			do[*pb.RemoveContactResponse](n, "ann", &pb.RemoveContactRequest{UserId: who})
			saved[who] = false
		case 3:
			do[*pb.ChangeGroupResponse](n, "bob", &pb.ChangeGroupRequest{ConversationId: group, Name: &name})
		case 4:
			_, _ = n.try(who, &pb.ClaimNameRequest{Username: "handle" + who}) // A repeated claim may be rejected.
		case 5:
			audience := []pb.Audience{pb.Audience_EVERYBODY, pb.Audience_NOBODY}[rng.IntN(2)]
			do[*pb.SetPrivacyResponse](n, who, &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: audience})
		}
		n.settle()
		all := map[string]string{"group": do[*pb.GetGroupResponse](n, "ann", &pb.GetGroupRequest{ConversationId: group}).Name}
		for _, p := range do[*pb.GetPeopleResponse](n, "ann", &pb.GetPeopleRequest{UserIds: people}).People {
			if saved[p.UserId] {
				all[p.UserId] = strings.Join([]string{p.FirstName, p.Username, p.ContactName.GetFirstName()}, " ")
			}
		}
		words := queries[rng.IntN(len(queries))]
		want := n.matchingKeys(all, words, false)
		if want == nil {
			want = n.matchingKeys(all, words, true)
		}
		if got := n.findNames("ann", words); !slices.Equal(got, want) {
			t.Fatalf("step %d: %q finds %v, want %v of %v", step, words, got, want, all)
		}
		matches += len(want)
	}
	if matches == 0 {
		t.Error("no search has found anything")
	}
}

func (n *node) matchingKeys(names map[string]string, words string, fuzzy bool) (keys []string) {
	query, err := matching.ParseQuery(words, matching.MatchOptions{Prefix: true, Fuzzy: fuzzy})
	n.must(err)
	for key, name := range names {
		if _, has := query.Match(name); has {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// findNames returns the IDs of the users on the first page, and "group" for each conversation.
func (n *node) findNames(user, words string) (found []string) {
	page := do[*pb.SearchNamesResponse](n, user, &pb.SearchNamesRequest{Words: words})
	for _, p := range page.People {
		found = append(found, p.UserId)
	}
	for range page.Conversations {
		found = append(found, "group")
	}
	slices.Sort(found)
	return found
}

func TestNameFilter_ReadsOnlyMatches(t *testing.T) {
	n := newNode(t)
	do[*pb.ConnectDeviceResponse](n, "ann", &pb.ConnectDeviceRequest{})
	rowsWith := func(first, count int) int {
		for i := range count {
			contact := fmt.Sprint("user", first+i)
			do[*pb.ConnectDeviceResponse](n, contact, &pb.ConnectDeviceRequest{})
			do[*pb.SaveContactResponse](n, "ann", &pb.SaveContactRequest{UserId: contact, FirstName: "Contact"})
			n.group("ann")
		}
		n.findNames("ann", "zebra") // The first search reads the names.
		call, _ := n.host.Registry.NewInternalCall(entity.UserCaller(n.tenant, "ann", "phone"), &pb.SearchNamesRequest{Words: "zebra"})
		done := make(chan entity.Result, 1)
		n.host.Submit(call, func(r entity.Result) { done <- r })
		return (<-done).Rows
	}
	if few, many := rowsWith(0, 2), rowsWith(2, 18); many > few+2 {
		t.Errorf("a search reads %d rows among 40 names and %d among 4, want about the same", many, few)
	}
}

// With this policy, a page has 50 names, and 2,000 are cached.
func TestNameFilter_ContinuesBeyondCachedNames(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const contacts = 2100
	n := newNode(t, "query_asks", 200)
	do[*pb.ConnectDeviceResponse](n, "ann", &pb.ConnectDeviceRequest{})
	for i := range contacts {
		contact := fmt.Sprint("user", i)
		do[*pb.ConnectDeviceResponse](n, contact, &pb.ConnectDeviceRequest{})
		do[*pb.SaveContactResponse](n, "ann", &pb.SaveContactRequest{UserId: contact, FirstName: []string{"Zoe", "Kim"}[i%2]})
	}
	var found []string
	for req, more := (&pb.SearchNamesRequest{Words: "zoe"}), true; more; more = req.Cursor != "" {
		page := do[*pb.SearchNamesResponse](n, "ann", req)
		for _, p := range page.People {
			found = append(found, p.UserId)
		}
		req.Cursor = page.Cursor
	}
	if distinct := len(slices.Compact(slices.Sorted(slices.Values(found)))); len(found) != contacts/2 || distinct != len(found) {
		t.Errorf("found %d users, %d of them distinct, want %d", len(found), distinct, contacts/2)
	}
}
