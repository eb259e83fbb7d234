package features_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// publishKeys gives a user an identity, and an address that equals their user ID.
func (s *server) publishKeys(c entity.Caller, oneTimeKeys ...string) *pb.PublishKeysResponse {
	s.T.Helper()
	do[*pb.SetIdentityResponse](s, c, "Keys.SetIdentity", &pb.SetIdentityRequest{
		MasterKey:      "m",
		SelfSigningKey: "s",
		UserSigningKey: "u",
		Secrets:        []byte("x"),
	})
	req := &pb.PublishKeysRequest{Address: c.User, MasterKey: "m", DeviceKeys: "keys"}
	for _, id := range oneTimeKeys {
		req.OneTimeKeys = append(req.OneTimeKeys, &pb.Prekey{Id: id, Key: "key"})
	}
	return do[*pb.PublishKeysResponse](s, c, "Keys.Publish", req)
}

// callOn calls an internal method on the entity of another user.
func (s *server) callOn(from, to entity.Caller, method string, req proto.Message) entity.Outcome {
	s.T.Helper()
	out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: to.Ref(), Caller: from, Req: req})
	if err != nil || out.Err != nil {
		s.T.Fatalf("%s: %v, %v", method, err, out.Err)
	}
	return out
}

func (s *server) deliver(from, to entity.Caller, pass []byte, bodies ...[]byte) entity.Outcome {
	s.T.Helper()
	req := &pb.DeliverEnvelopesRequest{UserId: to.User}
	for _, body := range bodies {
		req.Envelopes = append(req.Envelopes, &pb.OutgoingEnvelope{Address: to.User, Body: body, Pass: pass})
	}
	return s.callOn(from, to, "Mailbox.Deliver", req)
}

func TestKeys_RestoreDropsOneTimeKeys(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	take := func() []*pb.ClaimedKey {
		return s.callOn(bob, ann, "Keys.Take", &pb.TakeKeysRequest{UserId: "ann", Addresses: []string{"ann"}}).Reply.(*pb.TakeKeysResponse).Keys
	}
	s.publishKeys(ann, "1", "2")
	if got := take(); len(got) != 1 {
		t.Fatalf("before the restore, got %v, want one key", got)
	}
	s.Restored = s.Now().Unix()
	if got := take(); len(got) != 0 {
		t.Errorf("after the restore, got %v, want no keys", got)
	}
	s.publishKeys(ann, "3")
	if got := take(); len(got) != 1 || got[0].Key.Id != "3" {
		t.Errorf("after a new upload, got %v, want key 3", got)
	}
}

func TestKeys_PassAdmitsOnlyItsHolder(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	s.publishKeys(ann)
	pass := do[*pb.MailboxPassResponse](s, ann, "Mailbox.Pass", &pb.MailboxPassRequest{Address: "ann", UserId: "bob"}).Pass
	s.deliver(bob, ann, nil, []byte("without a pass"))
	s.deliver(cat, ann, pass, []byte("with another user's pass"))
	out := s.deliver(bob, ann, pass, []byte("admitted"))

	got := do[*pb.ReadMailboxResponse](s, ann, "Mailbox.Read", &pb.ReadMailboxRequest{Address: "ann"}).Envelopes
	if len(got) != 1 || string(got[0].Body) != "admitted" || !got[0].PassOnly {
		t.Errorf("the mailbox has %v, want only the admitted envelope, marked pass_only", got)
	}
	if len(out.Writes) != 2 || len(out.Events)+len(out.Tells) != 0 {
		t.Errorf("a delivery made %d writes, %d events and %d tells, want only the envelope and its counter", len(out.Writes), len(out.Events), len(out.Tells))
	}
}

func TestKeys_BlockedMemberCannotFillMailbox(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	s.publishKeys(ann)
	s.Block(ann, bob)
	stores := func(from entity.Caller) bool {
		keys := []*pb.OutgoingEnvelope{{Address: "ann", Body: make([]byte, 1<<20)}}
		return len(s.callOn(from, ann, "Mailbox.Deliver", &pb.DeliverEnvelopesRequest{UserId: "ann", KeysOnly: true, Member: true, Envelopes: keys}).Writes) > 0
	}
	for i := range 3 {
		if got := stores(bob); got != (i < 2) {
			t.Errorf("at %d MiB, a blocked member's keys are stored: %t", i, got)
		}
	}
	if !stores(cat) {
		t.Error("another member's keys were not stored")
	}
}

func TestKeys_NoSenderCanFillMailbox(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		senders, conversations int // no conversations means secret chats
		small                  bool
		mostMiB                int
	}{
		"one member":                {senders: 1, conversations: 1, mostMiB: 4},
		"small envelopes":           {senders: 1, conversations: 1, small: true, mostMiB: 4},
		"one member of many groups": {senders: 1, conversations: 20, mostMiB: 4},
		"many members of one group": {senders: 30, conversations: 1, mostMiB: 8},
		"many strangers":            {senders: 30, mostMiB: 8},
	} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		s.publishKeys(ann)
		body := make([]byte, 40<<10)
		weight := 40 << 10
		if c.small {
			body = body[:1]
			weight = 32 << 20 / 10_000
		}
		stores := func(from entity.Caller, conversation uint64) bool {
			pass := do[*pb.MailboxPassResponse](s, ann, "Mailbox.Pass", &pb.MailboxPassRequest{Address: "ann", UserId: from.User}).Pass
			req := &pb.DeliverEnvelopesRequest{UserId: "ann", KeysOnly: conversation != 0, Member: true, ConversationId: conversation}
			req.Envelopes = []*pb.OutgoingEnvelope{{Address: "ann", Body: body, Pass: pass}}
			return len(s.callOn(from, ann, "Mailbox.Deliver", req).Writes) > 0
		}
		stored := 0
		for i := range c.senders {
			eve := s.SignUp(fmt.Sprint("eve", i))
			for conversation := min(1, c.conversations); conversation <= c.conversations; conversation++ {
				for stores(eve, uint64(conversation)) {
					stored++
				}
			}
		}
		if got := stored * weight; got < 2<<20 || got > c.mostMiB<<20+weight {
			t.Errorf("%s: stored %d bytes, want 2 to %d MiB", name, got, c.mostMiB)
		}
		if !stores(bob, 99) || c.senders == 1 && !(stores(bob, 1) && stores(bob, 0)) {
			t.Errorf("%s: another sender was refused", name)
		}

		tag := s.Registry.KeyedHash(1, "mailbox share", ann.Ref().String(), "ann", "user eve0")[:4]
		tag = binary.LittleEndian.AppendUint32(nil, binary.BigEndian.Uint32(tag))
		if !s.AnyRowHas(tag) {
			t.Errorf("%s: the crowded mailbox has no count for the sender", name)
		}
		for range stored/100 + 2 {
			do[*pb.AckMailboxResponse](s, ann, "Mailbox.Ack", &pb.AckMailboxRequest{Address: "ann", Through: 1 << 20})
		}
		if s.AnyRowHas(tag) {
			t.Errorf("%s: the empty mailbox still has a count for the sender", name)
		}
	}
}

func TestKeys_FullMailboxRejectsUntilAcknowledged(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	s.publishKeys(ann)
	body := bytes.Repeat([]byte("x"), 1<<20)
	full := func() int { return len(s.deliver(ann, ann, nil, body).Reply.(*pb.DeliverEnvelopesResponse).Full) }
	for i := range 32 {
		if full() != 0 {
			t.Fatalf("the mailbox is full at %d MiB, want 32", i)
		}
	}
	if full() != 1 {
		t.Fatal("the mailbox accepts more than 32 MiB")
	}
	do[*pb.AckMailboxResponse](s, ann, "Mailbox.Ack", &pb.AckMailboxRequest{Address: "ann", Through: 1})
	if full() != 0 {
		t.Error("the mailbox is still full after an acknowledgement")
	}
}

func (s *server) createEncryptedGroup(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateGroupResponse](s, c, "Groups.Create", &pb.CreateGroupRequest{Name: "team", JoinRule: pb.JoinRule_OPEN, Encrypted: true}).ConversationId
}

func (s *server) roster(c entity.Caller, id uint64) *pb.RosterResponse {
	s.T.Helper()
	return do[*pb.RosterResponse](s, c, "Encryption.Roster", &pb.RosterRequest{ConversationId: id, Address: c.User})
}

func (s *server) sendEncrypted(c entity.Caller, id uint64, commitment []byte) uint64 {
	s.T.Helper()
	content := &pb.Content_Encrypted{Encrypted: &pb.Encrypted{Ciphertext: "CIPHERTEXT", Roster: s.roster(c, id).Version, Commitment: commitment}}
	return do[*pb.SendResponse](s, c, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: &pb.Content{Type: content}}).Seq
}

func TestEncryption_CommitmentOutlivesCiphertext(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	s.publishKeys(ann)
	id := s.createEncryptedGroup(ann)
	key := bytes.Repeat([]byte("k"), 32)
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("abuse"))
	var seq uint64
	for range 250 { // More than two batches.
		seq = s.sendEncrypted(ann, id, mac.Sum(nil))
	}
	if got := s.CountRowsWith("CIPHERTEXT"); got != 250 {
		t.Fatalf("%d rows have ciphertext, want 250", got)
	}
	do[*pb.AckEncryptedResponse](s, ann, "Encryption.Ack", &pb.AckEncryptedRequest{ConversationId: id, Address: "ann", Seq: seq})
	s.WaitAndSettle(time.Second)
	if got := s.CountRowsWith("CIPHERTEXT"); got != 0 {
		t.Errorf("after the acknowledgement, %d rows have ciphertext, want 0", got)
	}
	req := &pb.VerifyCommitmentRequest{ConversationId: id, Seq: seq, Key: key, Payload: "abuse"}
	if got := do[*pb.VerifyCommitmentResponse](s, entity.KeyCaller(1, "shop", ""), "Encryption.Verify", req).UserId; got != "ann" {
		t.Errorf("author = %q, want ann", got)
	}
}

func TestEncryption_NewAddressReachesEveryConversation(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	var ids []uint64
	for range 120 { // More than one page.
		ids = append(ids, s.createEncryptedGroup(ann))
	}
	s.publishKeys(ann)
	s.WaitAndSettle(time.Second)
	for _, id := range ids {
		if !s.roster(ann, id).Registered {
			t.Fatalf("conversation %d has not registered the address", id)
		}
	}
}

func TestEncryption_GroupHasAtMost100Members(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	id := s.createEncryptedGroup(s.SignUp("owner"))
	for i := range 99 {
		s.Join(s.SignUp(fmt.Sprint("user", i)), id)
	}
	if _, err := s.Try(s.SignUp("late"), "Groups.Join", &pb.JoinRequest{ConversationId: id}); err == nil || err.Code != entity.TooLarge {
		t.Errorf("the 101st member got %v, want too_large", err)
	}
}

// Without the marked envelope, the device would accept the message when it is resent after an unblock.
func TestKeys_CrowdedMailboxMarksBlockedMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	s.publishKeys(ann)
	pass := do[*pb.MailboxPassResponse](s, ann, "Mailbox.Pass", &pb.MailboxPassRequest{Address: "ann", UserId: "bob"}).Pass
	s.deliver(ann, ann, nil, make([]byte, 2<<20))
	s.Block(ann, bob)
	stored := 0
	for stored < 100 && len(s.deliver(bob, ann, pass, make([]byte, 40<<10)).Reply.(*pb.DeliverEnvelopesResponse).Full) == 0 {
		stored++
	}
	if stored != 51 {
		t.Errorf("the mailbox reports %d envelopes of a blocked user as accepted, want the 51 of a stranger's share", stored)
	}
	do[*pb.AckMailboxResponse](s, ann, "Mailbox.Ack", &pb.AckMailboxRequest{Address: "ann", Through: 1})
	got := do[*pb.ReadMailboxResponse](s, ann, "Mailbox.Read", &pb.ReadMailboxRequest{Address: "ann"}).Envelopes
	if len(got) == 0 || !got[0].Blocked {
		t.Errorf("the device reads %d envelopes, want some that are marked as blocked", len(got))
	}
}
