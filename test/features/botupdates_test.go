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

func TestBotUpdates_OffsetFromBeforeRestoreConfirmsOnlyGivenUpdates(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	call := newBotQueue(t, s)
	wantPending := func(offset int64, want uint32) {
		t.Helper()
		got := call("Poll", &pb.PollBotUpdatesRequest{Offset: offset, ReportsGiven: true}).Reply.(*pb.PollBotUpdatesResponse)
		if got.Pending != want {
			t.Errorf("%d updates are pending after offset %d, want %d", got.Pending, offset, want)
		}
	}
	enqueue := func() uint64 {
		call("Enqueue", &pb.EnqueueBotUpdatesRequest{Updates: slices.Repeat([]*pb.BotUpdate{{Kind: pb.BotUpdate_MESSAGE}}, 4)})
		return call("Read", &pb.ReadBotUpdatesRequest{}).Reply.(*pb.ReadBotUpdatesResponse).Queue.LastId
	}

	s.Restored = s.Now().Unix() // The backup predates updates 1 to 3, which the bot has seen.
	enqueue()
	wantPending(4, 4)
	wantPending(4, 4) // The first poll failed before it returned anything.
	call("Confirm", &pb.ConfirmBotUpdatesRequest{GivenThrough: 1})
	wantPending(4, 3)
	call("Confirm", &pb.ConfirmBotUpdatesRequest{GivenThrough: 2})
	wantPending(3, 2)
	wantPending(5, 0) // The offset is verified, so polls need no longer report what they return.

	s.Restored++ // An earlier restore of the same backup gave the bot the same IDs.
	wantPending(int64(enqueue()), 4)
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
