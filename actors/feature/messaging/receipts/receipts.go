// Package receipts implements read receipts and unread counts. Each member has one read marker,
// which only moves forward. Sending a message writes no per-recipient rows.
//
// receipts.go advances markers, and mentions.go records mentions. readers.go and sharing.go show
// receipts if both users allow it. state.go and missed.go serve the dialog list and device sync.
// recount.go verifies the counts against the log.
package receipts

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Receipts service and unread counts.
var Feature = entity.Feature{Name: "receipts", Parts: []entity.Part{
	entity.Verify(pb.Kind_CONVERSATION, recount),

	entity.Command(markRead),
	entity.Command(markDelivered),
	entity.After(advanceAuthorMarker),
	entity.After(onMessageRevoked),

	conversation.Content(mentionType, conversation.ContentRules{Mark: validateMention}),
	entity.After(recordMentions),
	entity.After(onMessageEdited),
	entity.After(onMessagesExpired),

	entity.Query(readers),
	entity.Query(readThrough),
	entity.Command(setSharing),
	entity.Command(sharePage),
	entity.Command(share),
	entity.Query(sharing),
	entity.After(onDialogJoined),

	entity.Query(summary),
	entity.Query(state),
}}

// These settings bound the rows that one Readers call reads.
var (
	maxReadersGroup = policy.NewInt("max_readers_group", 100, policy.Setting[int]{Unit: "members", Min: 0, Max: 500,
		Profiles: map[string]int{"easemob": 200},
		About: "is the size of the largest group in which authors can see who has read their messages. The default matches " +
			"Telegram."})
	readersWindow = policy.NewDuration("readers_window", 7*24*time.Hour, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 3 * 24 * time.Hour},
		About:    "is how long after sending a message its author can see who has read it. The default matches Telegram."})
)

func markRead(tx *entity.Tx, req *pb.MarkReadRequest) (*pb.MarkReadResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	at := conversation.ReadPosition(&tx.View, me)
	to := conversation.MessageAt(&tx.View, req.Seq)
	if to.Ordinal > at.Ordinal {
		at = to
		conversation.AdvanceMarker(tx, me, at)
		tx.SignalTo(markerAudience(tx, me), &pb.ReadMoved{UserId: me.UserId, Seq: at.Seq})
	}
	unread, mentions := conversation.CallerUnread(&tx.View, me, at)
	return &pb.MarkReadResponse{Seq: at.Seq, Unread: unread, Mentions: mentions}, nil
}

// markDelivered also counts everything that the member has read as delivered.
func markDelivered(tx *entity.Tx, req *pb.MarkDeliveredRequest) (*pb.MarkDeliveredResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	at := delivered(&tx.View, me, conversation.ReadPosition(&tx.View, me))
	to := conversation.MessageAt(&tx.View, req.Seq).Seq
	if to > at {
		at = to
		row := conversation.Markers.Edit(tx, markerKey(me.Number))
		row.Delivered = at
		conversation.Markers.Put(tx, markerKey(me.Number), row)
		tx.SignalTo(markerAudience(tx, me), &pb.DeliveredMoved{UserId: me.UserId, Seq: at})
	}
	return &pb.MarkDeliveredResponse{Seq: at}, nil
}

func markerKey(number uint32) pb.ReadMarkerKey { return pb.ReadMarkerKey{Member: number} }

func marker(v entity.Viewer, number uint32) *pb.ReadMarker {
	row, _ := conversation.Markers.Get(v, markerKey(number))
	return row
}

// delivered returns the seq up to which messages were delivered to m, which is at least the read position.
func delivered(v *entity.View, m *pb.Member, read conversation.Position) uint64 {
	return max(marker(v, m.Number).GetDelivered(), read.Seq)
}

// markerAudience returns the users to notify when me's marker moves: the member, plus the peer in a direct
// conversation if receipts are shared. In groups, authors call Readers instead.
func markerAudience(tx *entity.Tx, me *pb.Member) []uint64 {
	users := []uint64{tx.Caller().Number}
	if other := conversation.Peer(tx, me); other != nil && other.Role != pb.Role_ROLE_UNSPECIFIED && isMarkerVisible(tx, me, other) {
		users = append(users, entity.UserNumber(tx.Self().Tenant, other.UserId))
	}
	return users
}

// isMarkerVisible reports whether other can see m's marker in a direct conversation. Both must share read
// receipts, and m must have no pending message request.
func isMarkerVisible(v entity.Viewer, m, other *pb.Member) bool {
	return !conversation.HasPendingRequest(v, m) && !isPrivate(marker(v, m.Number)) && !isPrivate(marker(v, other.Number))
}

// isPrivate reports whether a member hides their read receipts here, and therefore cannot see anyone
// else's.
func isPrivate(row *pb.ReadMarker) bool { return row.GetOff() || row.GetDiscreet() }

// A sendRequest is a request that sends a message, and says what its author had seen.
type sendRequest interface{ GetLastSeenSeq() uint64 }

// advanceAuthorMarker runs for every new message, however it was sent. It marks as read what the request says that
// the author had seen. A message from a timer, or a call's record, has no such request, and marks nothing.
func advanceAuthorMarker(tx *entity.Tx, _ *pb.MessageSent) error {
	me, current := conversation.Member(tx, tx.Caller().User)
	if me.GetNumber() == 0 || conversation.IsThread(tx) && !conversation.IsChatThread(tx) { // Comments have no unread count.
		return nil
	}
	lastSeen := uint64(0)
	if req, ok := tx.Request().(sendRequest); ok {
		lastSeen = req.GetLastSeenSeq()
	}
	if read := conversation.RecordOwnMessage(tx, me, lastSeen); read.Seq != 0 && current {
		tx.SignalTo(markerAudience(tx, me), &pb.ReadMoved{UserId: me.UserId, Seq: read.Seq})
	}
	return nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	conversation.MarkRevoked(tx, gone.Seq)
	return setMentions(tx, gone.Seq, nil, false)
}
