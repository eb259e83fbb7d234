package live

import (
	"math"
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/geo"
)

// The limits of a point and of an alert are those of Telegram.
const (
	maxAccuracyMetres = 1500
	maxHeading        = 360
	maxNearMetres     = 100_000
)

const (
	// storeInterval is how often a point is stored for those who open the conversation later. While somebody waits for
	// another to come near, each one is: they are compared.
	storeInterval = time.Minute
	// staleAfter is the age from which a point is not compared. A device that works sends one each minute.
	staleAfter = 3 * time.Minute
	// An approach is over when two people have been apart for apartFor. Apart is a quarter further than was asked for,
	// and at least marginMetres. Fixes jump, and of two people in one car, one point is always some seconds older.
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
		return nil, errEnded()
	case old.Source.GetDevice() != tx.Caller().Device:
		return nil, entity.Errorf(entity.Denied, "another of your devices says where you are")
	}
	mine := share{key, old.CloneVT()}
	mine.row.Point, mine.row.At, mine.row.NearM = point, tx.Now().UnixMilli(), req.NearM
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
		return nil, errEnded()
	}
	audience, watched := answers[0].Reply.Users, false
	tx.SignalTo(audience, &pb.LiveMoved{Seq: req.Seq, Point: point})
	for i, other := range others {
		// An alert says where the other one is. So does the time that it takes to store it.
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

// validate returns the point without fields that this server does not know, which would be passed on and stored.
// No error repeats it: errors are logged.
func validate(req *pb.MoveLiveRequest) (*pb.LivePoint, error) {
	p := req.Point
	switch {
	case p == nil || !toPoint(p).Valid():
		return nil, entity.Errorf(entity.Invalid, "a location has a latitude from -90 to 90 and a longitude from -180 to 180")
	case p.AccuracyM > maxAccuracyMetres || p.Heading > maxHeading:
		return nil, entity.Errorf(entity.Invalid, "accuracy_m is at most %d, and heading at most %d", maxAccuracyMetres, maxHeading)
	case req.NearM > maxNearMetres:
		return nil, entity.Errorf(entity.Invalid, "near_m is at most %d", maxNearMetres)
	}
	return &pb.LivePoint{Latitude: p.Latitude, Longitude: p.Longitude, AccuracyM: p.AccuracyM, Heading: p.Heading}, nil
}

func toPoint(p *pb.LivePoint) geo.Point { return geo.Point{Lat: p.Latitude, Lng: p.Longitude} }

func errEnded() error { return entity.Errorf(entity.NotFound, "this live location has ended") }

// within reports whether a time in Unix milliseconds was less than a span ago. One in the future is from a wrong clock.
func within(v entity.Viewer, at int64, span time.Duration) bool {
	age := v.Now().Sub(time.UnixMilli(at))
	return age >= 0 && age < span
}

// isRecipient reports whether somebody was a member when a live location began, and has been since. The sender has not
// chosen to show it to whoever comes later, also if these may read the message.
func (s share) isRecipient(m *pb.Member) bool { return m.GetSince() < s.Seq }

func recipients(v entity.Viewer, s share) (users []string) {
	for key := range conversation.CurrentMembers.Scan(v, nil) {
		if m, _ := conversation.Members.Get(v, pb.MemberKey(key)); s.isRecipient(m) {
			users = append(users, m.UserId)
		}
	}
	return users
}

// proximityCandidates returns the live locations that may cause an alert with the caller's.
func proximityCandidates(tx *entity.Tx, mine share) []share {
	me, _ := conversation.Member(tx, tx.Caller().User)
	return slices.DeleteFunc(all(tx), func(s share) bool {
		return s.Seq == mine.Seq || s.row.NearM+mine.row.NearM == 0 || s.isExpired(tx) || !within(tx, s.row.At, staleAfter) || !s.isRecipient(me)
	})
}

// viewersRequest returns what the sender's entity is asked about some people.
func (s share) viewersRequest(v entity.Viewer, among ...string) *pb.LiveViewersRequest {
	return &pb.LiveViewersRequest{UserId: conversation.Name(v, s.Member), Source: s.row.Source, Among: among}
}

func (s share) sender(v entity.Viewer) uint64 {
	return entity.UserNumber(v.Self().Tenant, conversation.Name(v, s.Member))
}

// checkProximity tells both if an approach begins for either of them. The caller stores mine.
func checkProximity(tx *entity.Tx, mine, other share, both []uint64) {
	metres := geo.DistanceMetres(toPoint(mine.row.Point), toPoint(other.row.Point))
	begins := updateProximity(tx, mine.row, other.Seq, metres)
	if other.row.NearM > 0 {
		theirs := other.row.CloneVT()
		begins = updateProximity(tx, theirs, mine.Seq, metres) || begins
		shares.Put(tx, other.LiveShareKey, theirs)
	}
	if begins {
		tx.SignalTo(both, &pb.CameNear{Seq: mine.Seq, OtherSeq: other.Seq, Metres: uint32(math.Round(metres))})
	}
}

// updateProximity notes in a row how far another live location is away, and reports whether an approach begins.
// An approach outlives a change of near_m, with which one of the two could otherwise alert the other at each Move.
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

// list asks each sender, so that a withdrawn consent, a block and a rule count from their replies on. Whoever is left
// out gets what everybody gets before the first point.
func list(v *entity.View, _ *pb.ListLiveRequest) (*pb.ListLiveResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	resp, scope := &pb.ListLiveResponse{}, v.ReadScope(v.Caller())
	for _, s := range all(v) {
		if s.isExpired(v) || !scope.Allows(s.Seq) && s.Member != me.Number { // They may have deleted their message for themselves.
			continue
		}
		question := s.viewersRequest(v, me.UserId)
		said, _ := entity.Ask[*pb.LiveViewersResponse](v, question) // Without an answer nothing is shown.
		if !said.GetLasts() {
			continue
		}
		item := &pb.LiveItem{Seq: s.Seq, UserId: question.UserId, Until: s.row.Until}
		if len(said.Users) > 0 && s.isRecipient(me) {
			item.Point, item.At = s.row.Point, s.row.At
		}
		if s.Member == me.Number {
			item.NearM, item.Unseen = s.row.NearM, s.hiddenFromAll(v, me)
		}
		resp.Live = append(resp.Live, item)
	}
	return resp, nil
}

// hiddenFromAll reports whether the sender's own rules leave out all the others. The other person of a direct conversation
// counts also if they are not present: that would show that they have blocked the sender.
func (s share) hiddenFromAll(v *entity.View, sender *pb.Member) bool {
	others := slices.DeleteFunc(recipients(v, s), func(id string) bool { return id == sender.UserId })
	if peer := conversation.Peer(v, sender); peer != nil {
		others = []string{peer.UserId}
	}
	if len(others) == 0 {
		return false
	}
	said, _ := entity.Ask[*pb.LiveViewersResponse](v, s.viewersRequest(v, others...))
	return said.GetLasts() && len(said.Users) == 0
}
