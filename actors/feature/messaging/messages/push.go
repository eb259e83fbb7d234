package messages

import (
	"cmp"
	"encoding/json"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxPushTitleChars and maxPushBodyChars exceed what is pushed, so that a long product name does not fail a send.
	maxPushTitleChars, maxPushBodyChars = 100, 500
	// maxPushDataBytes leaves three quarters of the providers' 4 KB for the text, which APNs takes twice.
	maxPushDataBytes = 1024
)

// acceptPush validates a message's push content, which may be nil. Users cannot set it, because its title could
// imitate any sender.
func acceptPush(tx *entity.Tx, p *pb.PushContent) (*pb.PushContent, error) {
	switch {
	case p == nil:
		return nil, nil
	case tx.Caller().Key() == "":
		return nil, errPushContentRequiresKey
	}
	return p, cmp.Or(
		conversation.RequireUnencrypted(tx),
		conversation.ValidateTextField("push.title", p.Title, maxPushTitleChars),
		conversation.ValidateTextField("push.body", p.Body, maxPushBodyChars),
		validatePushData(p.Data),
	)
}

func validatePushData(data []*pb.PushData) error {
	// Of the encoders on the way to a device, this one escapes the most.
	if encoded, err := json.Marshal(data); err != nil || len(encoded) > maxPushDataBytes {
		return entity.ErrFieldTooLarge.With("push.data", maxPushDataBytes)
	}
	for i, entry := range data {
		if entry.GetKey() == "" || slices.ContainsFunc(data[:i], func(other *pb.PushData) bool { return other.Key == entry.Key }) {
			return entity.ErrFieldInvalid.With("push.data", "must have unique, non-empty keys")
		}
	}
	return nil
}
