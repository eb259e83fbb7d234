package features_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// secretChat returns ann, bob, and a function that delivers a message from bob with ann's pass.
func secretChat(s *server) (ann, bob entity.Caller, send func(from entity.Caller, tag string) *pb.DeliverEnvelopesResponse) {
	ann = s.SignUp("ann")
	bob = s.SignUp("bob")
	s.publishKeys(ann)
	pass := do[*pb.MailboxPassResponse](s, ann, "Mailbox.Pass", &pb.MailboxPassRequest{Address: "ann", UserId: "bob"}).Pass
	return ann, bob, func(from entity.Caller, tag string) *pb.DeliverEnvelopesResponse {
		envelope := &pb.OutgoingEnvelope{Address: "ann", Body: make([]byte, 1<<20), Pass: pass, Notify: true, Tag: []byte(tag)}
		req := &pb.DeliverEnvelopesRequest{UserId: "ann", Envelopes: []*pb.OutgoingEnvelope{envelope}}
		return s.callOn(from, ann, "Mailbox.Deliver", req).Reply.(*pb.DeliverEnvelopesResponse)
	}
}

func firstEnvelope(s *server, c entity.Caller) *pb.ReadMailboxResponse_Item {
	return do[*pb.ReadMailboxResponse](s, c, "Mailbox.Read", &pb.ReadMailboxRequest{Address: c.User}).Envelopes[0]
}

func TestKeys_BlockedEnvelopesAreMarkedAndRevealNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob, send := secretChat(s)
	s.Block(ann, bob)
	_, _, sendUnblocked := secretChat(newServer(t))
	for range 8 { // More than a stranger's share.
		want := &pb.DeliverEnvelopesResponse{Full: sendUnblocked(bob, "chat").Full}
		if got := send(bob, "chat"); !proto.Equal(got, want) {
			t.Fatalf("the reply is %v, want %v: no notification and no sign of the block", got, want)
		}
	}
	if got := firstEnvelope(s, ann); !got.Blocked || !got.KeysOnly {
		t.Errorf("blocked = %t, keys_only = %t, want both", got.Blocked, got.KeysOnly)
	}
}

func TestKeys_PassDoesNotLiftLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob, send := secretChat(s)
	s.CallInternal(bob, "Sanctions.Impose", &pb.ImposeSanctionRequest{Sanction: &pb.Sanction{Kind: pb.Sanction_LIMITED}})
	if got := send(bob, "chat"); !got.NeedsRequest || len(got.NotifyDeviceIds) > 0 {
		t.Errorf("the reply is %v, want needs_request and no notification", got)
	}
	if !firstEnvelope(s, ann).Limited {
		t.Error("the envelope is not marked as limited")
	}
}

func TestKeys_MutedSecretChatDoesNotNotify(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob, send := secretChat(s)
	do[*pb.PublishKeysResponse](s, ann, "Keys.Publish", &pb.PublishKeysRequest{
		Address: "ann", MasterKey: "m", DeviceKeys: "keys",
		Muted: []*pb.MutedChat{
			{Tag: []byte("muted"), Until: s.Now().Add(time.Hour).UnixMilli()},
			{Tag: []byte("expired"), Until: s.Now().UnixMilli()},
		},
	})
	for tag, want := range map[string]int{"muted": 0, "expired": 1, "other": 1} {
		if got := len(send(bob, tag).NotifyDeviceIds); got != want {
			t.Errorf("%s: %d notifications, want %d", tag, got, want)
		}
	}
}

func TestKeys_ReportErasedMessagesByPolicy(t *testing.T) {
	t.Parallel()
	for _, erases := range []bool{true, false} {
		s := newServer(t)
		s.SetLimit("account_delete_messages", erases)
		ann, bob, _ := secretChat(s)
		s.DeleteAccount(ann)
		got := do[*pb.GetKeysResponse](s, bob, "Keys.Get", &pb.GetKeysRequest{UserIds: []string{"ann", "bob", "nobody"}}).Users
		if got[0].MessagesErased != erases || got[1].MessagesErased || got[2].MessagesErased {
			t.Errorf("with account_delete_messages = %t, got %v", erases, got)
		}
	}
}
