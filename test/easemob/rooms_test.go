package easemob_test

import "testing"

func newTestRoom(t *testing.T) testChat {
	t.Helper()
	return newTestChat(t, "chatrooms", "id", `{"name":"Lobby","description":"Welcome","custom":"vip","owner":"Ann","members":["bob"]}`)
}

func TestRooms_Manage(t *testing.T) {
	room := newTestRoom(t)
	room.check("chatroom_attribute", []step{
		{call: "POST $CHAT/announcement", body: `{"announcement":"Open"}`, want: `{"data":{"id":"$ID","result":true}}`},
		{call: "GET $CHAT/announcement", want: `{"data":{"announcement":"Open"}}`},
	})
	room.check("chatroom_manage", []step{
		{call: "GET $CHAT", want: `{"data":[{"id":"$ID","name":"Lobby","description":"Welcome","custom":"vip","owner":"ann","maxusers":1000,
			"affiliations_count":1,"affiliations":[{"owner":"ann"}]}]}`},
		{call: "PUT $CHAT", body: `{"name":"Hall","description":"Hi","maxusers":50}`, want: `{"data":{"groupname":true,"description":true,"maxusers":true}}`},
		{call: "PUT $CHAT", body: `{"newowner":"nobody"}`, status: 404},
		{call: "PUT $CHAT", body: `{"newowner":"bob"}`, want: `{"data":{"newowner":true}}`},
		{call: "Rooms.Get", as: "bob", body: thisChat, want: `{"status":"OWNER",
			"room":{"name":"Hall","announcement":"Open","seats":50,"details":{"description":"Hi","metadata":"vip"}}}`},
		{call: "GET $CHAT/admin", want: `{"count":0}`},
		{call: "POST chatrooms", body: `{"owner":"ann"}`, status: 400},
		{call: "GET chatrooms", want: `{"count":1,"data":[{"id":"$ID","name":"Hall","owner":"bob"}]}`},
		{call: "DELETE chatgroups/$ID", status: 404},
		{call: "DELETE $CHAT", want: `{"data":{"success":true,"id":"$ID"}}`},
		{call: "Rooms.Get", as: "bob", body: thisChat, status: 404},
		{call: "GET $CHAT", status: 404},
	})
}

func TestRooms_Members(t *testing.T) {
	newTestRoom(t).check("chatroom_member", []step{
		{call: "GET $CHAT/users?pagenum=1&pagesize=10", want: `{"count":1,"data":[{"owner":"ann"}],"params":{"pagenum":["1"]}}`},
		{call: "POST $CHAT/users/bob", status: 501},
		{call: "POST $CHAT/admin", body: `{"newadmin":"bob"}`, want: `{"data":{"result":"success","newadmin":"bob"}}`},
		{call: "POST $CHAT/blocks/users/cat", want: `{"data":{"result":true,"action":"add_blocks","user":"cat","chatroomid":"$ID"}}`},
		{call: "GET $CHAT/admin", want: `{"data":["bob"]}`},
		{call: "GET $CHAT/blocks/users", want: `{"data":["cat"]}`},

		// Other endpoints change neither the role nor the ban.
		{call: "POST $CHAT/mute", body: `{"usernames":["bob","cat"],"mute_duration":1000}`, status: 403},
		{call: "DELETE $CHAT/mute/bob,cat"},
		{call: "DELETE $CHAT/blocks/users/bob"},
		{call: "DELETE $CHAT/admin/cat", status: 403},
		{call: "POST $CHAT/admin", body: `{"newadmin":"cat"}`, status: 403},
		{call: "Rooms.Get", as: "bob", body: thisChat, want: `{"status":"ADMIN"}`},
		{call: "Rooms.Get", as: "cat", body: thisChat, status: 403},

		{call: "DELETE $CHAT/admin/bob", want: `{"data":{"result":"success","oldadmin":"bob"}}`},
		{call: "Rooms.Statuses", as: "bob", body: thisChat, status: 403},
		{call: "POST $CHAT/blocks/users", body: `{"usernames":["dan"]}`, want: `{"data":[{"result":true,"user":"dan"}]}`},
		{call: "DELETE $CHAT/blocks/users/cat,dan", want: `{"data":[{"result":true},{"result":true}]}`},
		{call: "Rooms.Get", as: "cat", body: thisChat},
	})
}

func TestRooms_Mutes(t *testing.T) { newTestRoom(t).checkMutes("chatroom_member", "Rooms.Send") }
