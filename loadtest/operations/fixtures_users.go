package operations

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// userFixtures grow the number of users, and what one user has.
var userFixtures = []fixture{
	{name: "accounts", usual: 5000, build: buildAccounts, ops: []operation{
		call("Messages.Limits", "", "edit_ms").named("baseline"),
		find("MemberDirectory.Search", `words: "zoe"`, `"$new"`),
		miss("MemberDirectory.Search", `words: "zzz"`, "people"),
		call("MemberDirectory.Search", "", `"user`).named("first page"),
		page("Users.List", "", "users").by(tenant),
		call("Users.Get", `user_id: "user0"`, "first_name").by(tenant),
		call("Users.Create", `user_id: "created$unique"`, `"created":true`).by(tenant),
		call("People.Get", `user_ids: "user0"`, `"user0"`),
	}},
	{name: "chats", usual: 200, build: buildChats, ops: []operation{
		page("Dialogs.List", "", "dialogs").after(receive),
		call("Dialogs.List", "limit: 1 totals: true", "totals").named("totals").after(receive),
		find("Dialogs.List", "archived: true", "$archived").named("archived").after(receive),
		custom("Dialogs.Sync all", func(s *site, _ string) { s.expectCount("dialogs", s.sync(""), s.size) }).linear().after(receive),
		custom("Dialogs.Sync one change", func(s *site, _ string) { s.expectCount("dialogs", s.sync(s.vars["token"]), 1) }).after(catchUp, receive),
		custom("Dialogs.Sync no change", func(s *site, _ string) { s.sync(s.vars["token"]) }).after(receive, catchUp),
		find("Search.Messages", `filter {words: "zebra"}`, "zebra"),
		miss("Search.Messages", `filter {words: "zzzzzz"}`, "found"),
		find("Search.Names", `words: "zoe"`, `"$peer"`).after(receive),
		call("Search.Frequent", "", `"people":[{`).after(receive),
		call("Catchup.Overview", "", `"dialogs":[{`).after(receive),
		call("Messages.Send", "$chat "+hello, "seq"),
		call("Dialogs.SetPinned", "$chat place: 1", "").after(step(me, "Dialogs.SetPinned", "$chat place: 0")),
		call("Privacy.Block", `user_id: "$new"`, "").after(createUser),
		call("Profiles.Change", `bio: "$unique"`, ""),
		find("Groups.Joined", `user_id: "$me"`, "$archived").by(tenant),
		find("Tribes.List", "", "$tribe"),
		call("Meetups.Mine", "", "Walk"),
		find("Feed.List", "", "hello"),
		find("Rooms.Own", "", "Lobby"),
		custom("export", export).linear().after(step(me, "Accounts.Export", "")),
	}},
	{name: "bookings", usual: 500, build: buildBookings, ops: []operation{
		page("Dialogs.List", `custom_type: "booking" totals_by_type: true`, "dialogs").named("of a type").after(sendSystemMessage),
		// The reply is tiny, so this times the scan of every chat's cached summary.
		call("Dialogs.List", `custom_type: "support" totals_by_type: true`, "support:0").named("of a rare type").linear().after(sendSystemMessage),
		call("Groups.Get", `external_id: "support:0"`, "Support").named("by external ID").by(tenant),
		call("Groups.Create", `name: "Lesson" user_ids: "$me" details {external_id: "new:$unique"}`, `"created":true`).by(tenant),
	}},
	{name: "groups", usual: 100, build: buildGroups, ops: []operation{
		page("Dialogs.List", "", "dialogs").after(sendMessage),
		page("Groups.List", "", "groups").by(tenant),
		page("Groups.Joined", `user_id: "$me"`, "groups").by(tenant),
		call("Groups.AddedBy", `user_id: "$new"`, `"conversation_ids":[`).linear(),
		find("Search.Names", `words: "zebra"`, "Zebra"),
		call("People.Get", `user_ids: "$new"`, "Zoe"),
		call("Profiles.Change", `bio: "$unique"`, ""),
		call("Privacy.Block", `user_id: "$new"`, "").after(createUser),
	}},
	{name: "contacts", usual: 100, most: 4000, build: buildContacts, ops: []operation{
		page("Contacts.List", "", "contacts"),
		call("Contacts.ListInvitable", "", "first_name").linear(),
		call("Contacts.Save", `user_id: "$new" first_name: "New"`, "").after(createUser),
		page("Friends.List", "", "friends"),
		call("Friends.Add", `user_id: "$me" friend_user_id: "$new"`, "").by(tenant).after(createUser),
		page("Privacy.Exceptions", "act: SEE_PRESENCE", "exceptions"),
		call("Privacy.Get", "", "SEE_PRESENCE"),
		call("Privacy.Explain", `user_id: "user0"`, "SEE_PRESENCE"),
		find("Search.Names", `words: "zebra"`, `"user0"`),
		call("Presence.SetStatus", `status: "$unique"`, ""),
		call("Notices.ListPeople", "", `"user`),
	}},
	{name: "blocks", usual: 100, most: 9000, build: buildBlocks, ops: []operation{
		page("Privacy.Blocked", "", "people"),
		call("Privacy.Block", `user_id: "$new"`, "").after(createUser),
		call("Messages.History", "$chat", "hello"),
		call("Credentials.Log", "", `"entries":[{`),
	}},
	{name: "requests", usual: 40, most: 400, build: buildRequests, ops: []operation{
		page("Friends.Requests", "", "requests"),
		call("Friends.SendRequest", `user_id: "$me"`, "").by(newUser).after(createUser),
		page("Pages.Requests", "", "people"),
		page("Groups.Requests", "$chat", "requests"),
		call("Groups.Get", "$chat", `"requests":`),
		call("Groups.AskToJoin", "$chat", "").by(newUser).after(createUser),
		call("Groups.Decide", `$chat user_id: "$new" approve: true`, "").after(createUser, step(newUser, "Groups.AskToJoin", "$chat")),
		list("Groups.Invitations", "", "invitations"),
	}},
	{name: "saved", usual: 5, most: 50, build: buildSaved, ops: []operation{
		list("Reminders.List", "", "reminders"),
		list("Timers.Scheduled", "$chat", "messages"),
		list("Pins.List", "$chat", "pins"),
		list("Groups.Links", "$chat limit: 200", "links"),
		list("Vault.List", "", "items"),
		list("Stickers.List", "", "packs"),
		list("Rooms.Attributes", "$room", "attributes"),
	}},
	{name: "folders", usual: 3, most: 30, build: buildFolders, ops: []operation{
		list("Folders.List", "", "folders"),
	}},
	{name: "devices", usual: 3, most: 900, build: buildDevices, ops: []operation{
		list("Devices.List", "", "devices"),
		custom("connect", func(s *site, caller string) { s.connect(s.token(caller)) }),
	}},
	{name: "authored", usual: 2000, build: buildAuthored, ops: []operation{
		custom("export", export).linear().after(step(me, "Accounts.Export", "")),
		custom("Accounts.Delete", erase).linear().last(),
	}},
}

func buildAccounts(s *site) {
	s.needUsers(s.size)
	createUser(s)
}

// buildChats gives the user direct chats with an unread message each. A tribe, a room and an archived chat are older.
func buildChats(s *site) {
	s.createTribe(0)
	s.vars["tribe"] = s.vars["id"]
	s.post(me, "$chat", "Messages.Send", aPost)
	s.post(me, "$chat", "Meetups.Create", meetup())
	s.call(me, "Rooms.Create", `name: "Lobby"`)
	s.createGroup(0)
	s.vars["archived"] = s.vars["id"]
	s.call(me, "Messages.Send", `$chat content {text {text: "zebra"}}`)
	s.settle(metricTells)
	s.call(me, "Dialogs.SetArchived", "$chat archived: true")
	createUser(s)
	s.vars["peer"] = s.vars["new"]
	s.setChat(s.call(tenant, "Imports.Direct", `user_id: "$me" peer_id: "$peer"`))
	receive(s)
	s.eachUser(func(peer string) {
		chat := s.call(tenant, "Imports.Direct", `user_id: "$me" peer_id: %q`, peer).chat()
		s.post(me, chat, "Messages.Send", hello)
		s.post(peer, chat, "Messages.Send", hello)
	})
}

// receive changes one of the user's chats, so that no cached result applies.
func receive(s *site) { s.post("$peer", "$chat", "Messages.Send", hello) }

// catchUp brings $token up to date.
func catchUp(s *site) {
	s.settle(metricTells)
	s.sync(s.vars["token"])
}

// sync calls Dialogs.Sync until it has no more, and sets $token. It returns the number of changed chats.
func (s *site) sync(token string) (dialogs int) {
	for range maxPages {
		r := s.call(me, "Dialogs.Sync", "token: %q limit: 200", token)
		dialogs += r.count("dialogs")
		token = r.get("token")
		if r.get("more") != "true" {
			break
		}
	}
	s.expectCount("bytes in the sync token", len(token), 1)
	s.vars["token"] = token
	return dialogs
}

// export downloads the user's data, which takes several bytes per item even when compressed.
func export(s *site, caller string) {
	s.expectCount("bytes in the export", len(s.fetch(http.MethodGet, "/v1/export", s.token(caller), "")), 4*s.size)
}

// buildGroups has $new add the user to groups.
func buildGroups(s *site) {
	createUser(s)
	s.call(me, "Privacy.Set", "act: INVITE audience: EVERYBODY")
	s.setChat(s.call(newUser, "Groups.Create", `name: "Zebra" user_ids: "$me"`))
	s.each(s.size-1, func(i int) { s.call(newUser, "Groups.Create", `name: %q user_ids: "$me"`, word(i)) })
}

// buildBookings gives the user one support chat, which is $chat, and a chat without an owner for each booking.
func buildBookings(s *site) {
	const request = `name: %q user_ids: "$me" details {external_id: "%s:%d" custom_type: %[2]q metadata: "{}"}`
	s.setChat(s.call(tenant, "Groups.Create", request, "Support", "support", 0))
	s.each(s.size, func(i int) { s.call(tenant, "Groups.Create", request, word(i), "booking", i) })
}

func sendSystemMessage(s *site) { s.call(tenant, "Messages.Send", "$chat "+hello) }

// buildContacts gives the user contacts who are also friends and privacy exceptions, and as many phone numbers.
func buildContacts(s *site) {
	s.consent(me, "contacts")
	s.eachUser(func(other string) {
		s.call(me, "Contacts.Save", `user_id: %q first_name: "Contact"`, other)
		s.call(tenant, "Friends.Add", `user_id: %q friend_user_id: "$me"`, other)
		s.call(me, "Privacy.SetException", "act: SEE_PRESENCE user_ids: %q rule: REFUSED", other)
	})
	s.call(me, "Contacts.Save", `user_id: "user0" first_name: "Zebra"`)
	numbers := repeat(s.size, func(i int) string {
		return fmt.Sprintf(`contacts {phone_number: "+49151%08d" first_name: %q}`, i, word(i))
	})
	for batch := range slices.Chunk(numbers, usersPerCall) {
		s.call(me, "Contacts.Import", "%s", strings.Join(batch, " "))
	}
}

func buildBlocks(s *site) {
	s.createGroup(1)
	sendMessage(s)
	s.eachUser(func(other string) { s.call(me, "Privacy.Block", "user_id: %q", other) })
}

// buildRequests has users ask to be the user's friend, to follow them and to join their group, and invite them to others.
func buildRequests(s *site) {
	s.setChat(s.call(me, "Groups.Create", `name: "Club" join_rule: BY_REQUEST`))
	s.eachUser(func(other string) {
		s.call(other, "Friends.SendRequest", `user_id: "$me"`)
		s.call(other, "Pages.Follow", `user_id: "$me"`)
		s.call(other, "Groups.AskToJoin", "$chat")
		s.call(other, "Groups.Create", `name: "Invited" user_ids: "$me"`)
	})
}

// buildSaved fills the short lists that a user or an admin keeps.
func buildSaved(s *site) {
	s.createGroup(1)
	s.vars["room"] = s.call(me, "Rooms.Create", `name: "Lobby"`).chat()
	tomorrow := time.Now().AddDate(0, 0, 1).UnixMilli()
	for range s.size {
		sendMessage(s)
		s.call(me, "Reminders.Set", "$msg at: %d", tomorrow)
		s.call(me, "Timers.Schedule", "$chat %s at: %d", hello, tomorrow)
		s.call(me, "Pins.Pin", "$msg")
		s.call(me, "Groups.CreateLink", "$chat")
		s.call(me, "Rooms.SetAttribute", `$room key: "key$unique" value: "value"`)
		s.call(me, "Vault.Put", `name: "item$unique" data: "secret"`)
		s.call(me, "Stickers.CreatePack", `title: "Pack" stickers {ref: %q}`, s.uploadImage(me))
	}
}

func buildFolders(s *site) {
	s.createGroup(0)
	s.each(s.size, func(i int) { s.call(me, "Folders.Create", "name: %q rules {included_ids: $id}", word(i)) })
}

func buildDevices(s *site) {
	for i := range s.size {
		s.connect(s.call(tenant, "Users.Token", `user_id: "$me" device_id: "device%d"`, i).get("access_token"))
	}
}

func buildAuthored(s *site) {
	s.createGroup(1)
	s.importMessages("Imports.Messages", "$chat", s.size, byMe)
	s.settle(metricIndexLag)
	s.expect(s.call("user0", "Messages.History", "$chat").json(), "hello")
}

// erase deletes the user's account, and waits until their oldest and newest messages are gone.
func erase(s *site, caller string) {
	s.call(caller, "Accounts.Delete", `user_id: "$me"`)
	s.await("the erasure", func() bool {
		oldest := s.call("user0", "Messages.History", "$chat after: 1").json()
		newest := s.call("user0", "Messages.History", "$chat").json()
		return !strings.Contains(oldest+newest, "hello")
	})
}
