package meetups

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
)

// A tribe runs one command at a time, so seats are exact without more ado. An answer is in two rows, and counted in a third:
// only enter and withdraw write them.
var (
	answers = entity.TableBy[pb.MeetupAnswerKey]()
	tickets = entity.TableBy[pb.MeetupTicketKey]()
	tallies = entity.TableBy[pb.MeetupTallyKey]()
)

const (
	// maxWaiting bounds a waiting list, which is read to find somebody's place on it.
	maxWaiting = 1000
	// maxAnswers bounds those of one member that a tribe has. They are withdrawn in the Step in which the member leaves.
	maxAnswers = 120
	// attendeeBatch is the number of people whom one Step seats or forgets.
	attendeeBatch = 100
	// notifyBatch is the number of people whom one Step tells. Up to four entities are asked for each, and all their answers may be read.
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
		return nil, entity.Errorf(entity.TooLarge, "you can have answered for at most %d dates in a tribe; take back an answer first", maxAnswers)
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
		own.Code = "" // The reply is stored.
	}
	return &pb.AnswerMeetupResponse{Mine: own}, nil
}

// answerable returns the date that an answer is for. People can give back a seat also if they may not read the meetup any more.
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
		return date{}, entity.Errorf(entity.Invalid, "an answer is GOING, MAYBE or NOT_GOING")
	case req.Guests > 0 && req.State != pb.Attendance_GOING:
		return date{}, entity.Errorf(entity.Invalid, "only somebody who is going can bring guests")
	case !declines && conversation.Of(tx).Frozen:
		return date{}, entity.Errorf(entity.Denied, "this tribe was dissolved: you can only give back your seat")
	case !declines && !g.mayAttend(tx, conversation.NewReader(tx, tx.Caller())):
		return date{}, entity.Errorf(entity.Denied, "you cannot take part in this meetup")
	case req.State == pb.Attendance_GOING && g.address(tx) != "" && !mayReceiveAddress(tx, conversation.Name(tx, g.Organiser)):
		return date{}, entity.Errorf(entity.Denied, "minors can only go to an address that a moderator or somebody whom they know has given")
	case req.State == 0: // Also for what is over: it is their own record.
		return g.date(req.Date)
	}
	return g.upcomingDate(tx, req.Date)
}

// mayAttend reports whether somebody who reads a meetup may also come. A moderator reads it past a block, to moderate it.
func (g meetup) mayAttend(v entity.Viewer, reader *conversation.Reader) bool {
	return reader.CanSeeUser(conversation.Name(v, g.Organiser))
}

// decide returns what somebody gets who has an answer, or none, and gives a new one. It is nil if they take it back.
func (d date) decide(tx *entity.Tx, old *pb.MeetupAnswer, req *pb.AnswerMeetupRequest) (*pb.MeetupAnswer, error) {
	switch {
	case old.GetState() == pb.Attendance_REMOVED_BY_ORGANISER:
		return nil, entity.Errorf(entity.Denied, "the organiser has taken you off this date")
	case old.GetArrived() && d.isUpcoming(tx) && time.UnixMilli(d.StartsAt).Sub(tx.Now()) < day && // Unless it was moved away since.
		(req.State != old.State || req.Guests != old.Guests):
		return nil, entity.Errorf(entity.Denied, "you have been checked in, so your answer stays")
	case req.State == 0:
		return nil, nil
	case req.Guests > max(d.of.Guests, old.GetGuests()):
		return nil, entity.Errorf(entity.TooLarge, "you can bring at most %d guests", d.of.Guests)
	}
	row, t := &pb.MeetupAnswer{State: req.State, Guests: req.Guests, Unlisted: req.Unlisted}, d.tally(tx)
	switch was := old.GetState(); {
	case was == pb.Attendance_GOING && req.State == was && req.Guests > old.Guests && (t.Waiting > 0 || !d.hasRoom(t, req.Guests-old.Guests)):
		return nil, entity.Errorf(entity.Conflict, "there is no room for more guests; you keep what you have")
	case was == pb.Attendance_WAITING && req.Guests > old.Guests && t.Waiting > 1:
		return nil, entity.Errorf(entity.Conflict, "more guests would overtake others who wait; to bring them, take back your answer and wait again")
	case was == req.State, was == pb.Attendance_WAITING && req.State == pb.Attendance_GOING:
		row.State, row.Ticket, row.Arrived = was, old.Ticket, old.Arrived
	case req.State != pb.Attendance_GOING, t.Waiting == 0 && d.hasRoom(t, 1+req.Guests):
	case t.Waiting == 0 && t.Going == d.of.Seats && tx.Mutant(mutant.SeatTwice):
	case t.Waiting >= maxWaiting:
		return nil, entity.Errorf(entity.TooLarge, "all seats are taken, and %d people are waiting", maxWaiting)
	default:
		row.State = pb.Attendance_WAITING
	}
	return row, nil
}

func (d date) hasRoom(t *pb.MeetupTally, people uint32) bool {
	return d.of.Seats == 0 || t.Going+people <= d.of.Seats
}

// promoteWaitlist gives free seats to those who wait, in their order, but to at most so many. It returns how many more it could have seated.
func (d date) promoteWaitlist(tx *entity.Tx, most int) (left int) {
	for ; most > 0 && d.isUpcoming(tx) && d.tally(tx).Waiting > 0; most-- {
		member := d.firstWaiting(tx)
		row := d.answerOf(tx, member).CloneVT()
		row.State, row.Guests = pb.Attendance_GOING, min(row.Guests, d.of.Guests)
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

// putAnswer stores the answer of a member who has none. Without a ticket it gets the next. It does nothing for nil.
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

// withdraw deletes the answer of a member, if they have one.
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

// count adds an answer to a tally. If by is -1, it removes it.
func count(t *pb.MeetupTally, row *pb.MeetupAnswer, by int) {
	switch party := uint32(by) * (1 + row.Guests); row.State {
	case pb.Attendance_GOING:
		if t.Going += party; row.Arrived {
			t.Arrived += party
		}
	case pb.Attendance_WAITING:
		t.Waiting += uint32(by)
	case pb.Attendance_MAYBE:
		t.Maybe += uint32(by)
	}
}

// signal tells the devices of some members to get the meetup again.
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

// attendance returns what a member is to a date, or nil. It looks for their place among so many who wait.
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
	case row.Ticket == t.LastTicket: // As for everybody in a rush.
		own.Place = t.Waiting
	default:
		own.Place = d.placeOf(v, row.Ticket, places)
	}
	return own
}

func (d date) placeOf(v entity.Viewer, ticket uint64, most uint32) (place uint32) {
	for key := range tickets.Scan(v, d.withState(pb.Attendance_WAITING)) {
		if place++; key.Ticket == ticket {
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

// tally returns a row that must not be changed.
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

// mayCome reports whether somebody with an answer wants to hear of the date.
func mayCome(state pb.Attendance_State) bool {
	return state == pb.Attendance_GOING || state == pb.Attendance_WAITING || state == pb.Attendance_MAYBE
}
