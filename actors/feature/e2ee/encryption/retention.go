package encryption

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

var states = entity.OneRow[pb.CiphertextState]()

const (
	day = 24 * time.Hour

	// ciphertextTTL is how long a message waits for an offline device.
	ciphertextTTL = 30 * day
	// batchSize limits the messages that one Step erases, and separately those that it deletes.
	batchSize = 100
	// maxPointReads is the number of events above which one scan is cheaper than a read per event.
	maxPointReads = 4
)

var metadataTTL = policy.NewDuration("encrypted_metadata_ttl", 90*day, policy.Setting[time.Duration]{Min: ciphertextTTL, Max: 1095 * day,
	Promised: map[string][2]time.Duration{"baba": {ciphertextTTL, 90 * day}},
	About: "is how long the server keeps the author, time and commitment of an end-to-end encrypted message. The message can be " +
		"reported or deleted for everyone only during this time."})

// ensureTimer makes sure that the timer fires by the time a new message's ciphertext expires.
func ensureTimer(tx *entity.Tx) {
	due := roundUp(tx.Now().Add(ciphertextTTL))
	if state, _ := states.Get(tx); state.GetDue() == 0 || state.Due > due.UnixMilli() {
		setTimer(tx, due)
	}
}

// roundUp rounds t up to the hour, so that one run of the timer handles many messages.
func roundUp(t time.Time) time.Time { return t.Add(time.Hour).Truncate(time.Hour) }

func continueSoon(tx *entity.Tx) { setTimer(tx, tx.Soon()) }

func setTimer(tx *entity.Tx, due time.Time) {
	state := states.Edit(tx)
	state.Due = due.UnixMilli()
	states.Put(tx, state)
	tx.TellAtAnonymous(nil, due, &pb.EraseCiphertextRequest{})
}

// erase is the timer. It sets itself again for as long as the conversation has messages.
func erase(tx *entity.Tx, _ *pb.EraseCiphertextRequest) (*pb.EraseCiphertextResponse, error) {
	if !states.Has(tx) {
		return &pb.EraseCiphertextResponse{}, nil
	}
	if more := eraseCiphertext(tx); more {
		return &pb.EraseCiphertextResponse{}, nil
	}
	state := states.Edit(tx)
	expired := messagesAfter(tx, state.ExpiredThrough, func(e *entity.Event) bool { return isOlder(tx, e, metadataTTL.Of(tx)) })
	if len(expired) > 0 {
		state.ExpiredThrough = expired[len(expired)-1].Seq
		conversation.ExpireMetadata(tx, expired[0].Seq, state.ExpiredThrough)
	}
	state.Due = 0
	states.Put(tx, state)
	due, ok := nextExpiry(tx, state.ExpiredThrough, metadataTTL.Of(tx))
	if ciphertext, waiting := nextExpiry(tx, state.ErasedThrough, ciphertextTTL); waiting && ciphertext.Before(due) {
		due = ciphertext
	}
	if ok {
		setTimer(tx, due)
	}
	return &pb.EraseCiphertextResponse{}, nil
}

// nextExpiry returns when the timer must fire for the first message after a seq, if there is one.
func nextExpiry(tx *entity.Tx, after uint64, ttl time.Duration) (due time.Time, ok bool) {
	tx.MessagesAfter(after, func(e *entity.Event) bool {
		due = roundUp(tx.EventTime(e).Add(ttl))
		ok = true
		if isOlder(tx, e, ttl) {
			due = tx.Soon()
		}
		return false
	})
	return due, ok
}

// eraseCiphertext erases a batch of ciphertext that is delivered or expired. If more may remain, it sets the
// timer to continue, and returns true. It emits no event, because devices keep their decrypted copies.
func eraseCiphertext(tx *entity.Tx) (more bool) {
	old, _ := states.Get(tx)
	from := old.GetErasedThrough()
	delivered := deliveredThrough(tx, from)
	batch := messagesAfter(tx, from, func(e *entity.Event) bool { return e.Seq <= delivered || isOlder(tx, e, ciphertextTTL) })
	return eraseBatch(tx, batch)
}

// eraseDelivered is a faster eraseCiphertext for Ack, which usually completes the delivery of at most a few
// messages. It reads those by seq instead of scanning the log (kith load direct --encrypted).
func eraseDelivered(tx *entity.Tx) {
	state, _ := states.Get(tx)
	from := state.GetErasedThrough()
	through := deliveredThrough(tx, from)
	if through > from+maxPointReads {
		eraseCiphertext(tx)
		return
	}
	var batch []*entity.Event
	for seq := from + 1; seq <= through; seq++ {
		if e := tx.Event(seq); e != nil && e.Type.Class == pb.Class_HISTORY {
			batch = append(batch, e)
		}
	}
	eraseBatch(tx, batch)
}

// eraseBatch erases the ciphertext of the next messages. If the batch is full, it sets the timer to continue.
func eraseBatch(tx *entity.Tx, batch []*entity.Event) (more bool) {
	if len(batch) == 0 {
		return false
	}
	for _, e := range batch {
		if sent := e.Body.(*pb.MessageSent); sent.Content.GetEncrypted() != nil {
			sent = sent.CloneVT()
			sent.Content.GetEncrypted().Ciphertext = ""
			tx.Rewrite(e.Seq, sent)
		}
	}
	state := states.Edit(tx)
	state.ErasedThrough = batch[len(batch)-1].Seq
	states.Put(tx, state)
	more = len(batch) == batchSize
	if more {
		continueSoon(tx)
	}
	return more
}

// messagesAfter returns up to batchSize messages that follow a seq, for as long as they match.
func messagesAfter(tx *entity.Tx, after uint64, match func(*entity.Event) bool) (batch []*entity.Event) {
	tx.MessagesAfter(after, func(e *entity.Event) bool {
		if !match(e) {
			return false
		}
		batch = append(batch, e)
		return len(batch) < batchSize
	})
	return batch
}

func isOlder(tx *entity.Tx, e *entity.Event, age time.Duration) bool {
	return tx.Now().Sub(tx.EventTime(e)) >= age
}
