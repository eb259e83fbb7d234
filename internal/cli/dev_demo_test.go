package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo"
	"kith.example/internal/server/servertest"
)

// dial connects as user, and calls event for each received event.
func (s *testServer) dial(t *testing.T, ctx context.Context, user string, event func(channel string, e *pb.Event)) *client.Client {
	t.Helper()
	token, err := s.UserToken(user)
	must(t, err)
	c, err := client.Dial(ctx, client.Config{URL: s.WebSocketURL(), Token: token, Event: event})
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

func TestDemo_IsPopulatedOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	ctx, cancel := context.WithTimeout(context.Background(), 4*servertest.Timeout) // The demo is set up twice.
	defer cancel()
	heads := map[uint64]uint64{} // the last seq of each of ann's conversations after the first run
	for again := range 2 {
		script, err := demo.BuiltIn()
		must(t, err)
		if again == 1 {
			script.Chats[0].About += " And tea." // The chat must be found again even if its description changes.
		}
		c := townOf(s.Node, 1)
		c.Script = script
		built, err := demo.Open(ctx, c)
		must(t, err)
		over, end := context.WithCancel(ctx)
		end()
		built.Run(over)

		awaitDemoCases(t, ctx, s.dial(t, ctx, "ann", nil))
		list := &pb.ListDialogsResponse{}
		must(t, s.dial(t, ctx, "ann", nil).Call(ctx, "Dialogs.List", &pb.ListDialogsRequest{PinnedFirst: true, Totals: true}, list))
		if again == 1 {
			for _, d := range list.Dialogs {
				if d.State.Head != heads[d.ConversationId] {
					t.Errorf("%s%s has %d events, and had %d before the town was opened again", d.Peer, d.Info.Name, d.State.Head, heads[d.ConversationId])
				}
			}
			checkDemoBots(t, ctx, s, built)
			continue
		}
		if len(list.Dialogs) < 10 || list.Totals.Unread == 0 || list.Totals.Mentions == 0 {
			t.Errorf("ann has %d dialogs with the totals %v, want some unread messages and mentions", len(list.Dialogs), list.Totals)
		}
		missed := &pb.MissedOverviewResponse{}
		must(t, s.dial(t, ctx, "ann", nil).Call(ctx, "Catchup.Overview", &pb.MissedOverviewRequest{}, missed))
		if !slices.ContainsFunc(missed.Dialogs, func(d *pb.MissedResponse) bool { return d.Messages > 12 && slices.Contains(d.Topics, "lighthouse") }) {
			t.Errorf("ann has missed %v, want a long talk about the lighthouse", missed)
		}
		tribes := &pb.ListTribesResponse{}
		must(t, s.dial(t, ctx, "ann", nil).Call(ctx, "Tribes.List", &pb.ListTribesRequest{}, tribes))
		if n := len(tribes.Tribes); n < 2 || n == len(script.Tribes) {
			t.Errorf("ann has %d of %d tribes, want some, and others to find", n, len(script.Tribes))
		}
		var pages string
		for _, tribe := range tribes.Tribes {
			pages += s.Get(t, fmt.Sprint("/t/", tribe.ConversationId)).Want(t, 200, "og:image").Text
		}
		for _, want := range []string{"Full (waitlist open)", "Recurring event", "Waiting for the fog to lift", "kayak"} {
			if !strings.Contains(pages, want) {
				t.Errorf("the public pages of ann's tribes lack %q", want)
			}
		}
		if first := list.Dialogs[0]; first.Info.Name != script.Chats[0].Name || first.Settings.GetPinned() != 1 {
			t.Errorf("the first dialog is %v, want that of the first file, pinned", first)
		}
		for _, d := range list.Dialogs {
			heads[d.ConversationId] = d.State.Head
		}
		checkDemoViews(t, ctx, s.dial(t, ctx, "ann", nil), list)
		if done, err := s.checkFiles(); err != nil || done.Objects == 0 {
			t.Errorf("the town has the files %+v, want an image: %v", done, err)
		}
	}
}

// checkDemoViews checks that the posts of the first channel in list have views.
func checkDemoViews(t *testing.T, ctx context.Context, reader *client.Client, list *pb.ListDialogsResponse) {
	t.Helper()
	i := slices.IndexFunc(list.Dialogs, func(d *pb.DialogItem) bool { return d.Info.Type == pb.Conversation_CHANNEL })
	if i < 0 {
		t.Fatal("the chat list has no channel")
	}
	channel := list.Dialogs[i].ConversationId
	req := &pb.ViewsRequest{ConversationId: channel}
	views := &pb.ViewsResponse{}
	page := &pb.HistoryResponse{}
	must(t, reader.Call(ctx, "Messages.History", &pb.HistoryRequest{ConversationId: channel}, page))
	for _, e := range page.Events {
		req.Seqs = append(req.Seqs, e.Seq)
	}
	must(t, reader.Call(ctx, "Channels.Views", req, views))
	if !slices.ContainsFunc(views.Posts, func(p *pb.PostViews) bool { return p.Views > 1 }) {
		t.Errorf("the channel's posts have the views %v, want several", views.Posts)
	}
}

func awaitDemoCases(t *testing.T, ctx context.Context, reviewer *client.Client) {
	t.Helper()
	for queue, want := range map[pb.StaffMember_Role]int{pb.StaffMember_MODERATOR: 3, pb.StaffMember_SUPPORT: 1, pb.StaffMember_PRIVACY: 1} {
		servertest.Eventually(t, fmt.Sprintf("%d cases in the queue %v", want, queue), func() bool {
			page := &pb.ListCasesResponse{}
			must(t, reviewer.Call(ctx, "Cases.List", &pb.ListCasesRequest{Queue: queue}, page))
			return len(page.Cases) == want
		})
	}
}

// replyOnlyScript is a demo script whose simulated users only reply to messages.
var replyOnlyScript = fstest.MapFS{
	"people.txt": {Data: []byte(`
ann  Ann
    username: ann_visits
    visitor: yes
lev  Lev
    username: lev_lives
    speaks: en
`)},
	"topics.txt":    {Data: []byte("photo 😍\nvoice 👍\nfile 👍\ngreeting 👋\n    hello\nquestion 🤔\nanything 👍\n")},
	"answers.txt":   {Data: []byte("en\n    greeting: Hello yourself!\n    file: I will read it.\n    voice: I hear you.\n    question: Perhaps.\n    anything: I see.\n")},
	"chats/all.txt": {Data: []byte("group: Everybody\n    with: lev ann\n\nlev: This is the square.\n")},
}

func TestDemo_UsersAnswerVisitors(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ctx, cancel := context.WithTimeout(context.Background(), servertest.Timeout)
	defer cancel()
	script, err := demo.Read(replyOnlyScript)
	must(t, err)
	c := townOf(s.Node, 1000)
	c.Script = script
	c.OnError = func(err error) { t.Log(err) }
	lively, err := demo.Open(ctx, c)
	must(t, err)

	said := make(chan string, 100)
	ann := s.dial(t, ctx, "ann", func(_ string, e *pb.Event) {
		body := &pb.MessageSent{}
		if e.By == "lev" && body.UnmarshalVT(e.Body) == nil && body.Content != nil {
			said <- body.Content.GetText().GetText()
		}
	})
	// At this speed the demo pauses, and drops pending replies, if it sees no visitor for 180 ms.
	var list struct {
		Dialogs []struct {
			ID json.Number `json:"conversation_id"`
		}
	}
	servertest.Eventually(t, "lev sees that ann is online", func() bool {
		s.MustCall(t, "lev", "Dialogs.List", "{}", &list)
		if len(list.Dialogs) == 0 {
			return false
		}
		people, err := s.Call("lev", "People.Get", fmt.Sprintf(`{"user_ids":["ann"],"conversation_id":%s}`, list.Dialogs[0].ID))
		must(t, err)
		return strings.Contains(people, `"online":true`)
	})
	live, stop := context.WithCancel(ctx)
	var over sync.WaitGroup
	over.Go(func() { lively.Run(live) })
	defer over.Wait()
	defer stop()

	direct := &pb.OpenDirectResponse{} // This chat is not in the demo's script.
	must(t, ann.Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: "lev"}, direct))
	text := func(text string) *pb.Content { return pb.TextContent(text) }
	sound := &pb.Media{Ref: s.Upload(t, "ann", "voice.wav", "RIFF....WAVEfmt ")}
	for _, c := range []struct {
		content *pb.Content
		want    string
	}{
		{text("Hello!"), "Hello yourself!"}, {text("Is it far?"), "Perhaps."},
		{&pb.Content{Type: &pb.Content_File{File: &pb.File{Media: sound}}}, "I will read it."},
		{&pb.Content{Type: &pb.Content_Voice{Voice: &pb.Voice{Media: sound}}}, "I hear you."},
	} {
		send := &pb.SendRequest{ConversationId: direct.ConversationId, Content: c.content}
		must(t, ann.Call(ctx, "Messages.Send", send, &pb.SendResponse{}))
		select {
		case got := <-said:
			if got != c.want {
				t.Errorf("the answer to %v is %q, want %q", c.content, got, c.want)
			}
		case <-ctx.Done():
			t.Fatalf("nobody answers %v", c.content)
		}
	}
	must(t, ann.Call(ctx, "Calls.Join", &pb.JoinCallRequest{ConversationId: direct.ConversationId}, &pb.JoinCallResponse{}))
	servertest.Eventually(t, "lev declines the call", func() bool {
		history, err := s.Call("ann", "Messages.History", fmt.Sprintf(`{"conversation_id":%d}`, direct.ConversationId))
		return err == nil && strings.Contains(history, "DECLINED")
	})
}

func TestDemo_MeetsTheTenantsRequirements(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.profile=baba")
	ctx, cancel := context.WithTimeout(t.Context(), 2*servertest.Timeout)
	defer cancel()
	c := townOf(s.Node, 1)
	var err error
	c.Script, err = demo.BuiltIn()
	must(t, err)
	town, err := demo.Open(ctx, c)
	must(t, err)
	over, end := context.WithCancel(ctx)
	end()
	town.Run(over)

	list := &pb.ListDialogsResponse{}
	must(t, s.dial(t, ctx, "ann", nil).Call(ctx, "Dialogs.List", &pb.ListDialogsRequest{}, list))
	if len(list.Dialogs) == 0 {
		t.Error("ann has no chats")
	}
}
