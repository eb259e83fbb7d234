package keys

import (
	"bytes"
	"crypto/hmac"
	"fmt"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Delivering an envelope must not record its sender. It therefore uses no request ID, event, tell or timer, each of
// which would store the caller or an exact time. Only a crowded mailbox counts its senders; see mailbox_shares.go.
//
// In return, an envelope can arrive twice, and a restart can lose its push notification. A pass is a keyed hash of
// the address and the sender, so admitting a reply needs no row either.

var (
	mailboxes = entity.TableBy[pb.MailboxStateKey]()
	envelopes = entity.TableBy[pb.EnvelopeKey]()
)

const (
	// envelopeTTL is how long an unacknowledged envelope is kept, counted from the start of its day.
	envelopeTTL = 30 * day
	// maxEnvelopes and maxMailboxBytes limit one mailbox.
	maxEnvelopes, maxMailboxBytes = 10_000, 32 << 20
	// envelopePage limits the envelopes that one call returns or deletes.
	envelopePage = 100
)

func deliver(tx *entity.Tx, req *pb.DeliverEnvelopesRequest) (*pb.DeliverEnvelopesResponse, error) {
	if !req.KeysOnly && tx.Caller().Ref() != tx.Self() { // Any such envelope could start a secret chat.
		if err := entity.RequirePermission(tx, pb.Op_CREATE_CHATS); err != nil {
			return nil, err
		}
	}
	resp := &pb.DeliverEnvelopesResponse{}
	for _, e := range req.Envelopes {
		row := addressOf(tx, e.Address)
		if row == nil || user.RequireKnown(tx, req.UserId) != nil {
			resp.Missing = append(resp.Missing, e.Address)
			continue
		}
		stored := admit(tx, req, e)
		if !req.KeysOnly && (stored == nil || stored.Limited || stored.Blocked) && needsRequest(tx, e) {
			resp.NeedsRequest = true
		}
		switch {
		case stored == nil:
		case !appendEnvelope(tx, req, e.Address, stored):
			resp.Full = append(resp.Full, e.Address)
		case e.Notify && !stored.KeysOnly && !stored.Limited && !isMuted(tx, row, e.Tag):
			resp.NotifyDeviceIds = append(resp.NotifyDeviceIds, row.DeviceId)
		}
	}
	return resp, nil
}

// admit returns the row for an envelope from the caller, or nil if the user does not accept it.
//
// A blocked user's keys are needed because their group messages stay visible, but a crowded mailbox drops them. Their
// secret messages tell the device what to discard, because the sender resends them after the block. So these are never
// dropped, and take a share like anyone's.
func admit(tx *entity.Tx, req *pb.DeliverEnvelopesRequest, e *pb.OutgoingEnvelope) *pb.Envelope {
	box, _ := mailboxes.Get(tx, pb.MailboxStateKey{Address: e.Address})
	row := &pb.Envelope{Body: e.Body, Day: today(tx), KeysOnly: req.KeysOnly}
	if req.KeysOnly && (!req.Member || isCrowded(box) && user.HasBlocked(tx, tx.Caller())) {
		return nil
	}
	if req.KeysOnly {
		return row
	}
	sender := user.Requester{Caller: tx.Caller(), Acquainted: user.HasDirect(&tx.View, tx.Caller())}
	decision := user.May(tx, sender, pb.PrivacyAction_SEND_MESSAGE)
	limited := isLimitedStranger(tx, sender)
	switch {
	case decision.Allowed && !limited:
	case !hasPass(tx, e), decision.Reason == pb.Reason_MINOR:
		return nil
	case decision.Reason == pb.Reason_BLOCKED:
		row.Blocked = true
		row.KeysOnly = true
	default:
		row.PassOnly = true
		row.Limited = limited
	}
	return row
}

func hasPass(tx *entity.Tx, e *pb.OutgoingEnvelope) bool {
	return hmac.Equal(e.Pass, passFor(tx, e.Address, tx.Caller().User))
}

func isMuted(tx *entity.Tx, row *pb.DeviceKeys, tag []byte) bool {
	return slices.ContainsFunc(row.Muted, func(chat *pb.MutedChat) bool {
		return bytes.Equal(chat.Tag, tag) && chat.Until > tx.Now().UnixMilli()
	})
}

// needsRequest reports whether the caller would be refused even without a block or an exception, which must
// stay undetectable.
func needsRequest(tx *entity.Tx, e *pb.OutgoingEnvelope) bool {
	sender := user.Requester{Caller: tx.Caller(), Acquainted: user.HasAnswered(&tx.View, tx.Caller())}
	return isLimitedStranger(tx, sender) || !hasPass(tx, e) && !user.MayIgnoringOverrides(tx, sender, pb.PrivacyAction_SEND_MESSAGE)
}

func isLimitedStranger(tx *entity.Tx, sender user.Requester) bool {
	return sender.Limited && sender.Ref() != tx.Self() && !sender.Acquainted && !user.HasContact(tx, sender.Caller)
}

// appendEnvelope stores an envelope and wakes its device. It returns false if the mailbox has no room for the
// caller.
func appendEnvelope(tx *entity.Tx, req *pb.DeliverEnvelopesRequest, address string, e *pb.Envelope) bool {
	key := pb.MailboxStateKey{Address: address}
	box := mailboxes.Edit(tx, key)
	if isCrowded(box) && !takeShare(tx, req, address, box, weightOf(e)) {
		return false
	}
	box.Last++
	box.Bytes += uint64(len(e.Body))
	if box.Last-box.Acked > maxEnvelopes || box.Bytes > maxMailboxBytes {
		return false
	}
	mailboxes.Put(tx, key, box)
	envelopes.Put(tx, pb.EnvelopeKey{Address: address, Number: box.Last}, e)
	wake(tx, address)
	return true
}

func wake(tx *entity.Tx, address string) {
	tx.SignalAnonymous([]uint64{tx.Self().ID}, &pb.MailboxChanged{Address: address})
}

func read(v *entity.View, req *pb.ReadMailboxRequest) (*pb.ReadMailboxResponse, error) {
	row, err := requireOwnAddress(v, req.Address)
	if err != nil {
		return nil, err
	}
	resp := &pb.ReadMailboxResponse{OneTimeKeys: countOneTimeKeys(v, req.Address), HasFallbackKey: hasFallbackKey(row)}
	size := 0
	box, _ := mailboxes.Get(v, pb.MailboxStateKey{Address: req.Address})
	for key, e := range envelopes.ScanAfter(v, pb.EnvelopeByAddress(req.Address), pb.EnvelopeKey{Address: req.Address, Number: box.GetAcked()}) {
		item := &pb.ReadMailboxResponse_Item{
			Number: key.Number, Body: e.Body, KeysOnly: e.KeysOnly, PassOnly: e.PassOnly, Blocked: e.Blocked, Limited: e.Limited,
		}
		size += entity.EncodedSize(item)
		resp.More = len(resp.Envelopes) == envelopePage || size > entity.MaxPageBytes && len(resp.Envelopes) > 0
		if resp.More {
			break
		}
		resp.Envelopes = append(resp.Envelopes, item)
	}
	return resp, nil
}

func ack(tx *entity.Tx, req *pb.AckMailboxRequest) (*pb.AckMailboxResponse, error) {
	if _, err := requireOwnAddress(tx, req.Address); err != nil {
		return nil, err
	}
	deleteOldest(tx, req.Address, func(number uint64, _ *pb.Envelope) bool { return number <= req.Through })
	return &pb.AckMailboxResponse{}, nil
}

// deleteOldest deletes up to a page of envelopes from the start of a mailbox, for as long as they match.
func deleteOldest(tx *entity.Tx, address string, match func(number uint64, e *pb.Envelope) bool) {
	key := pb.MailboxStateKey{Address: address}
	box := mailboxes.Edit(tx, key)
	start := box.Acked
	for box.Acked < min(box.Last, start+envelopePage) {
		next := pb.EnvelopeKey{Address: address, Number: box.Acked + 1}
		e, _ := envelopes.Get(tx, next)
		if !match(next.Number, e) {
			break
		}
		envelopes.Delete(tx, next)
		box.Acked = next.Number
		box.Bytes = box.Bytes - uint64(len(e.Body))
	}
	if !isCrowded(box) {
		box.Shares = nil
	}
	if box.Acked > start {
		mailboxes.Put(tx, key, box)
	}
}

func pass(v *entity.View, req *pb.MailboxPassRequest) (*pb.MailboxPassResponse, error) {
	if _, err := requireOwnAddress(v, req.Address); err != nil {
		return nil, err
	}
	if _, err := user.RequireOther(v, req.UserId); err != nil {
		return nil, err
	}
	return &pb.MailboxPassResponse{Pass: passFor(v, req.Address, req.UserId)}, nil
}

func passFor(v entity.Viewer, address, sender string) []byte {
	return v.KeyedHash("mailbox pass", v.Self().String(), address, sender)
}

// checkMailboxes verifies that each mailbox's counters match its envelopes.
func checkMailboxes(v *entity.View, report func(sentence string)) {
	for key, box := range mailboxes.Scan(v, nil) {
		var count, size uint64
		for _, e := range envelopes.Scan(v, pb.EnvelopeByAddress(key.Address)) {
			count = count + 1
			size = size + uint64(len(e.Body))
		}
		if count != box.Last-box.Acked || size != box.Bytes || addressOf(v, key.Address) == nil {
			report(fmt.Sprintf("a mailbox has %d envelopes of %d bytes, which does not match its state or has no address", count, size))
		}
	}
}
