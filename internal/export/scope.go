package export

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// isNarrowed reports whether the archive omits some conversations or dates.
func (a Archive) isNarrowed() bool { return proto.Size(a.Scope) > 0 }

// includes reports whether the archive includes an entity. A chat in the scope includes its threads.
func (a Archive) includes(ref entity.Ref) (bool, error) {
	ids := a.Scope.GetConversationIds()
	if ref.Kind != pb.Kind_CONVERSATION || len(ids) == 0 || slices.Contains(ids, ref.ID) {
		return true, nil
	}
	var chat *pb.ChatOfResponse
	var refused error
	err := a.Source(func(v *entity.View) {
		chat, refused = entity.Ask[*pb.ChatOfResponse](v, &pb.ChatOfRequest{ConversationId: ref.ID})
	})
	if err = cmp.Or(err, refused); err != nil {
		return false, err
	}
	return slices.Contains(ids, chat.ChatId), nil
}

// includesTime reports whether the archive includes messages sent at a time in Unix milliseconds.
func (a Archive) includesTime(at int64) bool {
	return at >= a.Scope.GetFrom() && (a.Scope.GetUntil() == 0 || at < a.Scope.GetUntil())
}
