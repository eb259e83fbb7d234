package cli

import (
	"context"
	"slices"
	"sync"
	"testing"

	"kith.example/actors/pb"
	"kith.example/internal/demo"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/server/servertest"
)

func TestDemo_UsersAnswerInEncryptedChats(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.encrypt_directs=true")
	script, err := demo.Read(replyOnlyScript)
	must(t, err)
	ann, err := e2ee.Open(t.Context(), e2ee.Config{URL: s.HTTPURL(), Token: func() (string, error) { return s.UserToken("ann") }})
	must(t, err)
	for range 2 { // The second run is a restart, after which lev must have the same identity.
		c := townOf(s.Node, 100)
		c.Script = script
		c.OnError = func(err error) { t.Log(err) }
		c.Newcomers = func() []string { return []string{"ann"} } // Keeps the demo from pausing.
		town, err := demo.Open(t.Context(), c)
		must(t, err)
		live, stop := context.WithCancel(t.Context())
		var over sync.WaitGroup
		over.Go(func() { town.Run(live) })
		t.Cleanup(over.Wait)

		var direct []*e2ee.Chat
		servertest.Eventually(t, "ann is greeted", func() bool {
			must(t, ann.Sync(t.Context()))
			direct = slices.DeleteFunc(ann.Chats(), func(c *e2ee.Chat) bool { return c.State().Secret != nil })
			return len(direct) == 1 && len(direct[0].Messages()) > 0
		})
		wantAnswer(t, ann, direct[0])
		secret, err := ann.StartSecretChat("lev")
		must(t, err)
		wantAnswer(t, ann, secret)
		if !secret.Messages()[0].Read {
			t.Error("lev has answered without a read receipt")
		}
		stop()
		over.Wait()
	}
}

func wantAnswer(t *testing.T, d *e2ee.Device, chat *e2ee.Chat) {
	t.Helper()
	want := len(chat.Messages()) + 2
	_, err := chat.Send(pb.TextContent("Hello!"))
	must(t, err)
	servertest.Eventually(t, "lev answers", func() bool {
		must(t, d.Sync(t.Context()))
		return len(chat.Messages()) >= want
	})
	if got := chat.Messages()[want-1]; got.Content.GetText().GetText() != "Hello yourself!" || len(chat.State().ChangedUsers) > 0 {
		t.Errorf("the answer is %+v", got)
	}
}
