package features_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// newBotQueue creates a bot, and returns a function that calls a BotUpdates method as that bot.
func newBotQueue(t *testing.T, s *server) func(method string, req proto.Message) entity.Outcome {
	bot := entity.BotCaller(1, "bot~queue_bot", "")
	s.CallInternal(bot, "Bots.Init", &pb.InitBotRequest{
		BotId: bot.User,
		Bot:   &pb.Bot{Info: &pb.BotInfo{BotId: bot.User, Username: "queue_bot", Settings: &pb.BotSettings{Name: "Queue"}}},
	})
	return func(method string, req proto.Message) entity.Outcome {
		t.Helper()
		out := s.CallInternal(bot, "BotUpdates."+method, req)
		if out.Err != nil {
			t.Fatalf("%s: %v", method, out.Err)
		}
		return out
	}
}

func TestBotUpdates_EmptyPollWritesNothing(t *testing.T) {
	t.Parallel()
	call := newBotQueue(t, newServer(t))
	call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: []*pb.BotUpdate{{Kind: pb.BotUpdate_MESSAGE}}})
	poll := &pb.PollBotUpdatesRequest{Offset: 2, Allowed: &pb.BotUpdateTypes{Names: []string{"message"}}}
	if first, second := len(call("Poll", poll).Writes), len(call("Poll", poll).Writes); first != 2 || second != 0 {
		t.Errorf("the polls wrote %d and %d rows, want 2 and 0", first, second)
	}
}

func TestBotUpdates_OffsetFromBeforeRestoreKeepsNewUpdates(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	call := newBotQueue(t, s)
	update := []*pb.BotUpdate{{Kind: pb.BotUpdate_MESSAGE}}
	call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: update})
	s.Restored = s.Now().Unix() // The bot has seen updates 2 to 4, which the backup lacks.
	call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: slices.Repeat(update, 4)})
	if got := call("Poll", &pb.PollBotUpdatesRequest{Offset: 5}).Reply.(*pb.PollBotUpdatesResponse); got.Pending != 4 {
		t.Errorf("%d updates are pending, want the 4 new ones", got.Pending)
	}
}

func TestBotUpdates_FullQueueDropsOldest(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	call := newBotQueue(t, newServer(t))
	for range 201 {
		call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: slices.Repeat([]*pb.BotUpdate{{Kind: pb.BotUpdate_MESSAGE}}, 500)})
	}
	if got := call("Poll", &pb.PollBotUpdatesRequest{Offset: 502}).Reply.(*pb.PollBotUpdatesResponse); got.Pending != 99_999 {
		t.Errorf("%d updates are pending after confirming update 501, want 99,999", got.Pending)
	}
}

func TestBotUpdates_BacklogIsRemovedInBatches(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	call := newBotQueue(t, s)
	call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: slices.Repeat([]*pb.BotUpdate{{Kind: pb.BotUpdate_MESSAGE}}, 1200)})
	if got := call("Poll", &pb.PollBotUpdatesRequest{Offset: -1}).Reply.(*pb.PollBotUpdatesResponse); !got.More {
		t.Errorf("Poll = %v, want more", got)
	}
	s.WaitAndSettle(25 * time.Hour)
	if n := s.CountRows("BotUpdate"); n != 0 {
		t.Errorf("%d updates remain after 25 hours, want 0", n)
	}
}
