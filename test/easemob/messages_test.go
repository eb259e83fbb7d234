package easemob_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/server/servertest"
)

// send sends a message to one recipient, and returns its msg_id. fields is the rest of the request.
func (a *app) send(target, to, fields string, headers ...string) string {
	a.t.Helper()
	return a.rest("POST messages/"+target, `{"to":["`+to+`"],`+fields+`}`, headers...).want(200, "").get("data." + to)
}

// wantLast checks that id is the last message of its conversation, as user sees it.
func (a *app) wantLast(user, id, event string) {
	a.t.Helper()
	if len(id) <= 10 {
		a.t.Fatalf("msg_id = %q", id)
	}
	conversation := id[:len(id)-10]
	seq := strings.TrimLeft(id[len(id)-10:], "0")
	a.native(user, "Messages.History", `{"limit":1,"conversation_id":`+conversation+`}`).want(200, `{"events":[{"seq":`+seq+`,`+event+`}]}`)
}

const hello = `"type":"txt","body":{"msg":"Hello"}`

// See message_single.html and message_historical.html.
func TestMessages_Types(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.users("ann", "bob")
	for _, c := range []struct{ kind, body, content, exported string }{
		{"txt", `{"msg":12}`, `"text":{"text":"12"}`, `"msg":"12"`},
		{
			"loc",
			`{"lat":"39.966","lng":116.322,"addr":"北京"}`,
			`"location":{"latitude":39.966,"longitude":116.322,"name":"北京"}`,
			`"lat":39.966,"lng":116.322,"addr":"北京"`,
		},
		{"cmd", `{"action":"run","msg":null}`, `"custom":{"type":"easemob:cmd","data":"{\"action\":\"run\"}","quiet":true}`, `"action":"run"`},
		{
			"custom",
			`{"customEvent":"gift","customExts":{"k":"v"}}`,
			`"custom":{"type":"gift","data":"{\"k\":\"v\"}"}`,
			`"customEvent":"gift","customExts":[{"k":"v"}],"v2:customExts":{"k":"v"}`,
		},
		{
			"img",
			`{"url":"https://x.test/a","size":{"width":4.0,"height":"3"}}`,
			`"image":{"media":{"ref":"https://x.test/a"},"width":4,"height":3}`,
			`"url":"https://x.test/a","size":{"width":4,"height":3}`,
		},
		{"audio", `{"url":"https://x.test/a","length":10}`, `"voice":{"duration_ms":10000}`, `"length":10`},
		{
			"video",
			`{"url":"https://x.test/a","thumb":"https://x.test/b","file_length":9}`,
			`"video":{"poster":{"media":{"ref":"https://x.test/b"}}}`,
			`"thumb":"https://x.test/b","file_length":9`,
		},
		{"file", `{"url":"https://x.test/a","filename":"a.txt"}`, `"file":{"name":"a.txt"}`, `"filename":"a.txt"`},
	} {
		id := a.send("users", "Bob", fmt.Sprintf(`"from":"ANN","type":%q,"body":%s,"ext":{"n": 12345678901234567890}`, c.kind, c.body))
		a.wantLast("bob", id, `"by":"ann","body":{"content":{"ext":"{\"n\":12345678901234567890}",`+c.content+`}}`)
		a.history()[id].want(200, fmt.Sprintf(`{"chat_type":"chat","payload":{"from":"ann","to":"bob","ext":{"n":12345678901234567890},"bodies":[{"type":%q,%s}]}}`,
			c.kind, c.exported))
	}
	a.native("bob", "Dialogs.Sync", "").want(200, `{"dialogs":[{"dialog":{"state":{"unread":7}}}]}`) // All but the command.
}

// See message_single.html and message_group.html.
func TestMessages_SendersAndRecipients(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_users=3")
	a.users("ann", "bob")
	a.wantLast("bob", a.send("users", "bob", hello+`,"ext":null`), `"by":"admin"`)
	a.wantLast("bob", a.send("users", "bob", hello+`,"from":"system","ext":{"em_ignore_notification":true}`), `"by":"admin","body":{"silent":true}`)

	group := a.native("ann", "Groups.Create", `{"request_id":"1","name":"Team"}`).get("conversation_id")
	a.wantLast("ann", a.send("chatgroups", group, hello+`,"from":"ann"`), `"by":"ann","body":{"system":null}`)
	a.wantLast("ann", a.send("chatgroups", group, hello+`,"from":"bob"`), `"body":{"system":true}`)

	first := a.send("users", "bob", hello, "Idempotency-Key", "1")
	a.send("users", "bob", hello, "Idempotency-Key", "1")
	a.wantLast("bob", first, `"by":"admin"`)

	legacy := `{"target_type":"users","target":["ann","bob","cat"],"from":"ann","msg":{"type":"txt","msg":"Old"}}`
	a.rest("POST messages", legacy).want(200, `{"data":{"bob":"success"}}`)
	a.wantLast("bob", a.rest("POST messages?useMsgId=true", legacy).get("data.bob"), `"body":{"content":{"text":{"text":"Old"}}}`)
	a.users("cat") // The quota has room, because admin does not count.
	if got := a.native("cat", "Dialogs.Sync", "").want(200, "").get("dialogs.0"); got != "" {
		t.Errorf("a new user has a chat from before they registered: %s", got)
	}
}

// See the error table of message_single.html.
func TestMessages_Errors(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.users("bob")
	for fields, want := range map[string]string{
		hello + `,"from":""`:              "param from can't be empty",
		hello + `,"to":[]`:                "param to can't be empty",
		hello + `,"ext":"x"`:              "param ext must be JSONObject",
		`"body":{"msg":"x"}`:              "param type can't be empty",
		`"type":"txt","body":{}`:          "param body can't be empty",
		`"type":"loc","body":{"lat":"x"}`: "params lat and lng must be numbers",

		hello + `,"ext":{"k":"` + strings.Repeat("x", 6000) + `"}`: "message is too large",
		hello + `,"to":[` + strings.Repeat(`"a",`, 600) + `"b"]`:   "params to's size can't exceed limit 600",
	} {
		a.rest("POST messages/users", `{"to":["bob"],`+fields+`}`).want(400, `{"error":"message_send_error","error_description":"`+want+`"}`)
	}
	a.rest("POST messages/users", `{"body":7}`).want(400, `{"error":"invalid_request_body"}`)
}

// See message_chatroom.html.
func TestMessages_Rooms(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.users("ann", "bob")
	room := a.native("ann", "Rooms.Create", `{"request_id":"1","name":"Stage"}`).get("conversation_id")
	token := a.rest("POST token", `{"grant_type":"inherit","username":"ann"}`).want(200, "").get("access_token")
	const roomMessageEvent = 0x290
	heard := make(chan *pb.RoomMessage, 2)
	c, err := client.Dial(t.Context(), client.Config{
		URL:   "ws://" + a.server.WebSocketAddr() + "/connection/websocket",
		Token: token,
		Signal: func(e *pb.Event) {
			if m := new(pb.RoomMessage); e.Type == roomMessageEvent && proto.Unmarshal(e.Body, m) == nil {
				heard <- m
			}
		},
	})
	must(t, err)
	defer c.Close()
	must(t, c.Subscribe(t.Context(), "c:"+room))

	a.send("chatrooms", room, hello+`,"from":"bob","chatroom_msg_level":"high"`)
	if m := servertest.Receive(t, heard); m.UserId != "bob" || m.Content.GetText().GetText() != "Hello" || m.Priority != pb.SendToRoomRequest_HIGH {
		t.Errorf("the text arrived as %v", m)
	}
	a.send("chatrooms", room, `"type":"img","body":{"url":"https://x.test/a"},"ext":{"k":1}`)
	for range 15 { // A user's own rate limit does not apply to the backend.
		a.send("chatrooms", room, hello+`,"from":"bob"`)
	}
	if m := servertest.Receive(t, heard); m.UserId != "" || m.Content.GetCustom().GetData() != `{"url":"https://x.test/a"}` || m.Content.Ext != `{"k":1}` {
		t.Errorf("the image arrived as %v", m)
	}
}

func TestMessages_Recall(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.revoke_window_group=0s")
	a.users("ann")
	group := a.native("ann", "Groups.Create", `{"request_id":"1","name":"Team"}`).get("conversation_id")
	direct := a.send("users", "ann", hello+`,"ext":{"k":1}`)
	inGroup := a.send("chatgroups", group, hello)
	const recall, notFound = "POST messages/msg_recall", `{"error":"message_recall_error","error_description":"not_found msg"}`
	a.neighbor("other").rest(recall, `{"msg_id":"`+direct+`"}`).want(403, notFound)
	a.run("message_recall", []step{
		{
			call: recall,
			body: `{"msg_id":"` + direct + `","to":"ann","chat_type":"chat"}`,
			want: `{"data":{"recalled":"yes","chattype":"chat","from":"admin","to":"ann"}}`,
		},
		{call: recall, body: `{"msg_id":` + direct + `}`, status: 403, want: notFound},
		{call: recall, body: `{"msg_id":"7"}`, status: 403, want: notFound},
		{call: recall, body: `{}`, status: 400},
		{call: recall, body: `{"msg_id":"` + inGroup + `"}`, status: 403, want: `{"error":"forbidden_op"}`},
		{
			call: "POST messages/recall",
			body: `{"msgs":[{"msg_id":"7"},{"msg_id":"` + inGroup + `","force":true}]}`,
			want: `{"data":{"msgs":[{"recalled":"not_found msg"},{"recalled":"yes"}]}}`,
		},
	})
	a.wantLast("ann", direct, `"body":{"revoked":true,"content":null}`)
	a.wantLast("ann", inGroup, `"body":{"revoked":true}`)
}
