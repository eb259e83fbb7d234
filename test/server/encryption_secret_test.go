package server_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/demo/e2ee/device"
)

// startSecretPair starts a server on which ann and bob have one device each.
func startSecretPair(t *testing.T) (s *testServer, ann, bob *e2eeDevice) {
	t.Helper()
	s = startServer(t, t.TempDir())
	return s, s.openDevice(t, "ann", "phone", e2ee.Config{}), s.openDevice(t, "bob", "phone", e2ee.Config{})
}

func TestSecretChat_BindsOneDevice(t *testing.T) {
	t.Parallel()
	s, ann, bob := startSecretPair(t)
	laptop := s.openDevice(t, "bob", "laptop", e2ee.Config{RecoveryKey: bob.RecoveryKey()})
	anns, bobs := startSecretChat(t, ann, bob)
	queueText(t, anns, "hello")
	syncUntil(t, "bob has the message", hasTexts(bobs, "hello"), laptop, ann, bob)
	laptop.sync()
	if len(laptop.SecretChats()) != 0 {
		t.Error("the device that accepted later has the chat")
	}
	s.openDevice(t, "bob", "phone", e2ee.Config{RecoveryKey: bob.RecoveryKey()})
	queueText(t, anns, "still there?")
	syncUntil(t, "the chat has ended with the address", anns.Ended, ann)
	if _, err := anns.Send(pb.TextContent("late")); !errors.Is(err, device.ErrEnded) {
		t.Errorf("Send = %v, want ErrEnded", err)
	}
}

func TestSecretChat_TimerStartsAtReading(t *testing.T) {
	t.Parallel()
	_, ann, bob := startSecretPair(t)
	anns, bobs := startSecretChat(t, ann, bob)
	queueText(t, anns, "stays")
	must(t, ann.SetTimer(anns.ID(), 3600))
	ref := ann.sendFile(anns, "timed", "content")
	syncUntil(t, "bob has both messages", func() bool { return len(bobs.Messages()) == 2 }, ann, bob)
	ann.ahead, bob.ahead = 2*time.Hour, 2*time.Hour
	bob.wantFile(bobs, "content")
	timed := bobs.Messages()[1]
	must(t, bob.MarkRead(bobs.ID(), timed.Seq))
	syncUntil(t, "ann has the read receipt", func() bool { return anns.Messages()[1].Read }, bob, ann)
	ann.ahead, bob.ahead = 4*time.Hour, 4*time.Hour
	syncUntil(t, "the message has expired", func() bool { return hasTexts(anns, "stays")() && hasTexts(bobs, "stays")() }, ann, bob)
	if _, err := client.FetchEncrypted(t.Context(), bob.url, bob.token, strings.TrimPrefix(ref, "kith-encrypted-")); err == nil {
		t.Error("the file of an expired message can be downloaded")
	}
	must(t, bob.CloseSecret(bobs.ID()))
	syncUntil(t, "the chat is closed", func() bool { return anns.Ended() && len(anns.Messages()) == 0 && bob.Pending() == 0 }, bob, ann)
}

func TestSecretChat_ResendsAfterLoss(t *testing.T) {
	t.Parallel()
	_, ann, bob := startSecretPair(t)
	anns, bobs := startSecretChat(t, ann, bob)
	queueText(t, anns, "one")
	ann.sync()
	bob.loseMailbox()
	queueText(t, anns, "two")
	syncUntil(t, "the gap is filled", hasTexts(bobs, "one", "two"), ann, bob)
	syncUntil(t, "ann has the acknowledgment", func() bool { return ann.Pending() == 0 }, bob, ann)

	queueText(t, anns, "three") // No message follows, so only the retry after the backoff can repair this one.
	ann.sync()
	bob.loseMailbox()
	ann.ahead = time.Hour
	syncUntil(t, "the last message is resent", hasTexts(bobs, "one", "two", "three"), ann, bob)
}

func TestSecretChat_IgnoresReplayedEnvelope(t *testing.T) {
	t.Parallel()
	_, ann, bob := startSecretPair(t)
	anns, bobs := startSecretChat(t, ann, bob)
	id := queueText(t, anns, "once")
	ann.sync()
	replay := &pb.SendEnvelopesRequest{Envelopes: []*pb.OutgoingEnvelope{{UserId: "bob", Address: bob.Address(), Body: bob.mailbox().Envelopes[0].Body}}}
	must(t, ann.DeleteSecret(anns.ID(), []uint64{anns.SeqOf(id)}))
	syncUntil(t, "bob has deleted the message", func() bool { return ann.Pending() == 0 }, ann, bob)
	ann.call("Mailbox.Send", replay, &pb.SendEnvelopesResponse{})
	bob.sync()
	if len(bobs.Messages()) != 0 || len(ann.mailbox().Envelopes) != 0 {
		t.Errorf("after the replay, bob has %q and has sent %d envelopes", textsOf(bobs), len(ann.mailbox().Envelopes))
	}
}

// The server hands out a one-time key that bob has already used. Ann's privacy rules drop his kith.retry,
// because he could not read her pass, so she must start a new session by herself.
func TestSecretChat_SurvivesReusedKey(t *testing.T) {
	t.Parallel()
	s, ann, bob := startSecretPair(t)
	cat := s.openDevice(t, "cat", "phone", e2ee.Config{})
	used := make(chan *pb.Prekey, 1)
	stop := tamper(cat, "Keys.Claim", func(reply *pb.ClaimKeysResponse) { used <- reply.Keys[0].Key })
	startSecretChat(t, cat, bob)
	stop()
	stop = tamper(ann, "Keys.Claim", func(reply *pb.ClaimKeysResponse) { reply.Keys[0].Key = <-used })
	anns, err := ann.StartSecretChat("bob")
	must(t, err)
	ann.sync()
	stop()
	bob.sync()
	ann.ahead = time.Hour
	syncUntil(t, "the chat has started", anns.Started, bob, ann)
}
