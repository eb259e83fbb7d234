package host

import (
	"testing"

	"kith/actors/entity"
)

// Two look where a log stands. When somebody leaves, what the first one has read may be
// older than that, and it is too late to notice what was published in between.
func TestHeadCache_DiscardsReadFromBeforeInvalidation(t *testing.T) {
	var h headCache
	ref := entity.Conversation(1, 5)
	_, room := h.get(ref)
	old := entity.LogState{Seq: 3, Revision: 3, PushToMembers: true}
	h.update(&entity.Event{Ref: ref, Seq: 4, Revision: 4, LastFor: 7, Audience: &entity.Audience{Users: []uint64{7}}})
	h.get(ref)
	h.put(ref, room, old)
	if at, room := h.get(ref); room == nil && at.Seq < 4 {
		t.Errorf("the log stands at %d, and 4 has been published", at.Seq)
	}
}
