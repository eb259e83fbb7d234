package export

import (
	"slices"

	"google.golang.org/protobuf/proto"
)

// isNarrowed reports whether the archive omits some conversations or dates.
func (a Archive) isNarrowed() bool { return proto.Size(a.Scope) > 0 }

func (a Archive) includesConversation(id uint64) bool {
	ids := a.Scope.GetConversationIds()
	return len(ids) == 0 || slices.Contains(ids, id)
}

// includesTime reports whether the archive includes messages sent at a time in Unix milliseconds.
func (a Archive) includesTime(at int64) bool {
	return at >= a.Scope.GetFrom() && (a.Scope.GetUntil() == 0 || at < a.Scope.GetUntil())
}
