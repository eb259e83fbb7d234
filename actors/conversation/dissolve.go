package conversation

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A dissolved conversation is either deleted or abandoned. Only an explicit request deletes one. A page is
// abandoned when its owner is erased, and a tribe's groups when the tribe is emptied. Former members keep what they could read.

// Dissolve emits said as the conversation's final event. Afterward no one can send, receive or join. Call
// ClosePage to update the member rows in batches.
func Dissolve(tx *entity.Tx, said *pb.GroupDissolved) {
	ClearAdminLog(tx)
	DeleteDetails(tx)
	DropPhoto(tx)
	seq := tx.EmitLast(said, entity.Everybody)
	info := Info.Edit(tx)
	info.DissolvedAt = seq
	info.Abandoned = said.Abandoned
	Info.Put(tx, info)
	ReviewReaders(tx)
}

// Delete makes a dissolved conversation's history unreadable at once, and erases it in the background.
func Delete(tx *entity.Tx) {
	info := Info.Edit(tx)
	info.Deleted = true
	Info.Put(tx, info)
	ClearNames(tx)
	tx.Continue(&pb.PurgePageRequest{Ranges: []*pb.Interval{{From: 1, Through: tx.Head().Seq}}})
}

// IsDeleted reports whether the conversation was deleted for everyone.
func IsDeleted(v entity.Viewer) bool { return Of(v).GetDeleted() }

// lastEventOnly returns a former member of a deleted conversation, who can read only the event that ended their
// membership. Their devices still need that event.
func lastEventOnly(m *pb.Member) *pb.Member {
	if len(m.Readable) == 0 {
		return m
	}
	last := m.Readable[len(m.Readable)-1].Through
	m = m.CloneVT()
	m.Readable = []*pb.Interval{{From: last, Through: last}}
	return m
}

// ClearNames clears the conversation's name, announcement, custom roles, activity and admin log.
func ClearNames(tx *entity.Tx) {
	info := Info.Edit(tx)
	info.Name = ""
	info.Announcement = ""
	info.Roles = nil
	Info.Put(tx, info)
	ClearAdminLog(tx)
	if Activity.Any(tx, nil) {
		Activity.DeleteAll(tx, nil)
	}
}

// ReviewReaders schedules the erasure of the messages that nobody can read any more, if the conversation is a group or
// channel that nobody can join. Call it whenever a user gives up messages. A burst of calls shares one scan.
func ReviewReaders(tx *entity.Tx) {
	info := Of(tx)
	isChat := info.GetType() == pb.Conversation_GROUP || info.GetType() == pb.Conversation_CHANNEL
	if isChat && (info.Abandoned || IsDeserted(info) && info.DissolvedAt == 0) {
		tx.TellAtAnonymous(nil, tx.Soon(), &pb.EraseUnreadableRequest{})
	}
}

// scrubBatch is the number of events that one Step decodes to find names in them.
const scrubBatch = 250

// ScrubDetails removes the conversation's former names, announcements and details from a range of its log, if its
// current name has been cleared. It returns the last seq processed.
func ScrubDetails(tx *entity.Tx, from, through uint64) uint64 {
	if info := Of(tx); info.GetName() != "" || info.GetType() == pb.Conversation_DIRECT {
		return through
	}
	through = min(through, from+scrubBatch-1)
	var seqs []uint64
	var bodies []proto.Message
	tx.Events(from, through, false, func(e *entity.Event) bool {
		if body := withoutDetails(e); body != nil {
			seqs = append(seqs, e.Seq)
			bodies = append(bodies, body)
		}
		if len(seqs) == RevokeBatch {
			through = e.Seq
		}
		return len(seqs) < RevokeBatch
	})
	for i, seq := range seqs {
		tx.Rewrite(seq, bodies[i])
	}
	return through
}

// withoutDetails returns e's body without the conversation's name and details, or nil if the event has none.
func withoutDetails(e *entity.Event) proto.Message {
	switch body := e.Body.(type) {
	case *pb.GroupCreated, *pb.ChannelCreated, *pb.TribeFounded:
		return body.ProtoReflect().New().Interface()
	case *pb.GroupChanged:
		body = proto.CloneOf(body)
		body.Name = ""
		body.Username = ""
		body.Announcement = ""
		body.Details = nil
		return body
	}
	return nil
}
