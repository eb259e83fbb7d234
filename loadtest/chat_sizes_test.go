package loadtest

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestChatSizes_UnmarshalText(t *testing.T) {
	for text, want := range map[string]string{
		"3":                       "3:100%",
		" 10 : 30 %, 2:70":        "2:70%,10:30%",
		"2:33.3%,3:33.3%,4:33.3%": "2:33.3%,3:33.3%,4:33.3%",
		"":                        `the size "" is not a number from 2 to 500`,
		"501":                     `the size "501" is not a number from 2 to 500`,
		"3:NaN":                   `the share "NaN" is not a percentage from 0 to 100`,
		"2:0.7,3:0.3":             "the shares add up to 1% instead of 100%",
		"3:50%,3:50%":             "the size 3 is listed twice",
		strings.Repeat("3,", 10):  "there are 11 sizes; at most 10 are allowed",
	} {
		var sizes ChatSizes
		err := sizes.UnmarshalText([]byte(text))
		got := sizes.String()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestDay_CreatesChatsOfPlannedSizes(t *testing.T) {
	for _, c := range []struct {
		users  int
		sizes  ChatSizes
		groups int
		want   map[int]int // chats by size
	}{
		{52, nil, 0, map[int]int{2: 104, 5: 10, 25: 2, 40: 1, 12: 1}},
		{10, ChatSizes{{3, 1}}, 1, map[int]int{3: 4}},
		{9, ChatSizes{{2, 0.5}, {3, 0.5}}, 2, map[int]int{2: 18, 3: 6}},
	} {
		p := plan(c.users)
		p.Members = 40
		p.ChatSizes = c.sizes
		p.Groups = c.groups
		a, err := newActivity(&Server{}, p)
		if err != nil {
			t.Fatal(err)
		}
		a.addDayConversations()
		got := map[int]int{}
		for _, chat := range a.all {
			got[len(chat.Users)]++
		}
		if !maps.Equal(got, c.want) || slices.Contains(a.hosts, nil) {
			t.Errorf("%d users in %v: chats by size = %v, want %v and a chat for every user", c.users, c.sizes, got, c.want)
		}
		if err := a.pool.close(); err != nil {
			t.Error(err)
		}
	}
}
