package server_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/botapi"
)

// mediaChat is Ann's private chat with a bot.
type mediaChat struct {
	testBot
	ann          httpClient
	conversation json.Number
	id           int64
}

func newMediaChat(t *testing.T, s *testServer) mediaChat {
	c := mediaChat{testBot: s.createBot(t, cli.BotCreateCmd{Username: "media_bot", InsecureURLs: true}), ann: s.clientFor(t, "ann")}
	c.conversation, c.id = c.startChat("ann")
	return c
}

// upload calls a method with a file that the fields can refer to as attach://file.
func (c mediaChat) upload(method, name string, file []byte, fields ...string) servertest.Response {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for fields = append(fields, "chat_id", fmt.Sprint(c.id)); len(fields) > 0; fields = fields[2:] {
		must(c.t, form.WriteField(fields[0], fields[1]))
	}
	part, err := form.CreateFormFile("file", name)
	must(c.t, err)
	_, err = part.Write(file)
	must(c.t, err)
	must(c.t, form.Close())
	return c.post(method, form.FormDataContentType(), body.Bytes())
}

func (c mediaChat) pathOf(fileID string) string {
	return "/file/bot" + c.Token + "/" + c.call("getFile", `{"file_id":%q}`, fileID).Field("file_path")
}

// awaitUpdates returns the first n updates after /start.
func (c mediaChat) awaitUpdates(n int) (updates []botapi.Update) {
	servertest.Eventually(c.t, "the updates arrive", func() bool {
		updates = decodeBotResult[[]botapi.Update](c.t, c.call("getUpdates", `{}`))
		return len(updates) > n
	})
	return updates[1 : n+1]
}

func decodeBotResult[T any](t *testing.T, resp servertest.Response) T {
	t.Helper()
	var body struct{ Result T }
	must(t, json.Unmarshal([]byte(resp.Want(t, 200, "").Text), &body))
	return body.Result
}

func TestBotMedia_SendsEachKindByUploadAndFileID(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	for _, test := range []struct{ kind, sample, want string }{
		{"photo", "rgb.jpg", `"width":96,"height":64`},
		{"video", "video.mp4", `"width":96,"height":64,"duration":1`},
		{"animation", "video.mp4", `"document":`},
		{"animation", "animated.webp", `"mime_type":"image/webp"`},
		{"audio", "voice.mp3", `"duration":1,"title":"Song"`},
		{"voice", "voice.opus", `"mime_type":"audio/ogg","duration":1`},
		{"document", "voice.mp3", `"file_name":"voice.mp3"`},
		{"sticker", "lossy.webp", `"is_animated":false`},
	} {
		file := servertest.ReadFile(t, "../../internal/media/testdata/"+test.sample)
		first := c.upload("send"+test.kind, test.sample, file, test.kind, "attach://file", "title", "Song", "caption", "first").Want(t, 200, test.want)
		again := c.call("send"+test.kind, `{"chat_id":%d,%q:%q}`, c.id, test.kind, first.Field("file_id")).WantNot(t, "caption")
		wantContains(t, test.kind, again.Text, `"`+test.kind+`":`, test.want, first.Field("file_unique_id"))
	}
	c.call("sendLocation", `{"chat_id":%d,"latitude":0,"longitude":13.4}`, c.id).Want(t, 200, `"location":{"latitude":0,"longitude":13.4}`)
}

func TestBotMedia_PhotoWorksOnEveryNode(t *testing.T) {
	t.Parallel()
	leader, second, third := startCluster(t)
	c := newMediaChat(t, leader)
	c.testBot = c.via(second)
	sent := decodeBotResult[botapi.Message](t, c.upload("sendPhoto", "a.jpg", jpegWithMetadata(t, "home address"), "photo", "attach://file"))
	if len(sent.Photo) != 3 || sent.Photo[0].Height != 80 {
		t.Fatalf("photo = %+v, want three sizes from 320×80", sent.Photo)
	}
	c.testBot = c.via(third)
	small := third.Get(t, c.pathOf(sent.Photo[0].FileID)).Want(t, 200, "")
	full := third.Get(t, c.pathOf(sent.Photo[2].FileID)).Want(t, 200, "").WantNot(t, "home address")
	if len(full.Text) != int(sent.Photo[2].FileSize) || len(small.Text) >= len(full.Text) {
		t.Errorf("got %d bytes and a thumbnail of %d, want %d and fewer", len(full.Text), len(small.Text), sent.Photo[2].FileSize)
	}
}

func TestBotMedia_GroupsAndCaptions(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	const tiff = "II*\x00\x08\x00\x00\x00 whose metadata cannot be stripped"
	const group = `[{"type":"document","media":"attach://file","caption":"<b>A</b>","parse_mode":"HTML"},{"type":%q,"media":"attach://file"}]`
	c.upload("sendMediaGroup", "a.txt", []byte("text"), "media", fmt.Sprintf(group, "photo")).Want(t, 400, "IMAGE_PROCESS_FAILED")
	c.ann.call("Messages.History", `{"conversation_id":%s}`, c.conversation).WantNot(t, "a.txt")
	sent := decodeBotResult[[]botapi.Message](t, c.upload("sendMediaGroup", "a.tif", []byte(tiff), "media", fmt.Sprintf(group, "document")))
	if len(sent) != 2 || sent[0].MediaGroupID == "" || sent[0].MediaGroupID != sent[1].MediaGroupID || len(sent[0].CaptionEntities) != 1 {
		t.Fatalf("sent %+v, want a group of two with a bold caption", sent)
	}
	c.s.Get(t, c.pathOf(sent[1].Document.FileID)).Want(t, 200, tiff)

	const edit = `{"chat_id":%d,"message_id":%d,"caption":%q,"parse_mode":"MarkdownV2"}`
	c.call("editMessageCaption", edit, c.id, sent[0].MessageID, "||B||").Want(t, 200, `"caption":"B","caption_entities":[{"type":"spoiler"`)
	c.tryCall("editMessageCaption", edit, c.id, sent[0].MessageID, "||B||").Want(t, 400, "message is not modified")
	c.tryCall("editMessageCaption", edit, c.id, sent[0].MessageID, strings.Repeat("a", 1025)).Want(t, 400, "caption is too long")
	c.call("editMessageCaption", edit, c.id, sent[0].MessageID, "").WantNot(t, "caption")
	c.tryCall("sendPhoto", `{"chat_id":%d}`, c.id).Want(t, 400, "there is no photo in the request")
	c.upload("sendDocument", "a.txt", nil, "document", "attach://file").Want(t, 400, "file must be non-empty")
}

func TestBotMedia_FetchesOnlyAllowedURLs(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	routes := http.NewServeMux()
	routes.HandleFunc("/small", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "%PDF-1.4") })
	routes.HandleFunc("/large", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", fmt.Sprint(20<<20+1)) })
	routes.Handle("/bill.pdf", http.RedirectHandler("/small", http.StatusFound))
	routes.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	site := httptest.NewServer(routes)
	defer site.Close()
	const send = `{"chat_id":%d,"document":%q}`
	c.call("sendDocument", send, c.id, site.URL+"/bill.pdf").Want(t, 200, `"file_size":8,"file_name":"bill.pdf","mime_type":"application/pdf"`)
	for path, want := range map[string]string{"/large": "file is too big", "/loop": "failed to get", "/missing": "failed to get"} {
		c.tryCall("sendDocument", send, c.id, site.URL+path).Want(t, 400, want)
	}
	strict := c.s.createBot(t, cli.BotCreateCmd{Username: "strict_bot"})
	strict.startChat("ann")
	strict.tryCall("sendDocument", send, c.id, site.URL+"/small").Want(t, 400, "must use HTTPS")
}

func TestBotMedia_LimitsDownloadOfUnknownLength(t *testing.T) {
	if testing.Short() {
		t.Skip("encrypts 20 MiB")
	}
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat("a", 20<<20+1)) }))
	defer site.Close()
	c.tryCall("sendDocument", `{"chat_id":%d,"document":%q}`, c.id, site.URL).Want(t, 400, "file is too big")
}

func TestBotMedia_UserKeepsControlOfTheirFiles(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	photo := func() string {
		return fmt.Sprintf(`{"image":{"media":{"ref":%q}}}`, c.ann.upload(jpegWithMetadata(t, "x"), ""))
	}
	seq := c.ann.call("Messages.Send", `{"conversation_id":%s,"content":{"album":{"caption":"Trip","items":[%s,%s]}}}`,
		c.conversation, photo(), photo()).Field("seq")
	updates := c.awaitUpdates(2)
	first := updates[0].Message
	second := updates[1].Message
	if first.MediaGroupID != second.MediaGroupID || first.Caption != "Trip" || second.Caption != "" || first.Photo[0] == second.Photo[0] {
		t.Fatalf("got %+v and %+v, want two photos of one album", first, second)
	}
	id := second.Photo[2].FileID
	path := c.pathOf(id)
	c.s.Get(t, path).Want(t, 200, "")
	c.s.createBot(t, cli.BotCreateCmd{Username: "other_bot"}).tryCall("getFile", `{"file_id":%q}`, id).Want(t, 400, "invalid file_id")
	c.call("setMessageReaction", `{"chat_id":%d,"message_id":%s,"reaction":[{"type":"emoji","emoji":"👍"}]}`, c.id, seq)
	c.ann.call("Reactions.List", `{"conversation_id":%s,"seqs":[%s]}`, c.conversation, seq).Want(t, 200, "👍")

	bobChat, bobID := c.startChat("bob")
	bobSees := func() string {
		return c.s.clientFor(t, "bob").call("Messages.History", `{"conversation_id":%s}`, bobChat).Text
	}
	relay := func(status int, want string) {
		t.Helper()
		for _, method := range []string{"sendPhoto", "copyMessage", "forwardMessage"} {
			c.tryCall(method, `{"chat_id":%d,"from_chat_id":%d,"message_id":%s,"photo":%q,"caption":%q}`, bobID, c.id, seq, id, method).Want(t, status, want)
		}
	}
	relay(200, "message_id")
	wantContains(t, "Bob's chat", bobSees(), "sendPhoto", "copyMessage", "Trip")
	c.ann.call("Modes.SetProtected", `{"conversation_id":%s,"on":true}`, c.conversation)
	relay(400, "protected content")
	c.ann.call("Messages.Revoke", `{"conversation_id":%s,"seq":%s}`, c.conversation, seq)
	c.s.Get(t, path).Want(t, 404, `"ok":false`)
	servertest.Eventually(t, "the copies are deleted", func() bool { return !strings.Contains(bobSees(), "kith-") })
}

func TestBotMedia_ProfilePhotoObeysPrivacy(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	c.ann.call("Profiles.Change", `{"first_name":"Ann","avatar":%q}`, c.ann.upload(jpegWithMetadata(t, "x"), ""))
	path := c.pathOf(c.call("getUserProfilePhotos", `{"user_id":%d}`, c.id).Want(t, 200, `"total_count":1`).Field("file_id"))
	c.s.Get(t, path).Want(t, 200, "")
	c.ann.call("Privacy.Block", `{"user_id":%q}`, c.UserID)
	c.call("getUserProfilePhotos", `{"user_id":%d}`, c.id).Want(t, 200, `{"total_count":0,"photos":[]}`)
	c.s.Get(t, path).Want(t, 404, "")
}

func TestBotMedia_ReportsOnlyPublicVotesInOwnPolls(t *testing.T) {
	t.Parallel()
	c := newMediaChat(t, startServer(t, t.TempDir()))
	group := c.ann.call("Groups.Create", `{"request_id":"1","name":"Quiz"}`).Field("conversation_id")
	c.ann.call("Groups.Invite", `{"conversation_id":%s,"user_ids":[%q]}`, group, c.UserID)
	anonymous := c.call("sendPoll", `{"chat_id":-%s,"question":"Tea?","options":["Yes","No"]}`, group).Field("message_id")
	foreign := c.ann.call("Polls.Create", `{"conversation_id":%s,"question":"Lunch?","options":["Yes","No"]}`, group).Field("seq")
	quiz := decodeBotResult[botapi.Message](t, c.call("sendPoll", `{"chat_id":-%s,"question":"2+2?","options":[{"text":"4"},{"text":"5"}],
		"type":"quiz","correct_option_id":0,"is_anonymous":false,"reply_to_message_id":%s,
		"reply_markup":{"inline_keyboard":[[{"text":"Next","callback_data":"n"}]]}}`, group, anonymous).Want(t, 200, `"correct_option_ids":[0]`))
	if quiz.ReplyMarkup == nil || quiz.ReplyToMessage.Poll.Question != "Tea?" {
		t.Errorf("quiz = %+v, want a keyboard and a reply", quiz)
	}
	for _, seq := range []any{anonymous, foreign, quiz.MessageID} {
		c.ann.call("Polls.Vote", `{"conversation_id":%s,"seq":%v,"options":[2]}`, group, seq)
	}
	var updates string
	servertest.Eventually(t, "the answer arrives", func() bool {
		updates = c.call("getUpdates", `{}`).Text
		return strings.Contains(updates, quiz.Poll.ID)
	})
	if strings.Count(updates, "poll_answer") != 1 || !strings.Contains(updates, `"option_ids":[1]`) {
		t.Errorf("updates = %s, want one answer with option 1", updates)
	}
	const stop = `{"chat_id":-%s,"message_id":%d}`
	c.call("stopPoll", stop, group, quiz.MessageID).Want(t, 200, `"text":"5","voter_count":1}],"total_voter_count":1,"is_closed":true`)
	c.tryCall("stopPoll", stop, group, quiz.MessageID).Want(t, 400, "poll has already been closed")

	copied := c.call("copyMessage", `{"chat_id":%d,"from_chat_id":-%s,"message_id":%s}`, c.id, group, anonymous).Field("message_id")
	c.ann.call("Polls.List", `{"conversation_id":%s,"seqs":[%s]}`, c.conversation, copied).Want(t, 200, "Yes").WantNot(t, "anonymous")
}

func TestBotMedia_GetFileWaitsForScanner(t *testing.T) {
	t.Parallel()
	var verdict sync.WaitGroup
	verdict.Add(1)
	scanner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		verdict.Wait()
		fmt.Fprint(w, `{"refused":false}`)
	}))
	t.Cleanup(scanner.Close)
	accept := sync.OnceFunc(verdict.Done)
	defer accept()
	c := newMediaChat(t, startServer(t, t.TempDir(), "tenants.demo.scanner.url="+scanner.URL))
	c.ann.call("Messages.Send", `{"conversation_id":%s,"content":{"file":{"media":{"ref":%q}}}}`, c.conversation, c.ann.upload([]byte("harmless"), ""))
	id := c.awaitUpdates(1)[0].Message.Document.FileID
	time.AfterFunc(100*time.Millisecond, accept) // Usually during getFile, but the test also passes if it is earlier.
	c.s.Get(t, c.pathOf(id)).Want(t, 200, "harmless")
}
