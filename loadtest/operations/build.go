package operations

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"slices"
	"strings"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

const (
	// usersPerCall and messagesPerCall are the API's limits for a batch.
	usersPerCall    = 100
	messagesPerCall = 200

	// hello is the content of a message. Every generated message has the word "hello".
	hello = `content {text {text: "hello $unique"}}`
	// adult is the request of Ages.Declare for an adult.
	adult = `birth_date: "1990-01-01" country: "GB"`
	// aPost is the content of a post that every user can read.
	aPost = `content {post {text {text: "hello $unique"}}} readers {kind: PUBLIC}`
)

// user returns the ID of a numbered user. Fixtures share these users.
func user(i int) string { return fmt.Sprint("user", i) }

// word spells a number in syllables. No word has the letter z.
func word(n int) string {
	const consonants, vowels = "dklmnrst", "aeio"
	var w []byte
	for n += len(consonants) * len(vowels); n > 0; n /= len(consonants) * len(vowels) {
		w = append(w, consonants[n%len(consonants)], vowels[n/len(consonants)%len(vowels)])
	}
	return string(w)
}

// needUsers creates the first n numbered users, unless they exist.
func (s *site) needUsers(n int) {
	const firstNames = 500
	first := s.users
	s.each(n-first, func(i int) {
		i += first
		s.call(tenant, "Imports.User", `user_id: %q first_name: %q last_name: %q`, user(i), word(i%firstNames), word(i))
	})
	if !s.failed() {
		s.users = max(first, n)
	}
}

// eachUser calls do for as many numbered users as the fixture's size, concurrently.
func (s *site) eachUser(do func(user string)) {
	s.needUsers(s.size)
	s.each(s.size, func(i int) { do(user(i)) })
}

// createUser sets $new to a new user, whose first name is Zoe.
func createUser(s *site) {
	s.vars["new"] = s.expand("new$unique")
	s.call(tenant, "Imports.User", `user_id: "$new" first_name: "Zoe"`)
}

// createMember is like createUser, and adds the user to $chat.
func createMember(s *site) {
	createUser(s)
	s.call(tenant, "Groups.Add", `$chat user_ids: "$new"`)
}

// sendMessage sets $msg to a new message of the fixture's user in $chat.
func sendMessage(s *site) { s.vars["msg"] = s.post(me, "$chat", "Messages.Send", hello) }

// post creates a message, poll, meetup or album in a chat, and returns the fields that name it in a request.
func (s *site) post(caller, chat, method, request string) string {
	return s.expand(chat) + " seq: " + s.call(caller, method, "%s %s", chat, request).get("seq")
}

// createGroup sets $chat and $id to a new group of the fixture's user and n numbered users.
func (s *site) createGroup(n int) {
	s.setChat(s.call(tenant, "Imports.Group", `source_id: "$unique" name: "Group" owner_id: "$me"`))
	s.addMembers(n)
}

// createTribe is like createGroup, for a public tribe.
func (s *site) createTribe(n int) {
	s.setChat(s.newTribe(me))
	s.addMembers(n)
}

func (s *site) newTribe(owner string) reply {
	return s.call(owner, "Tribes.Create", `name: "Hiking $unique" tags: "hiking" visibility: PUBLIC join_rule: OPEN`)
}

func (s *site) setChat(r reply) {
	s.vars["chat"] = r.chat()
	s.vars["id"] = r.get("conversation_id")
}

func (s *site) addMembers(n int) {
	s.needUsers(n)
	for batch := range slices.Chunk(repeat(n, func(i int) string { return fmt.Sprintf("user_ids: %q", user(i)) }), usersPerCall) {
		s.call(tenant, "Groups.Add", "$chat %s", strings.Join(batch, " "))
	}
}

func repeat(n int, item func(i int) string) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = item(i)
	}
	return all
}

// importMessages imports n messages of the last hour with Imports.Messages or Imports.Replies. The message in the
// middle has the word "zebra". It returns the last reply.
func (s *site) importMessages(method, target string, n int, author func(i int) string) (last reply) {
	const vocabulary = 5000
	first := time.Now().Add(-time.Hour).UnixMilli()
	s.vars["middle"] = fmt.Sprint(first + int64(n/2))
	for done := 0; done < n && !s.failed(); done += last.count("results") {
		batch := repeat(min(messagesPerCall, n-done), func(i int) string {
			i += done
			text := fmt.Sprint("hello ", word(i%vocabulary), " ", word(i%97), " ", word(i%13))
			if i == n/2 {
				text += " zebra"
			}
			return fmt.Sprintf(`messages {source_id: "%d" at: %d author {%s} content {text {text: %q}}}`, i, first+int64(i), author(i), text)
		})
		last = s.call(tenant, method, "%s %s", target, strings.Join(batch, " "))
		s.expectCount("imported messages", strings.Count(last.json(), `"IMPORTED"`), max(1, last.count("results")))
	}
	if last.message == nil {
		return emptyReply
	}
	return last
}

// byMe makes the fixture's user the author of every imported message.
func byMe(int) string { return `user_id: "$me"` }

// uploadImage uploads a small, unique PNG file, and returns its ref.
func (s *site) uploadImage(caller string) string {
	const side = 16
	picture := image.NewGray(image.Rect(0, 0, side, side))
	copy(picture.Pix, s.expand("$unique"))
	var file bytes.Buffer
	s.fail(png.Encode(&file, picture))
	ref, err := client.Upload(s.ctx, s.server.HTTP, s.token(caller), "image.png", int64(file.Len()), &file)
	s.fail(err)
	return ref
}

// consent makes a user an adult who agrees to the current version of each purpose.
func (s *site) consent(user string, purposes ...string) {
	offered, _ := s.call(user, "Consents.List", "").message.Interface().(*pb.ListConsentsResponse)
	for _, item := range offered.GetConsents() {
		if slices.Contains(purposes, item.Purpose) {
			s.call(user, "Consents.Give", "purpose: %q version: %d", item.Purpose, item.Version)
		}
	}
	s.call(user, "Ages.Declare", adult)
}

// meetup returns the fields of a meetup that starts in a week.
func meetup() string {
	day := time.Now().AddDate(0, 0, 7).Format(time.DateOnly)
	return fmt.Sprintf(`title: "Walk" zone: "UTC" starts: "%sT10:00" ends: "%[1]sT12:00"`, day)
}

// connect signs in over WebSocket, and disconnects.
func (s *site) connect(token string) {
	c, err := client.Dial(s.ctx, client.Config{URL: s.server.URL, Token: token})
	s.fail(err)
	if err == nil {
		c.Close()
	}
}
