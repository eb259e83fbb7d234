package sim

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// ciphertextTTL is how long a message may wait for a device. Metadata lasts at least as long.
const ciphertextTTL = 30 * 24 * time.Hour

// encryptionModel is the oracle's state of an end-to-end encrypted conversation.
type encryptionModel struct {
	on     bool
	roster uint32            // the version that a client last fetched
	acked  map[string]uint64 // the highest seq that any device has acknowledged, by user ID
}

// keysModel is the oracle's state of one user's one-time keys and mailboxes.
type keysModel struct {
	claimed   map[string]bool // by address and key ID
	envelopes map[string]int  // the order of delivery, by body
}

func (o *oracle) keysOf(user entity.Ref) *keysModel {
	if o.keys[user] == nil {
		o.keys[user] = &keysModel{claimed: map[string]bool{}, envelopes: map[string]int{}}
	}
	return o.keys[user]
}

// recordEncryptionCall applies a durable command, and checks that no one-time key is returned twice.
func (o *oracle) recordEncryptionCall(c *entity.Call, reply proto.Message) {
	switch req := c.Req.(type) {
	case *pb.AckEncryptedRequest:
		acked := o.conversation(c.To).encryption.acked
		acked[c.Caller.User] = max(acked[c.Caller.User], req.Seq)
	case *pb.DeliverEnvelopesRequest:
		m := o.keysOf(c.To)
		for _, e := range req.Envelopes {
			m.envelopes[string(e.Body)] = len(m.envelopes) + 1
		}
	case *pb.TakeKeysRequest:
		m := o.keysOf(c.To)
		for _, k := range reply.(*pb.TakeKeysResponse).Keys {
			name := k.Address + " " + k.Key.Id
			if m.claimed[name] && k.Key.Key == simulatedOneTimeKey {
				o.w.fail("%s: the one-time key %s was returned twice", c.To, name)
			}
			m.claimed[name] = true
		}
	}
}

// checkMailbox checks that envelopes were durably delivered, and are in order.
func (o *oracle) checkMailbox(c *entity.Call, reply *pb.ReadMailboxResponse) string {
	last := 0
	for _, e := range reply.Envelopes {
		position := o.keysOf(c.To).envelopes[string(e.Body)]
		if position <= last {
			return fmt.Sprintf("envelope %d is unknown, repeated or out of order", e.Number)
		}
		last = position
	}
	return ""
}

// expectedCiphertext returns want without its ciphertext if got has none and the server may have erased it.
// That requires an acknowledgement from every member who was present when the message was sent.
func (t *conversationModel) expectedCiphertext(seq uint64, got, want *pb.Content) *pb.Content {
	if want.GetEncrypted() == nil || got.GetEncrypted().GetCiphertext() != "" {
		return want
	}
	waiting := slices.ContainsFunc(userIDs, func(user string) bool {
		return t.isMember(user) && t.joinedAt[user] < seq && t.encryption.acked[user] < seq
	})
	if waiting && !t.oracle.ciphertextMayExpire() {
		return want
	}
	want = want.CloneVT()
	want.GetEncrypted().Ciphertext = ""
	return want
}

// ciphertextMayExpire reports whether the run's clocks have spanned enough time for any ciphertext to expire.
// Only runs with a wrong clock do.
func (o *oracle) ciphertextMayExpire() bool {
	return o.latestTime-o.earliestTime >= ciphertextTTL.Milliseconds()
}

// recordTime widens the range of times that Steps have seen.
func (o *oracle) recordTime(now time.Time) {
	o.earliestTime = min(cmp.Or(o.earliestTime, math.MaxInt64), now.UnixMilli())
	o.latestTime = max(o.latestTime, now.UnixMilli())
}
