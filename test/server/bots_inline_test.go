package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// An inlineChat is a direct chat of Ann and Bob, in which Ann uses an inline bot.
type inlineChat struct {
	t      *testing.T
	node   *testServer // Ann's node
	bot    testBot
	id     json.Number
	offset int // for getUpdates
}

func newInlineChat(t *testing.T, s *testServer) *inlineChat {
	c := &inlineChat{t: t, node: s, id: s.OpenDirect(t), bot: s.createBot(t, cli.BotCreateCmd{Username: "wiki_bot", Inline: true, InsecureURLs: true})}
	c.ann().call("Inline.Allow", `{"bot_id":%q}`, c.bot.UserID)
	return c
}

func (c *inlineChat) ann() httpClient { return c.node.clientFor(c.t, "ann") }

func (c *inlineChat) nextUpdate() servertest.Response {
	c.t.Helper()
	update := c.bot.call("getUpdates", `{"offset":%d,"limit":1,"timeout":20}`, c.offset).Want(c.t, 200, "update_id")
	id, err := strconv.Atoi(update.Field("update_id"))
	must(c.t, err)
	c.offset = id + 1
	return update
}

// query starts a query, and returns its ID and a function that waits for its reply or error.
func (c *inlineChat) query(text string) (id string, wait func() servertest.Response) {
	c.t.Helper()
	done := make(chan string, 1)
	go func() {
		reply, err := c.node.Call("ann", "Inline.Query", fmt.Sprintf(`{"bot_id":%q,"conversation_id":%s,"query":%q}`, c.bot.UserID, c.id, text))
		done <- fmt.Sprint(reply, err)
	}()
	update := c.nextUpdate().Want(c.t, 200, fmt.Sprintf(`"query":%q,"offset":"","chat_type":"private"`, text)).WantNot(c.t, c.id.String())
	return update.Field("id"), func() servertest.Response { return servertest.Response{Text: servertest.Receive(c.t, done)} }
}

// send sends the first result of a page, and returns its seq.
func (c *inlineChat) send(page servertest.Response) string {
	c.t.Helper()
	message := c.ann().call("Inline.Prepare", `{"token":%q}`, page.Field("token"))
	return c.ann().call("Messages.Send", `{"conversation_id":%s,%s`, c.id, message.Text[1:]).Field("seq")
}

func (c *inlineChat) lastMessage() string {
	return c.node.clientFor(c.t, "bob").call("Messages.History", `{"conversation_id":%s,"limit":1}`, c.id).Text
}

func TestBotsInline_ThreeNodes(t *testing.T) {
	t.Parallel()
	first, second, third := startCluster(t)
	c := newInlineChat(t, first)
	c.node = second
	c.bot = c.bot.via(third)
	for _, leader := range []*testServer{first, second} {
		leader.makeLeader(t)
		awaitHealthy(t, first, second, third)
		id, wait := c.query("secret query")
		c.bot.via(first).call("answerInlineQuery", `{"inline_query_id":%q,"next_offset":"2","results":[
			{"type":"article","id":"1","title":"secret title","input_message_content":{"message_text":"<b>Otters float</b>","parse_mode":"HTML"},
				"reply_markup":{"inline_keyboard":[[{"text":"Like","callback_data":"like"},{"text":"Share","switch_inline_query":""}]]}},
			{"type":"article","id":"2","title":"Other","input_message_content":{"message_text":"secret result"}}]}`, id)
		page := wait()
		wantContains(t, "page", page.Text, `"title":"secret title"`, `"next_offset":"2"`)
		first.clientFor(t, "bob").tryCall("Inline.Prepare", `{"token":%q}`, page.Field("token")).Want(t, 410, "inline_result_expired")
		seq := c.send(page)
		wantContains(t, "message", c.lastMessage(), `"Otters float"`, `"bold"`, `"via_bot":"bot~wiki_bot"`)

		second.clientFor(t, "bob").call("Bots.Press", `{"conversation_id":%s,"seq":%s,"data":"like"}`, c.id, seq)
		message := c.nextUpdate().WantNot(t, `"message"`, c.id.String()).Field("inline_message_id")
		edit := fmt.Sprintf(`{"inline_message_id":%q,"text":"1 like"}`, message)
		c.bot.via(second).call("editMessageText", "%s", edit).Want(t, 200, `"result":true`)
		c.bot.tryCall("editMessageText", "%s", edit).Want(t, 400, "message is not modified")
		wantContains(t, "message", c.lastMessage(), `"1 like"`, `"via_bot":"bot~wiki_bot"`)
	}

	wantInFiles(t, second.Dir, "Otters float")
	if found := findInFiles(t, second.Dir, "secret query", "secret title", "secret result"); len(found) > 0 {
		t.Errorf("the disk has %v", found)
	}

	_, chat := c.bot.startChat("cat")
	device := first.connect(t, "cat", "phone")
	c.bot.call("sendMessageDraft", `{"chat_id":%d,"draft_id":1,"text":"Otters are"}`, chat)
	if got := nextEvent[pb.AnswerChunk](t, first, device.signals).Text; got != "Otters are" {
		t.Errorf("draft = %q, want %q", got, "Otters are")
	}
}

func TestBotsInline_ResultTypes(t *testing.T) {
	t.Parallel()
	photo := jpegWithMetadata(t, "camera")
	var fetches atomic.Int32
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fetches.Add(1)
		_, _ = w.Write(photo)
	}))
	defer site.Close()
	c := newInlineChat(t, startServer(t, t.TempDir()))
	_, chat := c.bot.startChat("cat")
	c.nextUpdate()
	expand := strings.NewReplacer("URL", site.URL, "FILE", c.bot.call("sendPhoto", `{"chat_id":%d,"photo":%q}`, chat, site.URL).Field("file_id"))

	for result, want := range map[string]string{
		`"type":"photo","photo_url":"URL","thumbnail_url":"URL","caption":"*Sea*","parse_mode":"Markdown"`: `"caption":"Sea"`,
		`"type":"photo","photo_file_id":"FILE"`:                                                 `"image":{"media":{"ref":"kith-`,
		`"type":"sticker","sticker_file_id":"FILE"`:                                             `"sticker":{"media":{"ref":"kith-`,
		`"type":"gif","gif_url":"URL"`:                                                          `"animation":true`,
		`"type":"document","document_url":"URL/sea.jpg"`:                                        `"name":"sea.jpg"`,
		`"type":"audio","audio_url":"URL","performer":"Waves"`:                                  `"performer":"Waves"`,
		`"type":"venue","latitude":51.5,"longitude":0,"title":"Pier","address":"1 Quay"`:        `"name":"Pier, 1 Quay"`,
		`"type":"contact","phone_number":"+442079460123","first_name":"Dee"`:                    `"contact":{"name":"Dee"`,
		`"type":"video","video_url":"URL","input_message_content":{"latitude":1,"longitude":2}`: `"longitude":2`,
	} {
		before := fetches.Load()
		id, wait := c.query("sea")
		c.bot.call("answerInlineQuery", `{"inline_query_id":%q,"results":[{"id":"1",%s}]}`, id, expand.Replace(result))
		page := wait()
		if fetches.Load() != before || strings.Contains(page.Text, site.URL) {
			t.Errorf("%s: the server fetched or revealed the URL of an unsent result", result)
		}
		if strings.Contains(result, "photo") {
			c.ann().call("Inline.Thumbnail", `{"token":%q}`, page.Field("thumbnail_token")).Want(t, 200, `"mime":"image/jpeg"`)
		}
		c.send(page)
		wantContains(t, result, c.lastMessage(), want)
	}
}

func TestBotsInline_BadAnswers(t *testing.T) {
	t.Parallel()
	c := newInlineChat(t, startServer(t, t.TempDir()))
	other := c.node.createBot(t, cli.BotCreateCmd{Username: "other_bot"})
	_, replaced := c.query("o")
	id, wait := c.query("otter")
	wantContains(t, "replaced query", replaced().Text, "did not answer")

	const article = `{"type":"article","id":"1","input_message_content":{"message_text":"Otters"}}`
	for results, want := range map[string]string{
		article + "," + article:                                          "RESULT_ID_DUPLICATE",
		strings.Repeat(article+",", 50) + article:                        "RESULTS_TOO_MUCH",
		strings.Replace(article, "Otters", strings.Repeat("a", 4097), 1): "message is too long",
		`{"type":"article","id":"1"}`:                                    "input_message_content is required",
		`{"type":"game","id":"1"}`:                                       "is not supported",
		`{"type":"photo","id":"1","photo_file_id":"forged"}`:             "wrong file identifier",
	} {
		c.bot.tryCall("answerInlineQuery", `{"inline_query_id":%q,"results":[%s]}`, id, results).Want(t, 400, want)
	}
	other.tryCall("answerInlineQuery", `{"inline_query_id":%q,"results":[]}`, id).Want(t, 400, "query is too old")
	c.bot.tryCall("editMessageText", `{"inline_message_id":"forged","text":"Hi"}`).Want(t, 400, "MESSAGE_ID_INVALID")

	c.bot.call("answerInlineQuery", `{"inline_query_id":%q,"results":[{"type":"photo","id":"1","photo_url":"%s/v1/missing"}]}`, id, c.node.HTTPURL())
	c.ann().tryCall("Inline.Prepare", `{"token":%q}`, wait().Field("token")).Want(t, 404, "inline_file_unavailable")
}
