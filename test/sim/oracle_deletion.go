package sim

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// isDeleted reports whether the conversation was deleted for everyone.
func (t *conversationModel) isDeleted() bool { return t.dissolved != 0 && !t.abandoned }

// isPurgeable reports whether nobody can read a message, now or after joining.
func (t *conversationModel) isPurgeable(seq uint64) bool {
	if t.isDeleted() {
		return true
	}
	return t.group && !t.posts.tribe && t.empty() && !slices.ContainsFunc(userIDs, func(user string) bool { return t.mayRead(user, seq) })
}

// The oracle reads these tables, because a parent learns of a thread's comments only when a tell arrives.
var (
	commentedPosts = entity.TableBy[pb.CommentedPostKey]()
	albumSettings  = entity.TableBy[pb.AlbumSettingsKey]()
	albumEntries   = entity.TableBy[pb.AlbumEntryKey]()
)

// isPlaceholder reports whether a revoked message still has comments or album items.
func (t *conversationModel) isPlaceholder(seq uint64) (yes bool) {
	if t.messages[seq] == nil || t.exists(seq) {
		return false
	}
	w := t.oracle.w
	w.reg.Browse(w.check.durable, t.ref, w.core.Policy(t.ref.Tenant), func(v *entity.View) {
		yes = commentedPosts.Has(v, pb.CommentedPostKey{Seq: seq}) ||
			albumSettings.Has(v, pb.AlbumSettingsKey{Seq: seq}) && albumEntries.Any(v, pb.AlbumEntryBySeq(seq))
	})
	return yes
}

// mayOpenPost is like mayReadPost, but also accepts a placeholder.
func (t *conversationModel) mayOpenPost(user string, seq uint64) bool {
	return t.mayReadPost(user, seq) || t.hasPosts() && t.isPlaceholder(seq) && t.isInAudience(user, seq)
}
