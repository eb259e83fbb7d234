package live

import (
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo"
)

// These limits match Telegram's.
const (
	maxAccuracyMetres = 1500
	maxHeading        = 360
	maxNearMetres     = 100_000
)

const (
	// storeInterval is how often the position is stored for List. While a proximity alert is set, every
	// update is stored so that distances are current.
	storeInterval = time.Minute
	// staleAfter is the age at which a position is ignored for proximity alerts. An active device reports
	// at least once a minute.
	staleAfter = 3 * time.Minute
	// An alert is rearmed once two users have been apart for apartFor. Apart means beyond the alert radius
	// by 25% or marginMetres, whichever is greater. This hysteresis absorbs GPS jitter and the lag between
	// two phones in the same car.
	apartFor     = time.Minute
	marginMetres = 50
)

func move(tx *entity.Tx, req *pb.MoveLiveRequest) (*pb.MoveLiveResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err == nil {
		err = conversation.RequireNotDenied(tx, me, pb.Right_SEND)
	}
	if err != nil {
		return nil, err
	}
	point, err := validate(req)
	if err != nil {
		return nil, err
	}
	key := pb.LiveShareKey{Seq: req.Seq, Member: me.Number}
	old, ok := shares.Get(tx, key)
	switch {
	case !ok || share{key, old}.isExpired(tx):
		return nil, errLiveLocationEnded
	case old.Source.GetDevice() != tx.Caller().Device:
		return nil, user.ErrLocationOnOtherDevice
	}
	mine := share{key, proto.CloneOf(old)}
	mine.row.Point = point
	mine.row.At = tx.Now().UnixMilli()
	mine.row.NearM = req.NearM
	others := proximityCandidates(tx, mine)
	questions := []*pb.LiveViewersRequest{mine.viewersRequest(tx, recipients(tx, mine)...)}
	for _, other := range others {
		questions = append(questions, other.viewersRequest(tx, me.UserId))
	}
	answers := entity.AskAll[*pb.LiveViewersResponse](tx, questions)
	if answers[0].Err != nil {
		return nil, answers[0].Err
	}
	if !answers[0].Reply.Lasts {
		return nil, errLiveLocationEnded
	}
	audience := answers[0].Reply.Users
	watched := false
	tx.SignalTo(audience, &pb.LiveMoved{Seq: req.Seq, Point: point})
	for i, other := range others {
		// Require mutual visibility: both the alert and the latency of its write reveal the other user's
		// position.
		if they := other.sender(tx); len(answers[1+i].Reply.GetUsers()) > 0 && slices.Contains(audience, they) {
			watched = true
			checkProximity(tx, mine, other, []uint64{tx.Caller().Number, they})
		}
	}
	if watched || req.NearM != old.NearM || !within(tx, old.At, storeInterval) {
		shares.Put(tx, key, mine.row)
	}
	return &pb.MoveLiveResponse{}, nil
}

// validate checks the request and returns a copy of its point without unknown fields, which would
// otherwise be stored and relayed. Errors never include the coordinates, because errors are logged.
func validate(req *pb.MoveLiveRequest) (*pb.LivePoint, error) {
	p := req.Point
	switch {
	case p == nil || !toPoint(p).Valid():
		return nil, conversation.ErrInvalidCoordinates
	case p.AccuracyM > maxAccuracyMetres || p.Heading > maxHeading:
		return nil, entity.ErrFieldInvalid.With("point.accuracy_m", fmt.Sprintf("must be at most %d, and point.heading at most %d",
			maxAccuracyMetres, maxHeading))
	case req.NearM > maxNearMetres:
		return nil, entity.ErrFieldInvalid.With("near_m", fmt.Sprintf("must be at most %d", maxNearMetres))
	}
	return &pb.LivePoint{Latitude: p.Latitude, Longitude: p.Longitude, AccuracyM: p.AccuracyM, Heading: p.Heading}, nil
}

func toPoint(p *pb.LivePoint) geo.Point { return geo.Point{Lat: p.Latitude, Lng: p.Longitude} }

// within reports whether at, in Unix milliseconds, is less than span ago. It returns false for a future
// time, which indicates a wrong clock.
func within(v entity.Viewer, at int64, span time.Duration) bool {
	age := v.Now().Sub(time.UnixMilli(at))
	return age >= 0 && age < span
}

// isRecipient reports whether m has been a member since before sharing started. Later members may be able
// to read the message, but the sender did not choose to share with them.
func (s share) isRecipient(m *pb.Member) bool { return m.GetSince() < s.Seq }

func recipients(v entity.Viewer, s share) (users []string) {
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		if m, _ := conversation.Members.Get(v, pb.MemberKey(key)); s.isRecipient(m) {
			users = append(users, m.UserId)
		}
	}
	return users
}

// proximityCandidates returns the other live locations that could trigger a proximity alert with mine.
func proximityCandidates(tx *entity.Tx, mine share) []share {
	me, _ := conversation.Member(tx, tx.Caller().User)
	return slices.DeleteFunc(all(tx), func(s share) bool {
		return s.Seq == mine.Seq || s.row.NearM+mine.row.NearM == 0 || s.isExpired(tx) || !within(tx, s.row.At, staleAfter) || !s.isRecipient(me)
	})
}

// viewersRequest builds the query that asks the sender's entity which of the given users may see s.
func (s share) viewersRequest(v entity.Viewer, among ...string) *pb.LiveViewersRequest {
	return &pb.LiveViewersRequest{UserId: conversation.Name(v, s.Member), Source: s.row.Source, Among: among}
}

func (s share) sender(v entity.Viewer) uint64 {
	return entity.UserNumber(v.Self().Tenant, conversation.Name(v, s.Member))
}

// checkProximity sends CameNear to both users if either user's alert triggers. It modifies mine.row, which
// the caller must store.
func checkProximity(tx *entity.Tx, mine, other share, both []uint64) {
	metres := geo.DistanceMetres(toPoint(mine.row.Point), toPoint(other.row.Point))
	begins := updateProximity(tx, mine.row, other.Seq, metres)
	if other.row.NearM > 0 {
		theirs := proto.CloneOf(other.row)
		begins = updateProximity(tx, theirs, mine.Seq, metres) || begins
		shares.Put(tx, other.LiveShareKey, theirs)
	}
	if begins {
		tx.SignalTo(both, &pb.CameNear{Seq: mine.Seq, OtherSeq: other.Seq, Metres: uint32(math.Round(metres))})
	}
}

// updateProximity updates row with the distance to another live location, and reports whether to send an
// alert. The state survives changes to near_m, so that a user cannot trigger an alert on every Move by
// changing the radius.
func updateProximity(tx *entity.Tx, row *pb.LiveShare, other uint64, metres float64) (begins bool) {
	near := float64(row.NearM)
	i := slices.IndexFunc(row.Approaches, func(a *pb.LiveShare_Approach) bool { return a.Seq == other })
	switch {
	case near > 0 && metres <= near && (i < 0 || apart(float64(row.Approaches[i].Metres), near)):
		row.Approaches = slices.DeleteFunc(row.Approaches, func(a *pb.LiveShare_Approach) bool { return a.Seq == other || !isActive(tx, a.Seq) })
		row.Approaches = append(row.Approaches, &pb.LiveShare_Approach{Seq: other, At: tx.Now().UnixMilli(), Metres: uint32(metres)})
		return true
	case i < 0:
	case !apart(metres, max(near, float64(row.Approaches[i].Metres))):
		row.Approaches[i].At = tx.Now().UnixMilli()
	case !within(tx, row.Approaches[i].At, apartFor):
		row.Approaches = slices.Delete(row.Approaches, i, i+1)
	}
	return false
}

func apart(metres, near float64) bool { return metres > near+max(near/4, marginMetres) }

func isActive(v entity.Viewer, seq uint64) bool {
	return shares.Any(v, pb.LiveShareBySeq(seq))
}

// list queries each sender, so that consent withdrawals, blocks and privacy rules take effect immediately.
// To an excluded caller, the share looks as if it had no position yet. Showing them the last point would hide the
// exclusion for a while, but disclose it to a user who has lost access.
func list(v *entity.View, _ *pb.ListLiveRequest) (*pb.ListLiveResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	scope := v.ReadScope(v.Caller())
	items := entity.Each(v, all(v), func(s share) *pb.LiveItem {
		if s.isExpired(v) || !scope.Allows(s.Seq) && s.Member != me.Number { // Senders see their share even after deleting the message for themselves.
			return nil
		}
		question := s.viewersRequest(v, me.UserId)
		said := entity.AskOptional[*pb.LiveViewersResponse](v, question) // On error, the share is hidden.
		if !said.GetLasts() {
			return nil
		}
		item := &pb.LiveItem{Seq: s.Seq, UserId: question.UserId, Until: s.row.Until}
		if len(said.Users) > 0 && s.isRecipient(me) {
			item.Point = s.row.Point
			item.At = s.row.At
		}
		if s.Member == me.Number {
			item.NearM = s.row.NearM
			item.Unseen = s.hiddenFromAll(v, me)
		}
		return item
	})
	return &pb.ListLiveResponse{Live: slices.DeleteFunc(items, func(item *pb.LiveItem) bool { return item == nil })}, nil
}

// hiddenFromAll reports whether the sender's own rules exclude every recipient. In a direct conversation,
// it checks the peer even if the peer is not a current member; skipping the peer would reveal a block.
func (s share) hiddenFromAll(v *entity.View, sender *pb.Member) bool {
	others := slices.DeleteFunc(recipients(v, s), func(id string) bool { return id == sender.UserId })
	if peer := conversation.Peer(v, sender); peer != nil {
		others = []string{peer.UserId}
	}
	if len(others) == 0 {
		return false
	}
	said := entity.AskOptional[*pb.LiveViewersResponse](v, s.viewersRequest(v, others...))
	return said.GetLasts() && len(said.Users) == 0
}
