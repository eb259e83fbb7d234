package cli

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"kith.example/actors/pb"
	"kith.example/internal/demo"
	"kith.example/internal/server/servertest"
)

// checkDemoBots runs the demo, and checks that its bots are in Ann's chat list and answer her.
func checkDemoBots(t *testing.T, ctx context.Context, s *testServer, town *demo.Town) {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() { town.Run(ctx) })
	ann := s.dial(t, ctx, "ann", nil)
	for bot, want := range map[string]string{"bot~ferry_bot": "Lighthouse", "bot~shop_bot": "T-shirt"} {
		chat := func() *pb.DialogItem {
			list := &pb.ListDialogsResponse{}
			must(t, ann.Call(ctx, "Dialogs.List", &pb.ListDialogsRequest{}, list))
			i := slices.IndexFunc(list.Dialogs, func(d *pb.DialogItem) bool { return d.Peer == bot })
			if i < 0 {
				t.Fatalf("ann has no chat with %s", bot)
			}
			return list.Dialogs[i]
		}
		start := &pb.SendRequest{ConversationId: chat().ConversationId, Content: pb.TextContent("/start")}
		must(t, ann.Call(ctx, "Messages.Send", start, &pb.SendResponse{}))
		servertest.Eventually(t, "an answer from "+bot, func() bool { return strings.Contains(chat().State.Last.String(), want) })
	}
}
