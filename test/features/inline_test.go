package features_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

// An inlineFixture has a group of Ann and Bob, and two inline bots that Bob has allowed.
type inlineFixture struct {
	*featuretest.Server
	ann, bob, gif, wiki entity.Caller
	group               uint64
}

func newInlineFixture(t *testing.T) *inlineFixture {
	f := &inlineFixture{Server: newServer(t).Server, gif: entity.BotCaller(1, "bot~gif_bot", ""), wiki: entity.BotCaller(1, "bot~wiki_bot", "")}
	f.ann, f.bob = f.SignUp("ann"), f.SignUp("bob")
	for _, bot := range []string{f.gif.User, f.wiki.User} {
		f.want("", f.ann, &pb.RegisterBotRequest{Username: entity.BotUsername(bot), OwnerId: "ann", Settings: &pb.BotSettings{Name: "Bot", Inline: true}})
		f.want("", f.bob, &pb.AllowInlineBotRequest{BotId: bot})
	}
	f.group = f.CreateGroup(f.ann)
	f.Join(f.bob, f.group)
	return f
}

// want calls any method, and checks the reason of its error. An empty reason means success.
func (f *inlineFixture) want(reason string, who entity.Caller, req proto.Message) proto.Message {
	f.T.Helper()
	c, refused := f.Registry.NewInternalCall(who, req)
	if refused != nil {
		f.T.Fatal(refused)
	}
	out, err := f.Call(c)
	if err != nil || (out.Err == nil) != (reason == "") || out.Err != nil && out.Err.Reason != reason {
		f.T.Fatalf("%s: error = %v, %v, want %q", c.Method.Name, out.Err, err, reason)
	}
	return out.Reply
}

// result returns a request with which Bob can send a bot's result.
func (f *inlineFixture) result(bot entity.Caller) *pb.SendRequest {
	button := &pb.KeyboardButton{Text: "Like", Action: &pb.KeyboardButton_CallbackData{CallbackData: "like"}}
	markup := &pb.ReplyMarkup{Kind: pb.ReplyMarkup_INLINE_KEYBOARD, Rows: []*pb.KeyboardRow{{Buttons: []*pb.KeyboardButton{button}}}}
	unsigned := &pb.InlineMessage{Content: pb.TextContent("Cats"), Via: &pb.ViaBot{BotId: bot.User, Markup: markup}}
	m := f.want("", f.bob, &pb.SignInlineMessageRequest{Message: unsigned}).(*pb.InlineMessage)
	return &pb.SendRequest{ConversationId: f.group, Content: m.Content, Via: m.Via}
}

func (f *inlineFixture) send(bot entity.Caller) uint64 {
	return f.want("", f.bob, f.result(bot)).(*pb.SendResponse).Seq
}

func TestInline_ResultCannotBeForged(t *testing.T) {
	t.Parallel()
	f := newInlineFixture(t)
	for _, forge := range []func(*pb.SendRequest){
		func(r *pb.SendRequest) { r.Content = pb.TextContent("Dogs") },
		func(r *pb.SendRequest) { r.Via.BotId = f.wiki.User },
		func(r *pb.SendRequest) { r.Via.Markup.Rows[0].Buttons[0].Text = "Dislike" },
		func(r *pb.SendRequest) { r.Via.ExpiresAt++ },
		func(*pb.SendRequest) { f.Wait(61 * time.Minute) },
	} {
		req := f.result(f.gif)
		forge(req)
		f.want("inline_result_expired", f.bob, req)
	}
	f.want("inline_result_expired", f.ann, f.result(f.gif))

	seq := f.send(f.gif)
	f.want("message_not_editable", f.bob, &pb.EditRequest{ConversationId: f.group, Seq: seq, Content: pb.TextContent("Dogs")})
	f.want("link_preview_not_changeable", f.bob, &pb.SetPreviewRequest{ConversationId: f.group, Seq: seq})
}

func TestInline_CheckRewritesResultsAndEdits(t *testing.T) {
	t.Parallel()
	f := newInlineFixture(t)
	f.SetLimit("checked", true)
	f.SetExternalReply("Webhooks.Check", &pb.CheckMessageResponse{Texts: []*pb.CheckedText{{Field: "content.text.text", Text: "****"}}})
	forged := f.result(f.gif)
	forged.Content = pb.TextContent("Dogs")
	f.want("inline_result_expired", f.bob, forged)
	seq := f.send(f.gif)
	f.want("", f.gif, &pb.EditInlineMessageRequest{ConversationId: f.group, Seq: seq, Content: pb.TextContent("More Cats")})
	if f.AnyRowHas([]byte("Cats")) {
		t.Error("the original text is stored")
	}
}

func TestInline_EditHasTheAuthorsRights(t *testing.T) {
	t.Parallel()
	f := newInlineFixture(t)
	edit := func(reason string, bot entity.Caller, seq uint64) {
		t.Helper()
		f.want(reason, bot, &pb.EditInlineMessageRequest{ConversationId: f.group, Seq: seq, Content: pb.TextContent("1 like")})
	}
	first := f.send(f.gif)
	revoked := f.send(f.gif)
	last := f.send(f.gif)
	edit("message_not_found", f.wiki, first)
	edit("message_not_found", f.gif, f.Send(f.bob, f.group, "my own words"))
	edit("", f.gif, first)
	f.want("", f.bob, &pb.RevokeRequest{ConversationId: f.group, Seq: revoked})
	edit("message_not_found", f.gif, revoked)
	f.want("", f.bob, &pb.LeaveRequest{ConversationId: f.group})
	edit("message_not_found", f.gif, last)

	// A channel's posts have no author.
	f.group = f.want("", f.bob, &pb.CreateChannelRequest{RequestId: "news", Name: "News"}).(*pb.CreateChannelResponse).ConversationId
	edit("", f.gif, f.send(f.gif))
}

func TestInline_FrequentBots(t *testing.T) {
	t.Parallel()
	f := newInlineFixture(t)
	wantFrequent := func(want ...string) {
		t.Helper()
		list := f.want("", f.bob, &pb.ListInlineBotsRequest{}).(*pb.ListInlineBotsResponse)
		if !slices.Equal(list.FrequentIds, want) || len(list.Allowed) != 2 {
			t.Errorf("list = %v, want both bots allowed and %v frequent", list, want)
		}
	}
	wantFrequent()
	f.send(f.wiki)
	f.send(f.wiki)
	f.send(f.gif)
	wantFrequent(f.wiki.User, f.gif.User)
	f.Wait(60 * 24 * time.Hour)
	f.send(f.wiki)
	f.Wait(30 * 24 * time.Hour)
	f.send(f.gif)
	wantFrequent(f.gif.User, f.wiki.User) // Two recent uses outrank three older ones.

	f.want("", f.bob, &pb.SetFrequentRequest{On: false})
	f.send(f.gif)
	f.want("", f.bob, &pb.SetFrequentRequest{On: true})
	wantFrequent()
}
