package server_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// joinGroup has ann create an open group and add the bot. It returns the conversation ID.
func (b testBot) joinGroup() json.Number {
	b.t.Helper()
	ann := b.s.clientFor(b.t, "ann")
	group := ann.call("Groups.Create", `{"request_id":"club","name":"Club","join_rule":"OPEN"}`).Field("conversation_id")
	ann.call("Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, b.UserID)
	return json.Number(group)
}

func TestBotAPI_AcceptsEveryEncoding(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "echo_bot"})
	_, chat := b.startChat("ann")
	const asJSON, asForm, asParts = "application/json; charset=utf-8", "application/x-www-form-urlencoded", "multipart/form-data; boundary=B"
	const part, keyboard = "\r\n--B\r\nContent-Disposition: form-data; name=", `{"inline_keyboard":[[{"text":1,"callback_data":2,"hide":false}]]}`

	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for _, c := range [][4]string{
		{"GETME", asJSON, "null", `"username":"echo_bot"`},
		{"logOut", asParts, "", `"result":true`},
		{"close", asParts, "--B--\r\n", `"result":true`},
		{"sendMessage", asJSON, `{"chat_id":"CHAT","text":7,"entities":"null","reply_markup":` + keyboard + `}`, `[[{"text":"1","callback_data":"2"}]]`},
		{"sendMessage?chat_id=CHAT", asForm, "text=null&protect_content=False&reply_markup=" + keyboard, `"text":"null","reply_markup"`},
		{"sendMessage?chat_id=CHAT&text=" + strings.Repeat("%E4%B8%AD", 4096), asForm, "", `中中"`}, // as pyTelegramBotAPI does
		{"sendMessage", asForm, "chat_id=CHAT&text=90% full; act&reply_to_message_id=", `"text":"90% full; act"`},
		{
			"sendMessage",
			asParts,
			part + "chat_id\r\n\r\nCHAT" + part + "f; filename=a b\r\n\r\n" + strings.Repeat("x", 2<<20) + part + "text\r\n\r\n[1]\r\n--B--\r\n",
			`"text":"[1]"`,
		},
	} {
		fill := strings.NewReplacer("CHAT", fmt.Sprint(chat)).Replace
		for _, body := range []io.Reader{strings.NewReader(fill(c[2])), io.MultiReader(strings.NewReader(fill(c[2])))} { // The second is chunked.
			req, err := http.NewRequest("POST", s.HTTPURL()+"/bot"+b.Token+"/"+fill(c[0]), body)
			must(t, err)
			req.Header.Set("Content-Type", c[1])
			resp, err := client.Do(req)
			must(t, err)
			servertest.ReadResponse(t, resp).Want(t, 200, c[3])
			if resp.Close && req.ContentLength > 0 {
				t.Errorf("%s as %s closed the connection", c[0], c[1])
			}
		}
	}
	s.Get(t, fmt.Sprintf("/bot%s/sendmessage?chat_id=%d&text=a+b", strings.Replace(b.Token, ":", "%3A", 1), chat)).Want(t, 200, `"text":"a b"`)

	b.tryCall("sendGift", `{}`).Want(t, 404, `{"ok":false,"error_code":404,"description":"Not Found: method not found"}`)
	b.tryCall("sendMessage", `{"text":`).Want(t, 400, "can't parse")
	b.post("sendMessage", asForm, []byte("text=%FF")).Want(t, 400, "UTF-8")
	b.post("sendMessage", asParts, []byte(part+"text\r\n\r\ncut")).Want(t, 400, "incomplete")
	b.post("sendMessage", asParts, []byte(part+"text\r\n\r\n"+strings.Repeat("x", 1<<20))).Want(t, 413, `"error_code":413`)
	s.anonymousClient(t).request("PUT", "/bot"+b.Token+"/getMe", nil).Want(t, 405, `"error_code":405`)
}

func TestBotAPI_SendsEditsAndDeletes(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "echo_bot"})
	ann := s.clientFor(t, "ann")
	conversation, chat := b.startChat("ann")
	ann.call("Profiles.ClaimName", `{"username":"annie"}`)
	s.AwaitSettled()
	question := s.SendText(t, "ann", conversation, "/ask 😀 why")

	sent := b.call("sendMessage", `{"chat_id":%d,"parse_mode":"HTML","disable_notification":true,"reply_parameters":{"message_id":%d,"quote":"why"},
		"text":" <s>a</s> <a href='tg://user?id=%[1]d'>b</a> <a href='x.org'>c</a> <a href='javascript:a.b()'>d</a> @annie\n",
		"reply_markup":{"inline_keyboard":[[{"text":"Go","callback_data":"go","switch_inline_query":""}]]}}`, chat, question)
	wantContains(t, "the message", sent.Text, `"text":"a b c d @annie"`, `"type":"private"`, `"strikethrough"`, `"url":"http://x.org"`, "!javascript", `!"ann"`,
		fmt.Sprintf(`"text_mention","offset":2,"length":1,"user":{"id":%d`, chat), `"mention","offset":8`,
		`"bot_command","offset":0,"length":4`, `"text":"why","position":8`)
	wantContains(t, "the history", ann.call("Messages.History", `{"conversation_id":%s}`, conversation).Text,
		`"strike"`, `"length":1,"value":"ann"`, `"length":6,"value":"ann"`, `"silent":true`)

	id := sent.Field("message_id")
	query := ann.call("Bots.Press", `{"conversation_id":%s,"seq":%s,"data":"go"}`, conversation, id).Field("query_id")
	b.call("answerCallbackQuery", `{"callback_query_id":%q,"text":"Done"}`, query)
	b.tryCall("answerCallbackQuery", `{"callback_query_id":"1"}`).Want(t, 400, "query is too old")
	b.call("sendChatAction", `{"chat_id":%d,"action":"upload_photo"}`, chat)

	own := fmt.Sprintf(`"chat_id":%d,"message_id":%s`, chat, id)
	b.call("editMessageReplyMarkup", `{%s}`, own).Want(t, 200, `"text":"a b c`).WantNot(t, "reply_markup")
	const overlapping = `{%s,"text":"abc","entities":[{"type":"bold","offset":0,"length":2},{"type":"spoiler","offset":1,"length":2}]}`
	b.call("editMessageText", overlapping, own).Want(t, 200, `"spoiler","offset":2`).Want(t, 200, "edit_date")
	b.tryCall("editMessageText", overlapping, own).Want(t, 400, "message is not modified")
	b.tryCall("editMessageReplyMarkup", `{%s,"reply_markup":{"force_reply":true}}`, own).Want(t, 400, "inline keyboard expected")
	b.tryCall("editMessageText", `{"chat_id":%d,"message_id":%d,"text":"a"}`, chat, question).Want(t, 400, "message can't be edited")
	b.call("deleteMessage", `{%s}`, own)
	b.call("deleteMessage", `{"chat_id":%d,"message_id":%d}`, chat, question)
	b.tryCall("deleteMessage", `{%s}`, own).Want(t, 400, "message to delete not found")
	b.tryCall("editMessageText", `{%s,"text":"a"}`, own).Want(t, 400, "message to edit not found")
	b.call("sendMessage", `{"chat_id":%d,"text":"a","reply_to_message_id":%s,"allow_sending_without_reply":true}`, chat, id)

	for params, want := range map[string]string{
		`"chat_id":null`:                               "chat_id is empty",
		`"chat_id":1`:                                  "chat not found",
		`"chat_id":-1`:                                 "chat not found",
		`"chat_id":"@annie"`:                           "chat not found",
		`"text":" "`:                                   "message text is empty",
		`"parse_mode":"MarkdownV2"`:                    "can't parse entities: Character '.'",
		`"parse_mode":"rst"`:                           "unsupported parse_mode",
		`"protect_content":true`:                       "protect_content is not supported",
		`"reply_to_message_id":` + id:                  "message to be replied not found",
		`"text":"` + strings.Repeat("a", 20_000) + `"`: "message is too long",
		`"entities":[{"type":"bold","offset":1,"length":2}]`:  "can't parse entities",
		`"reply_markup":{"inline_keyboard":[[{"text":"a"}]]}`: "can't parse inline keyboard button",
		`"reply_markup":{"keyboard":[[{"web_app":{}}]]}`:      "a button with web_app is not supported",
	} {
		b.tryCall("sendMessage", `{"chat_id":%d,"text":"a.",%s}`, chat, params).Want(t, 400, "Bad Request: "+want)
	}
	ann.call("Privacy.Block", `{"user_id":%q}`, b.UserID)
	s.AwaitSettled()
	b.tryCall("sendMessage", `{"chat_id":%d,"text":"a"}`, chat).Want(t, 403, "Forbidden: bot was blocked by the user")
}

func TestBotAPI_GroupsAndMenus(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "menu_bot"})
	ann := s.clientFor(t, "ann")
	group := b.joinGroup()
	ann.call("Groups.SetUsername", `{"conversation_id":%s,"username":"the_club"}`, group)
	s.AwaitSettled()
	b.call("sendMessage", `{"chat_id":"@the_club","text":"Pick","reply_markup":{"keyboard":[["Tea",{"text":"Coffee"}]]}}`).
		Want(t, 200, fmt.Sprintf(`"chat":{"id":-%s,"type":"supergroup","title":"Club"`, group))
	hidden := s.SendText(t, "ann", group, "secret")
	b.tryCall("sendMessage", `{"chat_id":-%s,"text":"a","reply_parameters":{"message_id":%d,"quote":"guess"}}`, group, hidden).Want(t, 400, "replied not found")

	scope := fmt.Sprintf(`"scope":{"type":"chat","chat_id":-%s}`, group)
	b.call("setMyCommands", `{"commands":[{"command":"help","description":"Help"}]}`)
	b.call("setMyCommands", `{%s,"commands":[{"command":"/order","description":"Order"}]}`, scope)
	wantContains(t, "the menu", ann.call("Bots.Menu", `{"conversation_id":%s}`, group).Text, `"order"`, "!help", "Tea", "Coffee")
	b.call("deleteMyCommands", `{%s}`, scope)
	b.call("getMyCommands", `{%s}`, scope).Want(t, 200, `"result":[]`)
	b.call("getMyCommands", `{"scope":{"type":"default"}}`).Want(t, 200, `[{"command":"help","description":"Help"}]`)
	b.tryCall("setMyCommands", `{"commands":[{"command":"No!","description":"a"}]}`).Want(t, 400, "BOT_COMMAND_INVALID")

	ann.call("Groups.Remove", `{"conversation_id":%s,"user_id":%q}`, group, b.UserID)
	b.tryCall("sendMessage", `{"chat_id":-%s,"text":"a"}`, group).Want(t, 403, "bot is not a member of the supergroup chat")
}

func TestBotAPI_RendersUpdates(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	b := s.createBot(t, cli.BotCreateCmd{Username: "greeter_bot"})
	ann := s.clientFor(t, "ann")
	bob := s.clientFor(t, "bob")
	ann.call("Profiles.Change", `{"first_name":"Ann"}`)
	wantLast := func(parts ...string) servertest.Response {
		t.Helper()
		s.AwaitSettled()
		last := b.call("getUpdates", `{"offset":-1}`)
		wantContains(t, "the last update", last.Text, parts...)
		return last
	}
	group := b.joinGroup()
	bob.call("Groups.Join", `{"conversation_id":%s}`, group)
	joined := wantLast(`"new_chat_members":[{`, `"first_name":"User"`, "!bob").Field("message_id")
	welcome := b.call("sendMessage", `{"chat_id":-%s,"text":"Hi","reply_to_message_id":%s,
		"reply_markup":{"inline_keyboard":[[{"text":"OK","callback_data":"ok"}]]}}`, group, joined).Field("message_id")
	b.call("deleteMessage", `{"chat_id":-%s,"message_id":%s}`, group, joined)

	bob.call("Bots.Press", `{"conversation_id":%s,"seq":%s,"data":"ok"}`, group, welcome)
	wantLast(`"callback_query":{`, `"text":"Hi"`, `"data":"ok"`)
	b.call("deleteMessage", `{"chat_id":-%s,"message_id":%s}`, group, welcome)
	wantLast(`"callback_query":{`, `"date":0`, `!"Hi"`)

	command := s.SendText(t, "bob", group, "/thank")
	bob.call("Messages.Edit", `{"conversation_id":%s,"seq":%d,"content":{"text":{"text":"/thank @Ann",
		"entities":[{"type":"mention","offset":7,"length":4,"value":"ann"}]}}}`, group, command)
	wantLast(`"edited_message":{`, `"entities":[{"type":"bot_command"`, `"text_mention"`, `"first_name":"Ann"`, `!"mention"`)
	bob.call("Groups.Leave", `{"conversation_id":%s}`, group)
	wantLast(`"left_chat_member":{`)

	channel := ann.call("Channels.Create", `{"request_id":"news","name":"News"}`).Field("conversation_id")
	ann.call("Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, channel, b.UserID)
	ann.call("Groups.SetRole", `{"conversation_id":%s,"user_id":%q,"role":"ADMIN"}`, channel, b.UserID)
	s.SendText(t, "ann", json.Number(channel), "Extra")
	wantLast(`"channel_post":{`, `"sender_chat":{"id":-`+channel, `"text":"Extra"`, `!"from"`)
}

// floodUntilLimited repeats a request until it gets 429, and checks that a burst got through first.
func floodUntilLimited(t *testing.T, burst int, request func(i int) servertest.Response) {
	t.Helper()
	for i := range 2 * burst {
		if resp := request(i); resp.StatusCode == 429 {
			resp.Want(t, 429, fmt.Sprintf(`"Too Many Requests: retry after %s","parameters":{"retry_after":%[1]s}`, resp.Header.Get("Retry-After")))
			if i < burst {
				t.Fatalf("%d requests passed, want at least %d", i, burst)
			}
			return
		}
	}
	t.Fatalf("%d requests passed, want about %d", 2*burst, burst)
}

func TestBotAPI_LimitsEachBotSeparately(t *testing.T) {
	t.Parallel()
	const policy = "tenants.demo.policy."
	s := startServer(t, t.TempDir(), policy+"bot_chat_messages_per_minute=1", policy+"bot_group_messages_per_minute=1", policy+"bot_messages_per_second=1",
		policy+"requests_per_minute=1", policy+"request_burst=15") // The limit for users must not apply.
	flooder := s.createBot(t, cli.BotCreateCmd{Username: "flood_bot"})
	other := s.createBot(t, cli.BotCreateCmd{Username: "other_bot"})
	const message = `{"chat_id":%v,"text":"a"}`
	_, ann := flooder.startChat("ann")
	for _, chat := range []any{ann, "-" + flooder.joinGroup()} {
		floodUntilLimited(t, 20, func(int) servertest.Response { return flooder.tryCall("sendMessage", message, chat) })
	}
	floodUntilLimited(t, 60, func(i int) servertest.Response { return flooder.tryCall("sendMessage", message, -1-i) })
	floodUntilLimited(t, 20, func(int) servertest.Response {
		return flooder.tryCall("editMessageReplyMarkup", `{"chat_id":%d,"message_id":1}`, ann)
	})
	other.call("sendMessage", message, "-"+other.joinGroup())
	if got := s.metric(t, "kith_bot_api_calls_total", "sendMessage"); got < 100 {
		t.Errorf("kith_bot_api_calls_total = %v, want at least 100", got)
	}
}

func TestBotAPI_LimitsRequestsAndStorage(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.bot_requests_per_minute=100", "tenants.demo.policy.account_daily_write_bytes=8KiB")
	flooder := s.createBot(t, cli.BotCreateCmd{Username: "flood_bot"})
	writer := s.createBot(t, cli.BotCreateCmd{Username: "writer_bot"})
	floodUntilLimited(t, 10, func(int) servertest.Response { return flooder.tryCall("getMe", "") })
	_, chat := writer.startChat("ann")
	var last servertest.Response
	for range 5 {
		last = writer.tryCall("sendMessage", `{"chat_id":%d,"text":%q}`, chat, strings.Repeat("a", 4000))
	}
	wantOverBudget(t, "sendMessage", last)
}
