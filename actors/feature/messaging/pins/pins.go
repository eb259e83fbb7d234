// Package pins implements pinned messages. A pin stores only a reference, so clients receive the
// message's current content, if they may see it.
package pins

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Pins service.
var Feature = entity.Feature{Name: "pins", Parts: []entity.Part{
	entity.Command(pin),
	entity.Command(unpin),
	entity.Query(list),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
}}

var maxPins = policy.NewInt("max_pins", 100, policy.Setting[int]{Unit: "messages", Min: 1, Max: 200,
	About: "limits the number of pinned messages in a conversation. The limit is low because Pins.List scans all pins on every " +
		"call."})

func pin(tx *entity.Tx, req *pb.PinRequest) (*pb.PinResponse, error) {
	me, err := requirePinner(tx)
	if err != nil {
		return nil, err
	}
	_, sent, err := conversation.Message(tx, req.Seq)
	key := pb.PinnedMessageKey{Seq: req.Seq}
	switch {
	case err != nil:
		return nil, err
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case conversation.Pins.Has(tx, key):
		return &pb.PinResponse{}, nil
	}
	pinned := conversation.Pins.Count(tx, nil)
	if most := maxPins.Of(tx); pinned >= most {
		return nil, errTooManyPins.With(most)
	}
	seq := tx.Emit(&pb.Pinned{Seq: req.Seq})
	conversation.Pins.Put(tx, key, &pb.PinnedMessage{By: me.Number, At: tx.Now().UnixMilli(), Seq: seq})
	return &pb.PinResponse{Seq: seq}, nil
}

func unpin(tx *entity.Tx, req *pb.UnpinRequest) (*pb.UnpinResponse, error) {
	if _, err := requirePinner(tx); err != nil {
		return nil, err
	}
	any := false
	for key := range conversation.Pins.Scan(tx, nil) {
		if req.Seq == 0 || req.Seq == key.Seq {
			conversation.Pins.Delete(tx, key)
			any = true
		}
	}
	if !any {
		return &pb.UnpinResponse{}, nil
	}
	return &pb.UnpinResponse{Seq: tx.Emit(&pb.Unpinned{Seq: req.Seq})}, nil
}

// requirePinner returns the caller's membership, or an error if the caller lacks the PIN right.
func requirePinner(tx *entity.Tx) (*pb.Member, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	return me, conversation.RequireRight(tx, me, pb.Right_PIN)
}

// list scans all pin rows, since there are few, but loads only one page of messages.
func list(v *entity.View, req *pb.ListPinsRequest) (*pb.ListPinsResponse, error) {
	me, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	var seqs []uint64
	rows := map[uint64]*pb.PinnedMessage{}
	for key, p := range conversation.Pins.Scan(v, nil) {
		if req.Before == 0 || key.Seq < req.Before {
			seqs = append(seqs, key.Seq)
			rows[key.Seq] = p
		}
	}
	bytes := 0
	visitor := conversation.IsVisitor(v)
	v.PrefetchVisible(scope, v.EventsAt(seqs...), len(seqs))
	resp := &pb.ListPinsResponse{}
	for _, seq := range slices.Backward(seqs) {
		if !scope.Allows(seq) || !scope.Covers(rows[seq].Seq) {
			continue
		}
		message := v.Event(seq)
		if message == nil {
			continue
		}
		item := &pb.PinItem{Message: v.Visible(message, scope).Wire(), At: rows[seq].At}
		if !visitor && conversation.SeesMembers(v, me) && !conversation.HasPerReaderVisibility(v) { // The Pinned event hides its author in the same cases.
			item.By = conversation.Name(v, rows[seq].By)
		}
		bytes += entity.EncodedSize(item)
		if bytes > entity.MaxPageBytes && len(resp.Pins) > 0 {
			resp.More = true
			break
		}
		resp.Pins = append(resp.Pins, item)
	}
	return resp, nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if key := (pb.PinnedMessageKey{Seq: gone.Seq}); conversation.Pins.Has(tx, key) {
		conversation.Pins.Delete(tx, key)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	conversation.Pins.DeleteRange(tx, pb.PinnedMessageKey{Seq: conversation.FirstDeleted(tx, gone)}, pb.PinnedMessageKey{Seq: gone.Through + 1})
	return nil
}
