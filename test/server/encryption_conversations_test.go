package server_test

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"kith.example/actors/pb"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/demo/e2ee/device"
)

const encryptDirects = "tenants.demo.policy.encrypt_directs=true"

// startEncryptedGroup starts a server on which ann and bob have one device each, and share an encrypted group.
func startEncryptedGroup(t *testing.T) (s *testServer, ann, bob *e2eeDevice, group uint64) {
	t.Helper()
	s = startServer(t, t.TempDir())
	ann = s.openDevice(t, "ann", "phone", e2ee.Config{})
	bob = s.openDevice(t, "bob", "phone", e2ee.Config{})
	return s, ann, bob, s.createEncryptedGroup(ann, bob)
}

func TestEncryption_DirectReachesAllDevices(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), encryptDirects)
	number, _ := s.OpenDirect(t).Int64() // The ID is always an integer.
	id := uint64(number)
	ann := s.openDevice(t, "ann", "phone", e2ee.Config{})
	laptop := s.openDevice(t, "ann", "laptop", e2ee.Config{RecoveryKey: ann.RecoveryKey()})
	first := queueText(t, ann.Conversation(id), "helo")
	syncUntil(t, "ann waits for a device of bob", func() bool { return errors.Is(ann.Conversation(id).Blocked(), device.ErrNoDevice) }, ann)
	bob := s.openDevice(t, "bob", "phone", e2ee.Config{})
	syncUntil(t, "bob has the message", hasTexts(bob.Conversation(id), "helo"), ann, bob)

	must(t, ann.Conversation(id).Edit(first, pb.TextContent("hello")))
	syncUntil(t, "bob has the edit", hasTexts(bob.Conversation(id), "hello"), ann, bob)
	must(t, bob.Conversation(id).Edit(first, pb.TextContent("forged")))
	must(t, bob.Conversation(id).React(first, "👍"))
	bob.send(bob.Conversation(id), "hi")
	for _, d := range []*e2eeDevice{ann, laptop, bob} {
		syncUntil(t, "each device has both messages", hasTexts(d.Conversation(id), "hello", "hi"), d)
		if got := d.Conversation(id).Messages()[0].Reactions["bob"]; !slices.Equal(got, []string{"👍"}) {
			t.Errorf("reactions = %v, want 👍", got)
		}
	}
	if _, stored := ann.lastMessage(id); stored.Ciphertext != "" {
		t.Error("the server keeps the ciphertext of a delivered message")
	}
	ann.call("Messages.Revoke", &pb.RevokeRequest{ConversationId: id, Seq: ann.Conversation(id).Messages()[0].Seq}, &pb.RevokeResponse{})
	syncUntil(t, "bob has deleted the revoked message", hasTexts(bob.Conversation(id), "hi"), bob)
}

func TestEncryption_WrongRecoveryKey(t *testing.T) {
	t.Parallel()
	s, ann, bob, _ := startEncryptedGroup(t)
	for key, want := range map[string]error{"": device.ErrLocked, "typo": device.ErrWrongRecoveryKey, bob.RecoveryKey(): device.ErrWrongRecoveryKey} {
		if _, err := s.tryOpenDevice(t, "ann", "laptop", e2ee.Config{RecoveryKey: key}); !errors.Is(err, want) {
			t.Errorf("Open with the key %q: %v, want %v", key, err, want)
		}
	}
	status := &pb.KeyStatusResponse{}
	ann.call("Keys.Status", &pb.KeyStatusRequest{}, status)
	if len(status.Keys.Devices) != 1 {
		t.Errorf("ann has %d devices, want 1", len(status.Keys.Devices))
	}
}

// The inserted device has valid keys for the same user ID, but another identity has signed them.
func TestEncryption_InsertedDeviceGetsNothing(t *testing.T) {
	t.Parallel()
	s, ann, bob, group := startEncryptedGroup(t)
	genuine := &pb.KeyStatusResponse{}
	bob.call("Keys.Status", &pb.KeyStatusRequest{}, genuine)
	inserted := s.openDevice(t, "bob", "inserted", e2ee.Config{Replace: true})
	s.AwaitSettled()
	tamper(ann, "Keys.Get", func(reply *pb.GetKeysResponse) {
		for _, keys := range reply.Users {
			if keys.UserId == "bob" {
				keys.MasterKey = genuine.Keys.MasterKey
				keys.SelfSigningKey = genuine.Keys.SelfSigningKey
			}
		}
	})
	ann.send(ann.Conversation(group), "for bob")
	if got := len(inserted.mailbox().Envelopes); got != 0 {
		t.Errorf("the inserted device has %d envelopes, want 0", got)
	}
	inserted.send(inserted.Conversation(group), "forged")
	syncUntil(t, "ann has rejected the forged message", func() bool { return ann.Conversation(group).Undecryptable() == 1 }, ann)
	inserted.ahead = time.Hour // The inserted device repeats its repair request, and answers ann's.
	inserted.sync()
	ann.sync()
	inserted.sync()
	if !hasTexts(ann.Conversation(group), "for bob")() || !hasTexts(inserted.Conversation(group), "forged")() {
		t.Errorf("ann has %q, and the inserted device has %q", textsOf(ann.Conversation(group)), textsOf(inserted.Conversation(group)))
	}
}

func TestEncryption_ReplacedIdentityNeedsApproval(t *testing.T) {
	t.Parallel()
	s, ann, _, group := startEncryptedGroup(t)
	chat := ann.Conversation(group)
	before, err := ann.SafetyNumber(t.Context(), "bob")
	must(t, err)
	ann.send(chat, "before")
	bob := s.openDevice(t, "bob", "new", e2ee.Config{Replace: true})
	s.AwaitSettled()
	bob.send(bob.Conversation(group), "it is me") // Bob's device also requests a repair of the first message.
	queueText(t, chat, "after")
	syncUntil(t, "ann waits for approval", func() bool { return errors.Is(chat.Blocked(), device.ErrIdentityChanged) }, ann)
	if got := len(bob.mailbox().Envelopes); got != 0 || ann.Pending() != 1 || !slices.Equal(chat.State().ChangedUsers, []string{"bob"}) {
		t.Errorf("bob has %d envelopes, and ann has %d unsent messages and %+v", got, ann.Pending(), chat.Messages())
	}
	anns, err := ann.SafetyNumber(t.Context(), "bob")
	must(t, err)
	if bobs, err := bob.SafetyNumber(t.Context(), "ann"); err != nil || anns != bobs || anns == before || len(anns) != 60 {
		t.Errorf("safety numbers: ann %s, bob %s (%v), before the change %s", anns, bobs, err, before)
	}
	ann.AcceptIdentity("bob")
	bob.ahead = time.Hour
	syncUntil(t, "bob has the message that waited", func() bool { return slices.Contains(textsOf(bob.Conversation(group)), "after") }, bob, ann)
	bob.ahead = 24 * time.Hour // Bob's device repeats its repair request.
	bob.sync()
	ann.sync()
	bob.sync()
	if got := textsOf(bob.Conversation(group)); !slices.Equal(got, []string{"it is me", "after"}) {
		t.Errorf("bob has %q, want no message that was encrypted for his former identity", got)
	}
}

func TestEncryption_RejectsReplayAndForgery(t *testing.T) {
	t.Parallel()
	_, ann, bob, group := startEncryptedGroup(t)
	resend := func(by *e2eeDevice, requestID string, encrypted *pb.Encrypted) {
		content := &pb.Content{Type: &pb.Content_Encrypted{Encrypted: encrypted}}
		by.call("Messages.Send", &pb.SendRequest{ConversationId: group, RequestId: requestID, Content: content}, &pb.SendResponse{})
	}
	ann.send(ann.Conversation(group), "once")
	_, once := ann.lastMessage(group)
	resend(ann, "replay", once)
	resend(bob, "other author", once)
	for text, change := range map[string]func(*pb.Encrypted){
		"wrong commitment": func(e *pb.Encrypted) { e.Commitment[0]++ },
		"wrongly quiet":    func(e *pb.Encrypted) { e.Quiet = true },
	} {
		ann.send(ann.Conversation(group), text)
		event, encrypted := ann.lastMessage(group)
		ann.call("Messages.Revoke", &pb.RevokeRequest{ConversationId: group, Seq: event.Seq}, &pb.RevokeResponse{})
		change(encrypted)
		resend(ann, text, encrypted)
	}
	ann.send(ann.Conversation(group), "last")
	chat := bob.Conversation(group)
	syncUntil(t, "bob has the last message", func() bool { return slices.Contains(textsOf(chat), "last") }, bob)
	if got := textsOf(chat); !slices.Equal(got, []string{"once", "last"}) || chat.Undecryptable() != 1 {
		t.Errorf("bob has %q and %d undecryptable messages, want once, last and 1", got, chat.Undecryptable())
	}
}

func TestEncryption_RemovedMemberDecryptsNothingLater(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.openDevice(t, "ann", "phone", e2ee.Config{})
	bob := s.openDevice(t, "bob", "phone", e2ee.Config{})
	cat := s.openDevice(t, "cat", "phone", e2ee.Config{})
	group := s.createEncryptedGroup(ann, bob, cat)
	ann.send(ann.Conversation(group), "before")
	_, before := ann.lastMessage(group)
	syncUntil(t, "cat has the first message", hasTexts(cat.Conversation(group), "before"), cat)
	ann.call("Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "cat"}, &pb.RemoveResponse{})
	ann.send(ann.Conversation(group), "after")
	_, after := ann.lastMessage(group)
	syncUntil(t, "bob has both messages", hasTexts(bob.Conversation(group), "before", "after"), bob, cat)
	if chat := cat.Conversation(group).State(); !chat.CanDecrypt("ann", before.Ciphertext) || chat.CanDecrypt("ann", after.Ciphertext) {
		t.Errorf("cat decrypts the earlier message: %v, the later one: %v", chat.CanDecrypt("ann", before.Ciphertext), chat.CanDecrypt("ann", after.Ciphertext))
	}
}

// The server lists an outsider in one roster, and nowhere else.
func TestEncryption_HiddenReaderIsReported(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.openDevice(t, "ann", "phone", e2ee.Config{})
	bob := s.openDevice(t, "bob", "phone", e2ee.Config{})
	s.openDevice(t, "eve", "phone", e2ee.Config{})
	chat := ann.Conversation(s.createEncryptedGroup(ann, bob))
	tamper(ann, "Encryption.Roster", func(roster *pb.RosterResponse) { roster.UserIds = append(roster.UserIds, "eve") })
	ann.send(chat, "hello")
	if got, want := chat.State().Members, []string{"ann", "bob", "eve"}; !slices.Equal(got, want) {
		t.Errorf("Members = %q, want %q", got, want)
	}
	if got := chat.State().NewMembers; !slices.Contains(got, "eve") {
		t.Errorf("NewMembers = %q, want eve among them", got)
	}
	ann.AcknowledgeMembers(chat.ID(), chat.State().NewMembers)
	ann.send(chat, "again")
	if got := chat.State().NewMembers; len(got) > 0 {
		t.Errorf("NewMembers = %q after AcknowledgeMembers, want none", got)
	}
}

// The server makes a new member request the repair of a message from before they joined.
func TestEncryption_RepairIsOnlyForTheRoster(t *testing.T) {
	t.Parallel()
	s, ann, _, group := startEncryptedGroup(t)
	ann.send(ann.Conversation(group), "before")
	before, _ := ann.lastMessage(group)
	cat := s.openDevice(t, "cat", "phone", e2ee.Config{})
	cat.call("Groups.Join", &pb.JoinRequest{ConversationId: group}, &pb.JoinResponse{})
	s.AwaitSettled()
	ann.send(ann.Conversation(group), "after")
	tamper(cat, "Encryption.Roster", func(roster *pb.RosterResponse) { roster.Since = 0 })
	tamper(cat, "Messages.History", func(page *pb.HistoryResponse) { page.Events = slices.Insert(page.Events, 0, before) })
	syncUntil(t, "cat has requested a repair", func() bool { return len(ann.mailbox().Envelopes) > 0 }, cat)
	ann.sync()
	cat.sync()
	if got := textsOf(cat.Conversation(group)); !slices.Equal(got, []string{"after"}) {
		t.Errorf("cat has %q, want only the later message", got)
	}
}

func TestEncryption_RepairsLostKey(t *testing.T) {
	t.Parallel()
	_, ann, bob, group := startEncryptedGroup(t)
	first := ann.send(ann.Conversation(group), "one")
	ann.send(ann.Conversation(group), "deleted")
	deleted, _ := ann.lastMessage(group)
	must(t, ann.Conversation(group).Edit(first, pb.TextContent("edited")))
	ann.sync()
	bob.loseMailbox()
	chat := bob.Conversation(group)
	syncUntil(t, "bob has three placeholders", func() bool { return chat.Undecryptable() == 3 }, bob)
	ann.call("Messages.Revoke", &pb.RevokeRequest{ConversationId: group, Seq: deleted.Seq}, &pb.RevokeResponse{})
	syncUntil(t, "the messages are repaired", func() bool { return chat.Undecryptable() == 0 && hasTexts(chat, "edited")() }, ann, bob)
	ann.send(ann.Conversation(group), "two")
	syncUntil(t, "bob reads a new session without a repair", hasTexts(chat, "edited", "two"), bob)
}

func TestEncryption_DrainedKeysUseFallback(t *testing.T) {
	t.Parallel()
	s, ann, bob, group := startEncryptedGroup(t)
	// Marshaling strings cannot fail.
	claim, _ := json.Marshal(map[string]any{"devices": []map[string]string{{"user_id": "bob", "address": bob.Address()}}})
	for i := 0; bob.mailbox().OneTimeKeys > 0; i++ {
		attacker := string(rune('m' + i/10)) // Each user can claim only a few keys.
		s.MustCall(t, attacker, "Keys.Claim", string(claim), new(json.RawMessage))
	}
	ann.send(ann.Conversation(group), "hello")
	syncUntil(t, "bob has the message without a repair", hasTexts(bob.Conversation(group), "hello"), bob)
	if bob.mailbox().OneTimeKeys == 0 {
		t.Error("bob has not published new one-time keys")
	}
}
