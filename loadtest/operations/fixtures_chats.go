package operations

import (
	"fmt"

	"kith.example/actors/pb"
)

// chatFixtures grow one conversation.
var chatFixtures = []fixture{
	{name: "members", usual: 2000, most: 99_000, build: buildMembers, ops: []operation{
		call("Messages.Send", "$chat "+hello, "seq"),
		call("Messages.Send", `$chat content {text {text: "@you" entities {type: "mention" length: 4 value: "user0"}}}`, "seq").named("mention"),
		call("Messages.History", "$chat", "hello"),
		call("Receipts.MarkRead", "$msg", "seq").by("user0").after(sendMessage),
		call("Reactions.React", `$msg emoji: "👍"`, "seq").after(sendMessage),
		call("Polls.Vote", "$msg options: 1", "seq").after(createPoll),
		call("Pins.Pin", "$msg", "seq").after(sendMessage),
		call("Groups.Get", "$chat", `"members":`),
		page("Groups.Members", "$chat", "members"),
		find("Groups.Members", "$chat admins: true", `"$me"`).named("admins"),
		call("Groups.GetMembers", `$chat user_ids: "user0"`, `"user0"`).by(tenant),
		find("Search.Members", `$chat words: "zoe"`, `"$new"`),
		miss("Search.Members", `$chat words: "zzz"`, "people"),
		call("Groups.Change", `$chat name: "Group $unique"`, ""),
		call("Groups.Join", "$chat", "").by(newUser).after(createUser),
		call("Groups.Add", `$chat user_ids: "$new"`, `"$new"`).by(tenant).after(createUser),
		call("Groups.Invite", `$chat user_ids: "$new"`, `"$new"`).after(createUser),
		call("Groups.Leave", "$chat", "").by(newUser).after(createMember),
		call("Groups.Remove", `$chat user_id: "$new"`, "").after(createMember),
		call("Groups.SetRole", `$chat user_id: "$new" role: ADMIN`, "").after(createMember),
		call("Groups.Dissolve", "$chat", "").linear().last(),
	}},
	{name: "readers", usual: 9, most: 90, build: buildReaders, ops: []operation{
		list("Receipts.Readers", "$msg", "read"),
		call("Groups.Activity", "$chat", `"items":[{`),
		call("Messages.Send", "$chat "+hello, "seq"),
		call("Typing.Type", "$chat", "").by(newUser).after(createMember),
		call("Groups.InviteAll", "$other via: $id", `"user0"`).linear().after(createOtherGroup),
	}},
	{name: "bans", usual: 100, build: buildBans, ops: []operation{
		page("Groups.Bans", "$chat", "users"),
		page("Groups.AdminLog", "$chat", "acts"),
		call("Groups.Members", "$chat", `"$me"`),
		call("Groups.Remove", `$chat user_id: "$new"`, "").after(createMember),
	}},
	{name: "messages", usual: 10_000, build: buildMessages, ops: []operation{
		page("Messages.History", "$chat", "events"),
		call("Messages.History", "$chat at: $middle", "zebra").named("at a date"),
		call("Messages.Export", "$chat", "hello").by(tenant),
		call("Messages.Export", "$chat since: $middle", "zebra").named("since a date").by(tenant),
		find("Files.Shared", "$chat", "image"),
		page("Search.Within", `$chat filter {words: "hello"}`, "found").named("common word"),
		find("Search.Within", `$chat filter {words: "zebra"}`, "zebra").named("rare word"),
		find("Search.Within", `$chat filter {words: "hello zebra"}`, "zebra").named("two words"),
		find("Search.Within", `$chat filter {from: "user0"}`, "hello").named("by author"),
		miss("Search.Within", `$chat filter {words: "zzzzzz"}`, "found"),
		call("Catchup.Missed", "$chat from: 1", `"messages":`).by("user0"),
		call("Groups.Activity", "$chat", `"items":[{`),
		call("Imports.Find", `$chat source_ids: "0"`, `"seqs":[`).by(tenant),
		call("Imports.Authors", "$chat", "Author"),
		call("Messages.Send", "$chat "+hello, "seq"),
		call("Messages.Edit", "$msg "+hello, "seq").after(sendMessage),
		call("Messages.Revoke", "$msg", "seq").after(sendMessage),
		call("Messages.Forward", "$chat seqs: $seq to_conversation_id: $id", `"seqs":[`),
		call("Receipts.MarkRead", "$msg", "seq").by(newUser).after(createMember, sendMessage),
		call("Groups.Remove", `$chat user_id: "$new" delete_messages: true`, "").after(createMember, step(newUser, "Messages.Send", "$chat "+hello)),
		call("Messages.ClearHistory", "$chat through: $seq", "").by(newUser).after(createMember),
		custom("Imports.Messages", importChat).linear().last(),
	}},
	{name: "replies", usual: 800, build: buildReplies, ops: []operation{
		page("Messages.History", "$thread", "events"),
		call("Messages.Send", "$thread "+hello, "seq"),
		call("Threads.Open", "$msg", `"replies":`),
		call("Threads.Describe", "$thread", `"replies":`).by(tenant),
		call("Threads.SetFollowing", "$msg following: FOLLOWED", `"replies":`).by(newUser).after(createMember),
		find("Search.Within", `$chat filter {words: "zebra"}`, "zebra"),
	}},
	{name: "threads", usual: 50, build: buildThreads, ops: []operation{
		page("Threads.List", "$chat", "threads"),
		page("Messages.History", "$chat", "events"),
		find("Search.Within", `$chat filter {words: "zebra"}`, "zebra"),
		call("Notices.List", "", `"notices":[{`).linear(),
		call("Groups.Remove", `$chat user_id: "$new"`, "").after(createMember),
	}},
	{name: "votes", usual: 200, most: 99_000, build: buildVotes, ops: []operation{
		page("Reactions.Actors", "$msg", "actors"),
		call("Reactions.List", "$chat seqs: $seq", "$size"),
		call("Reactions.React", `$msg emoji: "👍"`, "seq").by(newUser).after(createMember),
		page("Polls.Voters", "$msg", "voters"),
		call("Polls.List", "$chat seqs: $seq", "$size"),
		call("Polls.Vote", "$msg options: 1", "seq").by(newUser).after(createMember),
		call("Messages.History", "$chat", "Lunch"),
		call("Messages.Revoke", "$msg", "seq").linear().last(),
	}},
	{name: "rooms", usual: 20, most: 1000, build: buildRooms, ops: []operation{
		page("Rooms.List", "", "rooms").by(tenant),
		page("Rooms.Own", "", "rooms"),
		page("Rooms.Statuses", "$chat", "people"),
		call("Rooms.Get", "$chat", "Lobby"),
	}},
}

// buildMembers creates an open group whose newest member is $new.
func buildMembers(s *site) {
	s.createGroup(s.size)
	s.call(me, "Groups.Change", "$chat join_rule: OPEN")
	createMember(s)
	sendMessage(s)
}

// createPoll sets $msg and $seq to a new poll in $chat.
func createPoll(s *site) {
	s.vars["seq"] = s.call(me, "Polls.Create", `$chat question: "Lunch?" options: "Yes" options: "No"`).get("seq")
	s.vars["msg"] = s.expand("$chat seq: $seq")
}

func createOtherGroup(s *site) {
	s.vars["other"] = s.call(me, "Groups.Create", `name: "Other"`).chat()
}

// buildReaders creates a group that is small enough to have read receipts.
func buildReaders(s *site) {
	s.createGroup(s.size)
	sendMessage(s)
	s.eachUser(func(member string) { s.call(member, "Receipts.MarkRead", "$msg") })
}

func buildBans(s *site) {
	s.createGroup(s.size)
	s.eachUser(func(member string) { s.call(me, "Groups.Remove", "$chat user_id: %q", member) })
}

// buildMessages creates a long history, in which user0 wrote only the first message. $seq is an image at its end.
func buildMessages(s *site) {
	const authors = 20
	s.createGroup(1)
	s.importMessages("Imports.Messages", "$chat", s.size, func(i int) string {
		if i == 0 {
			return `user_id: "user0"`
		}
		return fmt.Sprintf(`name: "Author %d"`, i%authors)
	})
	s.vars["seq"] = s.call(me, "Messages.Send", "$chat content {image {media {ref: %q}}}", s.uploadImage(me)).get("seq")
}

// importChat imports the fixture's number of messages into a new group, and waits until they are indexed.
func importChat(s *site, _ string) {
	s.createGroup(1)
	s.importMessages("Imports.Messages", "$chat", s.size, byMe)
	s.settle(metricIndexLag)
}

func buildReplies(s *site) {
	s.createGroup(1)
	s.call(tenant, "Imports.Messages", `$chat messages {source_id: "root" at: 1700000000000 author {user_id: "$me"} %s}`, hello)
	found, _ := s.call(tenant, "Imports.Find", `$chat source_ids: "root"`).message.Interface().(*pb.FindImportedResponse)
	for _, seq := range found.GetSeqs() {
		s.vars["msg"] = s.expand(fmt.Sprint("$chat seq: ", seq))
	}
	s.vars["thread"] = "conversation_id: " + s.importMessages("Imports.Replies", "$msg", s.size, byMe).get("thread_id")
}

// buildThreads gives each of the user's messages one reply. The oldest thread has the word "zebra".
func buildThreads(s *site) {
	s.createGroup(1)
	start := func(text string) {
		thread := s.call("user0", "Comments.Open", "%s", s.post(me, "$chat", "Messages.Send", hello)).chat()
		s.call("user0", "Messages.Send", "%s content {text {text: %q}}", thread, text)
	}
	start("zebra")
	s.each(s.size-1, func(i int) { start(word(i)) })
}

// buildVotes has every member react to a poll and vote in it.
func buildVotes(s *site) {
	s.createGroup(s.size)
	createPoll(s)
	s.eachUser(func(member string) {
		s.call(member, "Reactions.React", `$msg emoji: "👍"`)
		s.call(member, "Polls.Vote", "$msg options: 1")
	})
}

// buildRooms gives the user rooms, and mutes as many users in one of them.
func buildRooms(s *site) {
	s.setChat(s.call(me, "Rooms.Create", `name: "Lobby"`))
	s.eachUser(func(other string) {
		s.call(me, "Rooms.Create", `name: "Room"`)
		s.call(me, "Rooms.SetStatus", "$chat user_id: %q kind: MUTED seconds: 86400", other)
	})
}
