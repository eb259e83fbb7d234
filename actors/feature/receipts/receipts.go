// Package receipts implements read receipts and unread counts. Each member has one read marker,
// which only moves forward. Sending a message writes no per-recipient rows.
//
// receipts.go advances markers, and mentions.go records mentions. readers.go and sharing.go show
// receipts if both users allow it. state.go and missed.go serve the dialog list and device sync.
// recount.go verifies the counts against the log.
package receipts

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Feature is receipts and unread counts.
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
	entity.Command(setSharing),
	entity.Command(sharePage),
	entity.Command(share),
	entity.Query(sharing),
	entity.After(onDialogJoined),

	entity.Query(summary),
	entity.Query(state),
}}

// The upper limits of these settings limit the rows that one reply reads.
var (
	maxReadersGroup = policy.NewInt("max_readers_group", 100, policy.Setting[int]{Unit: "members", Min: 0, Max: 500,
		Profiles: map[string]int{"easemob": 200},
		About:    "is the largest number of members in a group in which the author of a message can see who has read it. 100, as in Telegram; 200 for easemob."})
	readersWindow = policy.NewDuration("readers_window", 7*24*time.Hour, policy.Setting[time.Duration]{Min: 0, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 3 * 24 * time.Hour},
		About:    "is the time after sending in which the author can see who has read a message. 7 d, as in Telegram; 3 d for easemob."})
)

func markRead(tx *entity.Tx, req *pb.MarkReadRequest) (*pb.MarkReadResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	at, to := conversation.ReadPosition(&tx.View, me), conversation.MessageAt(&tx.View, req.Seq)
	if to.Ordinal > at.Ordinal { // Otherwise nothing changes, so there is no signal.
		at = to
		conversation.AdvanceMarker(tx, me, at)
		tx.SignalTo(markerAudience(tx, me), &pb.ReadMoved{UserId: me.UserId, Seq: at.Seq})
	}
	unread, mentions := conversation.Unread(&tx.View, me, at)
	return &pb.MarkReadResponse{Seq: at.Seq, Unread: unread, Mentions: mentions}, nil
}

// markDelivered also counts everything that the member has read as delivered.
func markDelivered(tx *entity.Tx, req *pb.MarkDeliveredRequest) (*pb.MarkDeliveredResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	at, to := delivered(&tx.View, me, conversation.ReadPosition(&tx.View, me)), conversation.MessageAt(&tx.View, req.Seq).Seq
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

// delivered returns the seq up to which everything was delivered to a member who has read up
// to the given place.
func delivered(v *entity.View, m *pb.Member, read conversation.Position) uint64 {
	return max(marker(v, m.Number).GetDelivered(), read.Seq)
}

// markerAudience returns the users who are informed when a member's marker moves: the member and, in
// a direct conversation, the other person, if they may see it. In a group, authors use Readers
// instead.
func markerAudience(tx *entity.Tx, me *pb.Member) []uint64 {
	users := []uint64{tx.Caller().Number}
	if other := conversation.Peer(tx, me); other != nil && other.Role != pb.Role_ROLE_UNSPECIFIED && isMarkerVisible(tx, me, other) {
		users = append(users, entity.UserNumber(tx.Self().Tenant, other.UserId))
	}
	return users
}

// isMarkerVisible reports whether a member's marker is visible to the other person in a direct
// conversation: both have read receipts on, and the member is not to be noticed before they
// accept a request.
func isMarkerVisible(v entity.Viewer, m, other *pb.Member) bool {
	return !conversation.HasPendingRequest(v, m) && !isPrivate(marker(v, m.Number)) && !isPrivate(marker(v, other.Number))
}

// isPrivate reports whether a member keeps to themselves what they read here. They then do not see
// it of others either.
func isPrivate(row *pb.ReadMarker) bool { return row.GetOff() || row.GetDiscreet() }

// advanceAuthorMarker records that the author of a message has read everything before it. A message that the
// server itself sends has no author here.
func advanceAuthorMarker(tx *entity.Tx, _ *pb.MessageSent) error {
	if me, ok := conversation.Member(tx, tx.Caller().User); ok {
		conversation.RecordOwnMessage(tx, me)
	}
	return nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	conversation.MarkRevoked(tx, gone.Seq)
	setMentions(tx, gone.Seq, nil)
	return nil
}
