// Package live implements live location sharing. The message contains no coordinates: updates are
// signals, and one row holds the latest position until sharing ends.
//
// live.go starts and stops sharing, updates.go handles positions and proximity alerts, and
// sender.go runs on the sender's entity.
package live

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature registers the Live service.
var Feature = entity.Feature{Name: "live", Parts: []entity.Part{
	entity.Command(start),
	entity.Command(stop),
	entity.Command(endByTell),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.After(onMemberExit[*pb.MemberLeft]),
	entity.After(onMemberExit[*pb.MemberRemoved]),
	entity.After(endAllShares[*pb.GroupDissolved]),
	entity.After(endAllShares[*pb.BecameLarge]),
	entity.Before(beforeSetDirectBlocked),
	entity.Before(beforeForgetPerson),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(move),
	entity.Query(list),

	entity.Query(mayStart),
	entity.Command(note),
	entity.Query(viewers),
	entity.Query(own),
	entity.After(onConsentWithdrawn),
	entity.After(onDeviceSignedOut),
	entity.After(endOwnShares[*pb.UserRestricted]),
}}

var (
	enabled = policy.NewBool("live_locations", true, policy.Setting[bool]{
		About: "lets users share their live location with a conversation for a limited time."})
	maxDuration = policy.NewDuration("live_max_duration", 24*time.Hour, policy.Setting[time.Duration]{Min: 15 * time.Minute, Max: 24 * time.Hour,
		About: "limits how long a live location can be shared, so that sharing ends even if the user forgets about it."})

	purpose = policy.NewPurpose("live_location", 1, "to share your live location with a chat for as long as you choose", enabled)
)

const (
	minDuration = time.Minute
	// maxMembers is the largest group in which sharing can start. Every Move evaluates the sender's
	// privacy rules for each member.
	maxMembers = 200
	// maxShares limits the live locations in one conversation, because every Move checks the distance to
	// each of them.
	maxShares = 20
	// clockSlack is how far the server's clock can be set back without ending live locations of the
	// maximum duration.
	clockSlack = time.Hour
)

var shares = entity.TableBy[pb.LiveShareKey]()

// share is a LiveShare row with its key.
type share struct {
	pb.LiveShareKey
	row *pb.LiveShare
}

func start(tx *entity.Tx, req *pb.StartLiveRequest) (*pb.StartLiveResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	lasts := time.Duration(req.Seconds) * time.Second
	most := maxDuration.Of(tx)
	switch info := conversation.Of(tx); {
	case !enabled.Of(tx):
		return nil, errLiveLocationsDisabled
	case conversation.HidesMembers(tx):
		return nil, errLiveLocationNotAllowed
	case info.Large || info.Members > maxMembers:
		return nil, errLiveLocationGroupTooLarge
	case lasts < minDuration || lasts > most:
		return nil, errInvalidLiveLocationDuration.With(int(most.Minutes()))
	}
	may, err := entity.Ask[*pb.MayStartLiveResponse](tx, &pb.MayStartLiveRequest{ConversationId: tx.Self().ID})
	if err != nil {
		return nil, err
	}
	endOf(tx, me)
	if len(all(tx)) >= maxShares {
		return nil, errTooManyLiveLocationsInChat.With(maxShares)
	}
	seq := tx.Emit(&pb.MessageSent{Content: &pb.Content{Type: &pb.Content_Live{Live: &pb.LiveLocation{Seconds: req.Seconds}}}})
	s := share{pb.LiveShareKey{Seq: seq, Member: me.Number}, &pb.LiveShare{Until: tx.Now().Add(lasts).UnixMilli(), Source: may.Source}}
	shares.Put(tx, s.LiveShareKey, s.row)
	s.setTimer(tx)
	tx.Tell(tx.Caller().Ref(), &pb.NoteLiveRequest{ConversationId: tx.Self().ID, Seq: seq, Until: s.row.Until, Source: may.Source})
	return &pb.StartLiveResponse{Seq: seq, Until: s.row.Until}, nil
}

// stop succeeds for former members and for shares that have already ended, because a client may have
// queued the call while offline.
func stop(tx *entity.Tx, req *pb.StopLiveRequest) (*pb.StopLiveResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	endIf(tx, func(s share) bool { return s.Seq == req.Seq && s.Member == me.Number })
	return &pb.StopLiveResponse{}, nil
}

func endByTell(tx *entity.Tx, req *pb.EndLiveRequest) (*pb.EndLiveResponse, error) {
	for key, row := range shares.Scan(tx, pb.LiveShareBySeq(req.Seq)) {
		if s := (share{key, row}); req.IfOver && !s.isExpired(tx) {
			s.setTimer(tx)
		} else {
			s.end(tx)
		}
	}
	return &pb.EndLiveResponse{}, nil
}

func all(v entity.Viewer) (found []share) {
	for key, row := range shares.Scan(v, nil) {
		found = append(found, share{key, row})
	}
	return found
}

// isExpired reports whether s has ended, even if its timer is late. A share that would exceed the maximum
// duration also counts as expired: it was created under a wrong clock or an earlier policy.
func (s share) isExpired(v entity.Viewer) bool {
	left := time.UnixMilli(s.row.Until).Sub(v.Now())
	return left <= 0 || left > maxDuration.Of(v)+clockSlack
}

func (s share) setTimer(tx *entity.Tx) {
	tx.TellAt(s.timer(), time.UnixMilli(s.row.Until), &pb.EndLiveRequest{Seq: s.Seq, IfOver: true})
}

func (s share) timer() entity.Key { return entity.Key(nil).U64(s.Seq) }

// end deletes the share and signals LiveEnded. It emits no stored event, because a member who is being
// removed would receive it after what must be their final event.
func (s share) end(tx *entity.Tx) {
	shares.Delete(tx, s.LiveShareKey)
	tx.CancelTimer(s.timer(), &pb.EndLiveRequest{})
	tx.Tell(entity.User(tx.Self().Tenant, conversation.Name(tx, s.Member)), &pb.NoteLiveRequest{ConversationId: tx.Self().ID, Seq: s.Seq})
	var readers []uint64
	for key, m := range conversation.CurrentMembers.Scan(tx, nil) {
		if m.From <= s.Seq {
			readers = append(readers, key.User)
		}
	}
	tx.SignalAnonymous(readers, &pb.LiveEnded{Seq: s.Seq}) // Anonymous, because the caller may be the sender's guardian.
}

func endIf(tx *entity.Tx, ends func(share) bool) {
	for _, s := range all(tx) {
		if ends(s) {
			s.end(tx)
		}
	}
}

// endOf ends m's live location, if any. m may be nil.
func endOf(tx *entity.Tx, m *pb.Member) {
	endIf(tx, func(s share) bool { return s.Member == m.GetNumber() })
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	for key, row := range shares.Scan(tx, pb.LiveShareBySeq(gone.Seq)) {
		share{key, row}.end(tx)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	endIf(tx, func(s share) bool { return gone.From <= s.Seq && s.Seq <= gone.Through })
	return nil
}

func onMemberExit[E interface {
	proto.Message
	GetUserId() string
}](tx *entity.Tx, who E) error {
	m, _ := conversation.Member(tx, who.GetUserId())
	endOf(tx, m)
	return nil
}

func endAllShares[E proto.Message](tx *entity.Tx, _ E) error {
	endIf(tx, func(share) bool { return true })
	return nil
}

// beforeSetDirectBlocked ends the blocker's live location, which looks like a normal Stop to the blocked
// user. The blocked user's share continues without viewers, because ending it would reveal the block.
func beforeSetDirectBlocked(tx *entity.Tx, req *pb.SetDirectBlockedRequest) error {
	if m, _ := conversation.Member(tx, tx.Caller().User); req.Blocked {
		endOf(tx, m)
	}
	return nil
}

func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	m, _ := conversation.Members.Get(tx, pb.MemberKey{User: req.User})
	endOf(tx, m)
	return nil
}

func check(v *entity.View, report func(sentence string)) {
	for _, s := range all(v) {
		if _, here := conversation.Member(v, conversation.Name(v, s.Member)); !here {
			report(fmt.Sprintf("the live location of message %d belongs to a non-member", s.Seq))
		}
	}
}
