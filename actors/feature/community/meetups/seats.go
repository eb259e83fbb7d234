package meetups

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A tribe runs one command at a time, so seat counts need no locking. Each RSVP is stored in answers,
// indexed in tickets and counted in tallies. putAnswer and withdraw keep the three consistent.
var (
	answers = entity.TableBy[pb.MeetupAnswerKey]()
	tickets = entity.TableBy[pb.MeetupTicketKey]()
	tallies = entity.TableBy[pb.MeetupTallyKey]()
)

const (
	// maxWaiting limits the length of a waitlist, which is scanned to find a user's position.
	maxWaiting = 1000
	// maxAnswers limits a member's RSVPs in one tribe, so that a single Step can delete them all when the
	// member leaves.
	maxAnswers = 120
	// attendeeBatch limits the RSVPs that one Step promotes or deletes.
	attendeeBatch = 100
	// notifyBatch limits the attendees that one Step notifies. Each can cost four asks and a scan of their
	// RSVPs.
	notifyBatch = 30
)

func answer(tx *entity.Tx, req *pb.AnswerMeetupRequest) (*pb.AnswerMeetupResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	d, err := answerable(tx, me, req)
	if err != nil {
		return nil, err
	}
	old := d.answerOf(tx, me.Number)
	row, err := d.decide(tx, old, req)
	if err != nil {
		return nil, err
	}
	if old == nil && row != nil && answers.Count(tx, pb.MeetupAnswerByMember(me.Number)) >= maxAnswers {
		return nil, errTooManyRsvps.With(maxAnswers)
	}
	if !proto.Equal(row, old) {
		d.withdraw(tx, me.Number)
		d.putAnswer(tx, me.Number, row)
		conversation.RecordResponse(tx, req.Seq)
		if left := d.promoteWaitlist(tx, attendeeBatch); left == 0 {
			d.of.scheduleTick(tx)
		}
		d.signal(tx, me.Number, d.of.Organiser)
	}
	own := d.attendance(tx, me.Number, maxWaiting)
	if own != nil {
		own.Code = "" // Responses are stored for retries, so leave out the secret.
	}
	return &pb.AnswerMeetupResponse{Mine: own}, nil
}

// answerable validates an RSVP request and returns its date. Users can cancel an RSVP even if they can no
// longer read the meetup.
func answerable(tx *entity.Tx, me *pb.Member, req *pb.AnswerMeetupRequest) (date, error) {
	declines := req.State == 0 || req.State == pb.Attendance_NOT_GOING
	g, stands := load(tx, req.Seq)
	key := pb.MeetupAnswerKey{Member: me.Number, Seq: req.Seq, Date: max(1, req.Date)}
	if !declines || !stands || !answers.Has(tx, key) || !conversation.MessageExists(tx, req.Seq) {
		if _, _, err := find(tx, req.Seq); err != nil {
			return date{}, err
		}
	}
	switch {
	case !declines && req.State != pb.Attendance_GOING && req.State != pb.Attendance_MAYBE:
		return date{}, entity.ErrFieldInvalid.With("state", "must be GOING, MAYBE or NOT_GOING")
	case req.Guests > 0 && req.State != pb.Attendance_GOING:
		return date{}, entity.ErrFieldInvalid.With("guests", "must be 0 unless state is GOING")
	case !declines && conversation.Of(tx).Frozen:
		return date{}, errRSVPTribeDissolved
	case !declines && !g.mayAttend(tx, conversation.NewReader(tx, tx.Caller())):
		return date{}, errRSVPDenied
	case req.State == pb.Attendance_GOING && g.address(tx) != "" && !mayReceiveAddress(tx, conversation.Name(tx, g.Organiser)):
		return date{}, errRSVPUnderage
	case req.State == 0: // Users can delete their RSVP even for a past date.
		return g.date(req.Date)
	}
	return g.upcomingDate(tx, req.Date)
}

// mayAttend reports whether a user who can read the meetup may also attend. Moderators can read a meetup
// despite a block, but cannot attend it.
func (g meetup) mayAttend(v entity.Viewer, reader *conversation.Reader) bool {
	return reader.CanSeeUser(conversation.Name(v, g.Organiser))
}

// decide returns the RSVP that results from applying req to old, which may be nil. It returns nil if the
// RSVP is withdrawn.
func (d date) decide(tx *entity.Tx, old *pb.MeetupAnswer, req *pb.AnswerMeetupRequest) (*pb.MeetupAnswer, error) {
	switch {
	case old.GetState() == pb.Attendance_REMOVED_BY_ORGANISER:
		return nil, errRemovedFromMeetup
	case old.GetArrived() && d.isUpcoming(tx) && time.UnixMilli(d.StartsAt).Sub(tx.Now()) < day && // Unless the date was postponed after check-in.
		(req.State != old.State || req.Guests != old.Guests):
		return nil, errAlreadyCheckedIn
	case req.State == 0:
		return nil, nil
	case req.Guests > max(d.of.Guests, old.GetGuests()):
		return nil, errTooManyGuests.With(d.of.Guests)
	}
	row := &pb.MeetupAnswer{State: req.State, Guests: req.Guests, Unlisted: req.Unlisted}
	t := d.tally(tx)
	switch was := old.GetState(); {
	case was == pb.Attendance_GOING && req.State == was && req.Guests > old.Guests && (t.Waiting > 0 || !d.hasRoom(t, req.Guests-old.Guests)):
		return nil, errNoSeatsForGuests
	case was == pb.Attendance_WAITING && req.Guests > old.Guests && t.Waiting > 1:
		return nil, errWaitlistGuestsLocked
	case was == req.State, was == pb.Attendance_WAITING && req.State == pb.Attendance_GOING:
		row.State = was
		row.Ticket = old.Ticket
		row.Arrived = old.Arrived
		return row, nil
	}
	needsSeat := req.State == pb.Attendance_GOING
	seatIsFree := t.Waiting == 0 && d.hasRoom(t, 1+req.Guests)
	if !needsSeat || seatIsFree {
		return row, nil
	}
	if t.Waiting >= maxWaiting {
		return nil, errWaitlistFull.With(maxWaiting)
	}
	row.State = pb.Attendance_WAITING
	return row, nil
}

func (d date) hasRoom(t *pb.MeetupTally, people uint32) bool {
	return d.of.Seats == 0 || t.Going+people <= d.of.Seats
}

// promoteWaitlist assigns free seats to waitlisted users in order. most is the budget of promotions, and
// left is the unused part.
func (d date) promoteWaitlist(tx *entity.Tx, most int) (left int) {
	for ; most > 0 && d.isUpcoming(tx) && d.tally(tx).Waiting > 0; most-- {
		member := d.firstWaiting(tx)
		row := proto.CloneOf(d.answerOf(tx, member))
		row.State = pb.Attendance_GOING
		row.Guests = min(row.Guests, d.of.Guests)
		if !d.hasRoom(d.tally(tx), 1+row.Guests) {
			break
		}
		d.withdraw(tx, member)
		d.putAnswer(tx, member, row)
		d.signal(tx, member)
		d.notify(tx, conversation.Name(tx, member), pb.PostNotice_SEATED)
	}
	return most
}

func (d date) firstWaiting(v entity.Viewer) uint32 {
	for _, ticket := range tickets.Scan(v, d.withState(pb.Attendance_WAITING)) {
		return ticket.Member
	}
	return 0
}

// putAnswer stores an RSVP for a member who has none, and assigns the next ticket number if row lacks one.
// It does nothing if row is nil.
func (d date) putAnswer(tx *entity.Tx, member uint32, row *pb.MeetupAnswer) {
	if row == nil {
		return
	}
	t := tallies.Edit(tx, d.tallyKey())
	if row.Ticket == 0 {
		t.LastTicket++
		row.Ticket = t.LastTicket
	}
	count(t, row, 1)
	tallies.Put(tx, d.tallyKey(), t)
	answers.Put(tx, d.answerKey(member), row)
	tickets.Put(tx, d.ticketKey(row.State, row.Ticket), &pb.MeetupTicket{Member: member})
}

// withdraw deletes a member's RSVP, if any.
func (d date) withdraw(tx *entity.Tx, member uint32) {
	row := d.answerOf(tx, member)
	if row == nil {
		return
	}
	t := tallies.Edit(tx, d.tallyKey())
	count(t, row, -1)
	tallies.Put(tx, d.tallyKey(), t)
	answers.Delete(tx, d.answerKey(member))
	tickets.Delete(tx, d.ticketKey(row.State, row.Ticket))
}

// count adds an RSVP to a tally if by is 1, or subtracts it if by is -1.
func count(t *pb.MeetupTally, row *pb.MeetupAnswer, by int) {
	switch party := uint32(by) * (1 + row.Guests); row.State {
	case pb.Attendance_GOING:
		t.Going += party
		if row.Arrived {
			t.Arrived += party
		}
	case pb.Attendance_WAITING:
		t.Waiting += uint32(by)
	case pb.Attendance_MAYBE:
		t.Maybe += uint32(by)
	}
}

// signal sends AttendanceChanged to the given members. RSVPs emit no events, so that a thousand of them send no frames
// to the tribe.
func (d date) signal(tx *entity.Tx, members ...uint32) {
	var users []uint64
	for i, number := range members {
		if m, here := conversation.Member(tx, conversation.Name(tx, number)); here && (i == 0 || number != members[0]) {
			users = append(users, tx.Person(m.UserId).Number)
		}
	}
	if len(users) > 0 {
		tx.SignalAnonymous(users, &pb.AttendanceChanged{Seq: d.of.seq})
	}
}

// attendance returns a member's RSVP, or nil. It scans up to places waitlist entries for their position.
func (d date) attendance(v entity.Viewer, member uint32, places uint32) *pb.Attendance {
	row := d.answerOf(v, member)
	if row == nil {
		return nil
	}
	own := &pb.Attendance{State: row.State, Guests: row.Guests, Unlisted: row.Unlisted, Arrived: row.Arrived}
	switch t := d.tally(v); {
	case row.State == pb.Attendance_GOING && d.isUpcoming(v):
		own.Code = d.code(v, row.Ticket, member)
	case row.State != pb.Attendance_WAITING:
	case row.Ticket == t.LastTicket: // Fast path: the newest ticket is last on the waitlist.
		own.Place = t.Waiting
	default:
		own.Place = d.placeOf(v, row.Ticket, places)
	}
	return own
}

func (d date) placeOf(v entity.Viewer, ticket uint64, most uint32) (place uint32) {
	for key := range tickets.Scan(v, d.withState(pb.Attendance_WAITING)) {
		place++
		if key.Ticket == ticket {
			return place
		} else if place == most {
			break
		}
	}
	return 0
}

func (d date) answerOf(v entity.Viewer, member uint32) *pb.MeetupAnswer {
	row, _ := answers.Get(v, d.answerKey(member))
	return row
}

// tally returns the date's RSVP counts. The caller must not modify the result.
func (d date) tally(v entity.Viewer) *pb.MeetupTally {
	t, _ := tallies.Get(v, d.tallyKey())
	return cmp.Or(t, &pb.MeetupTally{})
}

func (d date) tallyKey() pb.MeetupTallyKey {
	return pb.MeetupTallyKey{Seq: d.of.seq, Date: d.number}
}

func (d date) answerKey(member uint32) pb.MeetupAnswerKey {
	return pb.MeetupAnswerKey{Member: member, Seq: d.of.seq, Date: d.number}
}

func (d date) ticketKey(state pb.Attendance_State, ticket uint64) pb.MeetupTicketKey {
	return pb.MeetupTicketKey{Seq: d.of.seq, Date: d.number, State: uint32(state), Ticket: ticket}
}

func (d date) withState(state pb.Attendance_State) pb.Prefix[pb.MeetupTicketKey] {
	return pb.MeetupTicketBySeqDateState(d.of.seq, d.number, uint32(state))
}

// mayCome reports whether a user with this RSVP state might attend, and so should receive updates.
func mayCome(state pb.Attendance_State) bool {
	return state == pb.Attendance_GOING || state == pb.Attendance_WAITING || state == pb.Attendance_MAYBE
}
