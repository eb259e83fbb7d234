package keys

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A crowded mailbox is divided among its senders, so that none of them can fill it. It counts them under keyed
// hashes, and deletes the counts as soon as it is no longer crowded.
//
// The counts are stored, because counts in memory would differ between nodes and would miss acknowledgements.

const (
	// crowdedBytes is the load from which a mailbox is crowded: 2 MiB, or 625 small envelopes.
	crowdedBytes = maxMailboxBytes / 16
	// minEnvelopeWeight makes one number cover both limits of a mailbox.
	minEnvelopeWeight = maxMailboxBytes / maxEnvelopes
	// maxSenderBytes limits what a stranger or a member of a conversation adds to a crowded mailbox.
	maxSenderBytes = maxMailboxBytes / 16
	// maxShares limits the counts of one mailbox to about 3 KB. The smallest count is dropped first.
	maxShares = 256
)

func weightOf(e *pb.Envelope) int64 { return max(int64(len(e.Body)), minEnvelopeWeight) }

// loadOf returns how full a mailbox is, from 0 to maxMailboxBytes. box may be nil.
func loadOf(box *pb.MailboxState) int64 {
	return int64(max(box.GetBytes(), (box.GetLast()-box.GetAcked())*minEnvelopeWeight))
}

func isCrowded(box *pb.MailboxState) bool { return loadOf(box) >= crowdedBytes }

// takeShare counts an envelope in box, or returns false if the caller's share has no room for it.
func takeShare(tx *entity.Tx, req *pb.DeliverEnvelopesRequest, address string, box *pb.MailboxState, weight int64) bool {
	if tx.Caller().Ref() == tx.Self() {
		return true
	}
	whole := limiter.Share{Held: loadOf(box), Room: max(0, maxMailboxBytes-loadOf(box))}
	sender := shareTag(tx, address, "user "+tx.Caller().User)
	tags := []uint32{sender}
	held := heldBy(box, sender)
	room := whole.Divide(held, limiter.Quarter).Room
	if name := groupOf(tx, req); name != "" {
		tag := shareTag(tx, address, name)
		group := whole.Divide(heldBy(box, tag), limiter.Quarter)
		room = min(room, maxSenderBytes-held, group.Divide(min(held, group.Held), limiter.Half).Room)
		tags = append(tags, tag)
	}
	if weight > room {
		return false
	}
	for _, tag := range tags {
		addToShare(box, tag, weight)
	}
	return true
}

// groupOf names the senders with whom the caller divides one share: the members of a conversation, or all
// strangers. It returns "" for a secret chat with a user whom the recipient knows.
func groupOf(tx *entity.Tx, req *pb.DeliverEnvelopesRequest) string {
	switch {
	case req.KeysOnly:
		return "conversation " + strconv.FormatUint(req.ConversationId, 10)
	case user.HasContact(tx, tx.Caller()) || user.HasAnswered(&tx.View, tx.Caller()):
		return ""
	}
	return "strangers"
}

// shareTag differs between mailboxes, so that it does not link the recipients of one sender.
func shareTag(v entity.Viewer, address, name string) uint32 {
	return binary.BigEndian.Uint32(v.KeyedHash("mailbox share", v.Self().String(), address, name))
}

func heldBy(box *pb.MailboxState, tag uint32) int64 {
	for _, share := range box.Shares {
		if share.Tag == tag {
			return int64(share.Bytes)
		}
	}
	return 0
}

// addToShare keeps the shares sorted by size, so that their order does not reveal the order of the envelopes.
func addToShare(box *pb.MailboxState, tag uint32, weight int64) {
	grown := &pb.MailboxState_Share{Tag: tag, Bytes: uint64(heldBy(box, tag) + weight)}
	others := slices.DeleteFunc(box.Shares, func(s *pb.MailboxState_Share) bool { return s.Tag == tag })
	box.Shares = append(others[:min(len(others), maxShares-1)], grown)
	slices.SortFunc(box.Shares, func(a, b *pb.MailboxState_Share) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Tag, b.Tag))
	})
}
