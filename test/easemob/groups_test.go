package easemob_test

import (
	"fmt"
	"strings"
	"testing"
)

// A testChat is a group or room that ann owns, in an app that also has the users bob, cat and dan.
type testChat struct {
	*app
	id   string
	path string // such as "chatgroups/123"
}

// Bodies of native requests.
const (
	thisChat  = `{"conversation_id":"$ID"}`
	chatHello = `{"conversation_id":"$ID","content":{"text":{"text":"hello"}}}`
)

func newTestChat(t *testing.T, kind, idField, body string, settings ...string) testChat {
	t.Helper()
	a := newApp(t, settings...)
	a.users("ann", "bob", "cat", "dan")
	id := a.rest("POST "+kind, body).want(200, "").get("data." + idField)
	return testChat{a, id, kind + "/" + id}
}

func newTestGroup(t *testing.T, settings ...string) testChat {
	t.Helper()
	return newTestChat(t, "chatgroups", "groupid", `{"groupname":"Shop","desc":"Sales","custom":"vip","public":"true",
		"members_only":true,"allowinvites":true,"maxusers":"3","owner":"Ann","members":["BOB","ann"],"groupid":null}`, settings...)
}

// check runs steps after replacing $CHAT with the chat's path, and $ID with its ID.
func (c testChat) check(page string, steps []step) {
	c.t.Helper()
	expand := strings.NewReplacer("$CHAT", c.path, "$ID", c.id).Replace
	for i, s := range steps {
		steps[i].call = expand(s.call)
		steps[i].body = expand(s.body)
		steps[i].want = expand(s.want)
	}
	c.run(page, steps)
}

func TestGroups_Manage(t *testing.T) {
	g := newTestGroup(t)
	g.check("group_manage", []step{
		{call: "Groups.Get", as: "bob", body: thisChat, want: `{"name":"Shop","members":2,"max_members":3,"join_rule":"BY_REQUEST",
			"permissions":{"invite":"ADMIN"},"details":{"description":"Sales","metadata":"vip"}}`},
		{call: "PUT $CHAT", body: `{"name":"Store","avatar":"a.png","maxusers":9,"membersonly":false,"allowinvites":true,"custom":null}`,
			want: `{"data":{"groupname":true,"avatar":true,"maxusers":true,"membersonly":true,"allowinvites":true}}`},
		{call: "Groups.Join", as: "cat", body: thisChat},
		{call: "GET $CHAT,123,x", want: `{"count":1,"data":[{"id":"$ID","name":"Store","description":"Sales","custom":"vip","avatar":"a.png",
			"owner":"ann","maxusers":9,"public":true,"membersonly":false,"allowinvites":true,"mute":false,"affiliations_count":3}]}`},
		{call: "PUT $CHAT", body: `{"public":false}`},
		{call: "Groups.Join", as: "dan", body: thisChat, status: 404},

		{call: "POST chatgroups", body: `{}`, status: 400, want: `{"error":"illegal_argument"}`},
		{call: "POST chatgroups", body: `{"owner":"ann","maxusers":-1}`, status: 400},
		{call: "POST chatgroups", body: `{"owner":"nobody"}`, status: 404},
		{call: "POST chatgroups", body: `{"owner":"ann","members":["bob","nobody"]}`, status: 404},
		{call: "POST chatgroups", body: `{"owner":"ann","members":["bob"],"maxusers":1}`, status: 403, want: `{"error":"exceed_limit"}`},
		{call: "GET chatgroups", want: `{"count":1,"data":[{"groupid":"$ID","groupname":"Store","affiliations":3,"type":"group"}]}`},
		{call: "GET users/Bob/joined_chatgroups", want: `{"count":1,"data":[{"groupid":"$ID","groupname":"Store"}]}`},
		{call: "GET users/nobody/joined_chatgroups", status: 404},
		{call: "DELETE chatrooms/$ID", status: 404},

		{call: "DELETE $CHAT", want: `{"data":{"success":true,"groupid":"$ID"}}`},
		{call: "Groups.Get", as: "bob", body: thisChat, status: 404},
		{call: "GET $CHAT", status: 404, want: `{"error":"service_resource_not_found"}`},
		{call: "GET users/bob/joined_chatgroups", want: `{"count":0,"data":[]}`},
	})
}

func TestGroups_Announcement(t *testing.T) {
	newTestGroup(t).check("group_file", []step{
		{call: "POST $CHAT/announcement", body: `{"announcement":"Open"}`, want: `{"data":{"id":"$ID","result":true}}`},
		{call: "POST $CHAT/announcement", status: 400},
		{call: "POST $CHAT/announcement", body: `{"announcement":"` + strings.Repeat("a", 513) + `"}`, status: 403},
		{call: "GET $CHAT/announcement", want: `{"data":{"announcement":"Open"}}`},
		{call: "Groups.Get", as: "bob", body: thisChat, want: `{"announcement":"Open"}`},
	})
}

func TestGroups_Members(t *testing.T) {
	newTestGroup(t).check("group_member", []step{
		{call: "POST $CHAT/users/cat", want: `{"data":{"result":true,"action":"add_member","user":"cat","groupid":"$ID"}}`},
		{call: "Messages.Send", as: "cat", body: chatHello},
		{call: "POST $CHAT/users/cat", status: 403, want: `{"error":"forbidden_op"}`},
		{call: "POST $CHAT/users/dan", status: 403, want: `{"error":"exceed_limit"}`},
		{call: "DELETE $CHAT/users/ann", status: 403},
		{call: "DELETE $CHAT/users/dan", status: 403},
		{call: "DELETE $CHAT/users/bob", want: `{"data":{"result":true,"action":"remove_member","user":"bob"}}`},
		{call: "DELETE $CHAT/users/dan%2Ccat", want: `{"data":[{"result":false,"user":"dan"},{"result":true,"user":"cat"}]}`},
		{call: "Messages.Send", as: "cat", body: chatHello, status: 404},
		{call: "GET $CHAT/users", want: `{"count":1,"data":[{"owner":"ann"}]}`},
		{call: "POST $CHAT/users", body: `{"usernames":["ann","bob","cat"]}`, want: `{"data":{"newmembers":["bob","cat"]}}`},

		{call: "POST $CHAT/blocks/users/cat", want: `{"data":{"result":true,"action":"add_blocks","user":"cat"}}`},
		{call: "Groups.Bans", as: "ann", body: thisChat, want: `{"users":[{"user_id":"cat"}]}`},
		{call: "GET $CHAT/blocks/users", want: `{"count":1,"data":["cat"]}`},
		{call: "POST $CHAT/users/cat", status: 403},
		{call: "DELETE $CHAT/blocks/users/cat", want: `{"data":{"result":true,"action":"remove_blocks"}}`},
		{call: "Groups.AskToJoin", as: "cat", body: thisChat},

		{call: "POST $CHAT/admin", body: `{"newadmin":"dan"}`, status: 404},
		{call: "POST $CHAT/admin", body: `{"newadmin":"bob"}`, want: `{"data":{"result":"success","newadmin":"bob"}}`},
		{call: "Groups.Get", as: "bob", body: thisChat, want: `{"role":"ADMIN"}`},
		{call: "GET $CHAT/admin", want: `{"count":1,"data":["bob"]}`},
		{call: "DELETE $CHAT/admin/bob", want: `{"data":{"result":"success","oldadmin":"bob"}}`},
		{call: "DELETE $CHAT/admin/bob", status: 403},
		{call: "PUT $CHAT", body: `{"newowner":"dan"}`, status: 403},
		{call: "PUT $CHAT", body: `{"newowner":"bob"}`, want: `{"data":{"newowner":true}}`},
		{call: "Groups.Get", as: "bob", body: thisChat, want: `{"role":"OWNER"}`},
		{call: "Groups.Get", as: "ann", body: thisChat, want: `{"role":"MEMBER"}`},
	})
}

func TestGroups_ListsReflectWritesImmediately(t *testing.T) {
	g := newTestGroup(t)
	for i := 1; i <= 5; i++ {
		g.check("group_manage", []step{
			{call: "POST $CHAT/users/cat"},
			{call: "GET users/cat/joined_chatgroups", want: `{"count":1}`},
			{call: "DELETE $CHAT/users/cat"},
			{call: "GET users/cat/joined_chatgroups", want: `{"count":0}`},
			{call: "POST chatgroups", body: `{"owner":"ann"}`},
			{call: "GET chatgroups", want: fmt.Sprintf(`{"count":%d}`, i+1)},
			{call: "POST chatrooms", body: `{"owner":"ann","name":"Lobby"}`},
			{call: "GET chatrooms", want: fmt.Sprintf(`{"count":%d}`, i)},
		})
	}
}

func TestGroups_NumberedPagesMatchWholeList(t *testing.T) {
	g := newTestChat(t, "chatgroups", "groupid", `{"groupname":"Shop","public":true,"owner":"ann","members":["bob","cat","dan"]}`)
	userAt := func(page reply, i int) string {
		return page.get(fmt.Sprintf("data.%d.member", i)) + page.get(fmt.Sprintf("data.%d.owner", i))
	}
	const members = 4
	all := g.rest("GET "+g.path+"/users", "").want(200, `{"count":4}`)
	for size := 1; size <= members; size++ {
		for skip := 0; skip <= members+size; skip += size {
			count := max(0, min(size, members-skip))
			page := g.rest(fmt.Sprintf("GET %s/users?pagesize=%d&pagenum=%d", g.path, size, 1+skip/size), "").want(200, fmt.Sprintf(`{"count":%d}`, count))
			for i := range count {
				if got, want := userAt(page, i), userAt(all, skip+i); got != want {
					t.Errorf("member %d in pages of %d is %s, want %s", skip+i, size, got, want)
				}
			}
		}
	}
}

func TestGroups_Mutes(t *testing.T) { newTestGroup(t).checkMutes("group_member", "Messages.Send") }

// checkMutes tests the mute endpoints. send is the native method that sends a message to the chat.
func (c testChat) checkMutes(page, send string) {
	const twoYears = `{"usernames":["bob"],"mute_duration":"63072000000"}` // longer than a moderator's longest timed mute
	expire := c.rest("POST "+c.path+"/mute", twoYears).get("data.0.expire")
	c.check(page, []step{
		{call: "GET $CHAT/mute", want: `{"data":[{"user":"bob","expire":` + expire + `}]}`},
		{call: send, as: "bob", body: chatHello, status: 403},
		{call: "POST $CHAT/mute", body: `{"usernames":["bob"]}`, status: 400},
		{call: "POST $CHAT/mute", body: `{"usernames":["ann"],"mute_duration":-1}`, status: 403},
		{call: "POST $CHAT/mute", body: `{"usernames":["bob","nobody"],"mute_duration":-1}`, want: `{"data":[{"result":true},{"result":false}]}`},
		{call: "GET $CHAT/mute", want: `{"data":[{"user":"bob","expire":-1}]}`},
		{call: "DELETE $CHAT/mute/bob", want: `{"data":[{"result":true,"user":"bob"}]}`},
		{call: send, as: "bob", body: chatHello},
		{call: "POST $CHAT/ban", want: `{"data":{"mute":true}}`},
		{call: send, as: "bob", body: chatHello, status: 403},
		{call: "GET $CHAT", want: `{"data":[{"mute":true}]}`},
		{call: "DELETE $CHAT/ban", want: `{"data":{"mute":false}}`},
		{call: send, as: "bob", body: chatHello},
	})
}

func TestGroups_BatchesAndPages(t *testing.T) {
	g := newTestChat(t, "chatgroups", "groupid", `{"owner":"ann","members":["bob","cat","dan"]}`, "policy.max_invites=1")
	seen := map[string]bool{}
	cursor := ""
	for page := 1; page <= 4; page++ {
		next := g.rest("GET "+g.path+"/users?version=v3&limit=1&cursor="+cursor, "")
		user := next.get("data.0")
		role := "member"
		seen[user] = true
		cursor = next.get("cursor")
		if user == "ann" {
			role = "owner"
		}
		g.rest(fmt.Sprintf("GET %s/users?pagesize=1&pagenum=%d", g.path, page), "").want(200, fmt.Sprintf(`{"data":[{%q:%q}]}`, role, user))
	}
	if len(seen) != 4 || cursor != "" {
		t.Errorf("got members %v and last cursor %q, want 4 members and no cursor", seen, cursor)
	}
	g.check("group_member", []step{
		{call: "GET $CHAT/users?pagenum=999999999", want: `{"count":0}`},
		{call: "POST chatgroups", body: `{"owner":"ann","members":["bob","nobody"]}`, status: 404}, // The second batch fails.
		{call: "GET users/bob/joined_chatgroups", want: `{"count":1}`},
	})
}
