package sim

import (
	"fmt"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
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
	for _, req := range []entity.Message{publish, take, publish, take} {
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
		d.planOwn(entity.UserCaller(who.Tenant, d.pick(who.User, d.pick(userIDs...)), "phone"), &pb.DeliverEnvelopesRequest{UserId: who.User, Envelopes: []*pb.OutgoingEnvelope{envelope}})
	}
	d.pause()
	d.planOwn(who, &pb.AckMailboxRequest{Address: who.Device, Through: d.w.rng.Uint64N(3)})
	d.planOwn(who, &pb.ReadMailboxRequest{Address: who.Device})
	d.planOwn(who, &pb.MailboxPassRequest{Address: who.Device, UserId: d.pick(userIDs...)})
}

func (d *driver) encryptedGroups() []*conversationModel {
	return slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return !t.encryption.on || t.empty() })
}

func (d *driver) planEncryptedGroup() {
	if len(d.encryptedGroups()) == 0 {
		d.conv = nil
		d.planOwn(d.caller(false), &pb.CreateGroupRequest{RequestId: d.text("request_id"), Name: "secret", JoinRule: pb.JoinRule_OPEN, Encrypted: true})
	}
}

// planEncryptedMessages plans one of three rounds in an encrypted group: a new member or device, messages for
// the last known roster, or acknowledgements.
func (d *driver) planEncryptedMessages() {
	if !d.choose(d.encryptedGroups()) {
		return
	}
	t, who := d.conv, d.caller(false)
	id := t.ref.ID
	switch last := t.lastMarked(""); {
	case t.encryption.roster == 0 || d.oneIn(4):
		for _, user := range []string{who.User, d.pick(userIDs...)} {
			d.planKeys(entity.UserCaller(t.ref.Tenant, user, who.Device))
			d.planFor(t.ref.Tenant, user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		}
	case last == 0 || d.oneIn(3):
		for range 2 {
			encrypted := &pb.Encrypted{Ciphertext: "ciphertext", Roster: t.encryption.roster, Commitment: make([]byte, 32), Quiet: d.oneIn(3)}
			d.planOwn(who, &pb.SendRequest{ConversationId: id, Content: &pb.Content{Type: &pb.Content_Encrypted{Encrypted: encrypted}}})
		}
	default:
		for _, user := range d.shuffledUsers()[d.w.rng.IntN(2):] {
			for _, device := range devices {
				d.planOwn(entity.UserCaller(t.ref.Tenant, user, device), &pb.AckEncryptedRequest{ConversationId: id, Address: device, Seq: last})
			}
		}
	}
	d.pause()
	d.planOwn(who, &pb.RosterRequest{ConversationId: id, Address: who.Device})
	d.planOwn(who, &pb.HistoryRequest{ConversationId: id})
}
