package sim

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// simulatedOneTimeKey is the content of every one-time key, which distinguishes it from a fallback key.
const simulatedOneTimeKey = "one-time"

// planKeys plans the registration of a device, whose address is its device ID. It repeats the upload, as a
// client does after a lost reply, with a claim in between.
func (d *driver) planKeys(who entity.Caller) {
	d.nonce++
	publish := &pb.PublishKeysRequest{
		Address: who.Device, MasterKey: "master", DeviceKeys: "keys", FallbackKey: &pb.Prekey{Id: "f", Key: "fallback"},
		OneTimeKeys: []*pb.Prekey{{Id: fmt.Sprint(d.nonce), Key: simulatedOneTimeKey}},
	}
	take := &pb.TakeKeysRequest{UserId: who.User, Addresses: devices}
	d.planOwn(who, &pb.SetIdentityRequest{MasterKey: "master", SelfSigningKey: "s", UserSigningKey: "u", Secrets: []byte("s"), Replace: true})
	for _, req := range []proto.Message{publish, take, publish, take} {
		d.planOwn(who, req)
	}
}

func (d *driver) planMailbox() {
	d.conv = nil
	who := d.caller(false)
	d.planKeys(who)
	for range 3 {
		d.nonce++
		envelope := &pb.OutgoingEnvelope{UserId: who.User, Address: who.Device, Body: fmt.Appendf(nil, "envelope %d", d.nonce)}
		d.planOwn(
			entity.UserCaller(who.Tenant, d.pick(who.User, d.pick(userIDs...)), "phone"),
			&pb.DeliverEnvelopesRequest{UserId: who.User, Envelopes: []*pb.OutgoingEnvelope{envelope}},
		)
	}
	d.pause()
	d.planOwn(who, &pb.AckMailboxRequest{Address: who.Device, Through: d.w.rng.Uint64N(3)})
	d.planOwn(who, &pb.ReadMailboxRequest{Address: who.Device})
	d.planOwn(who, &pb.MailboxPassRequest{Address: who.Device, UserId: d.pick(userIDs...)})
}

// planEncryptedGroup plans the life of an encrypted group: users with keys join it and send messages, which
// most of their devices then acknowledge.
func (d *driver) planEncryptedGroup() {
	d.conv = nil
	d.nonce++
	owner := d.caller(false)
	create := d.ownCall(owner, &pb.CreateGroupRequest{RequestId: fmt.Sprint("r", d.nonce), Name: "secret", JoinRule: pb.JoinRule_OPEN, Encrypted: true})
	d.planned = append(d.planned, create)
	members := []entity.Caller{owner, entity.UserCaller(owner.Tenant, d.pick(userIDs...), d.pick(devices...))}
	for _, who := range members {
		d.planKeys(who)
		d.planOwn(who, &pb.JoinRequest{ConversationId: create.To.ID})
	}
	d.pause()
	d.planOwn(owner, &pb.RosterRequest{ConversationId: create.To.ID, Address: owner.Device})
	d.pause()
	d.planEncryptedMessages(create.To, members)
}

func (d *driver) planEncryptedMessages(group entity.Ref, members []entity.Caller) {
	model := func() *conversationModel { return d.w.check.oracle.conversation(group) }
	key := make([]byte, sha256.Size)
	for _, who := range members {
		encrypted := &pb.Encrypted{Ciphertext: "ciphertext", Commitment: hmac.New(sha256.New, key).Sum(nil), Quiet: d.oneIn(3)} // The payload is empty.
		d.planLate(who, &pb.SendRequest{ConversationId: group.ID, Content: &pb.Content{Type: &pb.Content_Encrypted{Encrypted: encrypted}}},
			func() { encrypted.Roster = model().encryption.roster })
	}
	d.pause()
	for _, who := range members[d.w.rng.IntN(len(members)):] {
		ack := &pb.AckEncryptedRequest{ConversationId: group.ID, Address: who.Device}
		verify := &pb.VerifyCommitmentRequest{ConversationId: group.ID, Key: key}
		d.planLate(who, ack, func() { ack.Seq = model().lastMarked("") })
		d.pause()
		d.planLate(who, verify, func() { verify.Seq = model().lastMarked("") })
		d.planOwn(who, &pb.HistoryRequest{ConversationId: group.ID})
	}
}

// planLate plans a call whose request depends on earlier replies. complete runs just before the call is made.
func (d *driver) planLate(who entity.Caller, req proto.Message, complete func()) {
	c := d.ownCall(who, req)
	if d.incomplete == nil {
		d.incomplete = map[*entity.Call]func(){}
	}
	d.planned = append(d.planned, c)
	d.incomplete[c] = complete
}
