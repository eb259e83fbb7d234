package meetups

import (
	"cmp"
	"encoding/base32"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// checkInWindow is how long before a date's start check-in opens.
	checkInWindow = 12 * time.Hour
	// codeChars is the number of secret characters after the ticket number in a check-in code. 20 bits are
	// enough, because only the organizer can submit codes.
	codeChars = 4
)

// codeAlphabet is Crockford's Base32 alphabet, which omits letters that look like digits.
const codeAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

func attendees(v *entity.View, req *pb.MeetupAttendeesRequest) (*pb.MeetupAttendeesResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	_, g, err := find(v, req.Seq)
	if err != nil {
		return nil, err
	}
	d, err := g.date(req.Date)
	if err != nil {
		return nil, err
	}
	state := cmp.Or(req.State, pb.Attendance_GOING)
	organises := me.Number == g.Organiser
	if !organises && state != pb.Attendance_GOING && state != pb.Attendance_MAYBE {
		return nil, errAttendeeListRestricted
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, entity.MaxPeople), entity.MaxPeople))
	if err != nil {
		return nil, err
	}
	resp := &pb.MeetupAttendeesResponse{}
	var members []uint32
	for key, ticket := range tickets.ScanAfter(v, d.withState(state), d.ticketKey(state, after)) {
		limit--
		if limit < 0 {
			resp.Cursor = entity.Cursor(after)
			break
		}
		after = key.Ticket
		members = append(members, ticket.Member)
	}
	people := entity.Each(v, members, func(member uint32) *pb.Attendee {
		row := d.answerOf(v, member)
		id := conversation.Name(v, member)
		if id != "" && (organises || id == me.UserId || !row.GetUnlisted() && isAttendeeVisible(v, id)) {
			return &pb.Attendee{UserId: id, Guests: row.GetGuests(), Arrived: organises && row.GetArrived()}
		}
		return nil
	})
	resp.People = slices.DeleteFunc(people, func(a *pb.Attendee) bool { return a == nil })
	return resp, nil
}

// isAttendeeVisible reports whether an attendee lets the caller see them. It returns false if the ask
// is rejected.
func isAttendeeVisible(v *entity.View, id string) bool {
	seen := func(acquainted bool) bool {
		return entity.AskOptional[*pb.MaySeeAttendeeResponse](v, &pb.MaySeeAttendeeRequest{UserId: id, Acquainted: acquainted}).GetYes()
	}
	return seen(false) || conversation.AcquaintedIn(v, v.Self().ID, id) && seen(true) // Most profiles are public, so try the cheaper check first.
}

// maySeeAttendee runs on the attendee's entity. An attendee list reveals where a user will be, so minors
// are shown only to their friends and contacts.
func maySeeAttendee(v *entity.View, req *pb.MaySeeAttendeeRequest) (*pb.MaySeeAttendeeResponse, error) {
	may := user.May(v, user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted}, pb.PrivacyAction_SEE_PROFILE).Allowed
	return &pb.MaySeeAttendeeResponse{Yes: may && !user.IsErased(v) && (!user.IsMinor(v) || user.IsClose(v, v.Caller()))}, nil
}

func removeAttendee(tx *entity.Tx, req *pb.RemoveAttendeeRequest) (*pb.RemoveAttendeeResponse, error) {
	_, g, err := requireOrganiser(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	d, err := g.upcomingDate(tx, req.Date)
	if err != nil {
		return nil, err
	}
	m, _ := conversation.Member(tx, req.UserId)
	switch state := d.answerOf(tx, m.GetNumber()).GetState(); {
	case req.Undo && state == pb.Attendance_REMOVED_BY_ORGANISER:
		d.withdraw(tx, m.Number)
		d.signal(tx, m.Number, g.Organiser)
		return &pb.RemoveAttendeeResponse{}, nil
	case req.Undo || state == pb.Attendance_REMOVED_BY_ORGANISER:
		return &pb.RemoveAttendeeResponse{}, nil
	case !mayCome(state):
		return nil, errAttendeeNotFound
	case m.Number == g.Organiser:
		return nil, errCannotRemoveOrganizer
	}
	d.withdraw(tx, m.Number)
	d.putAnswer(tx, m.Number, &pb.MeetupAnswer{State: pb.Attendance_REMOVED_BY_ORGANISER})
	d.notify(tx, m.UserId, pb.PostNotice_REMOVED_BY_ORGANISER)
	d.signal(tx, m.Number, g.Organiser)
	g.runDue(tx)
	return &pb.RemoveAttendeeResponse{}, nil
}

func checkIn(tx *entity.Tx, req *pb.CheckInRequest) (*pb.CheckInResponse, error) {
	_, g, err := requireOrganiser(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	d, err := g.upcomingDate(tx, req.Date)
	switch {
	case err != nil:
		return nil, err
	case (req.Code == "") == (req.UserId == ""):
		return nil, entity.ErrFieldInvalid.With("code", "or user_id must be set, but not both")
	case time.UnixMilli(d.StartsAt).Sub(tx.Now()) > checkInWindow:
		return nil, errCheckInNotOpen.With(int(checkInWindow.Hours()))
	}
	member := d.holderOf(tx, req.Code)
	if m, _ := conversation.Member(tx, req.UserId); m != nil {
		member = m.Number
	}
	old := d.answerOf(tx, member)
	if old.GetState() != pb.Attendance_GOING {
		return nil, errReservationNotFound
	}
	if !old.Arrived {
		row := proto.CloneOf(old)
		row.Arrived = true
		d.withdraw(tx, member)
		d.putAnswer(tx, member, row)
		d.signal(tx, member, g.Organiser)
	}
	return &pb.CheckInResponse{UserId: conversation.Name(tx, member), Guests: old.Guests, Again: old.Arrived}, nil
}

// code derives the check-in code for a ticket. The hash includes the holder, because ticket numbers can be
// reused after a backup is restored.
func (d date) code(v entity.Viewer, ticket uint64, holder uint32) string {
	number := strconv.FormatUint(ticket, 10)
	proof := v.KeyedHash("check-in", entity.JoinCursor(v.Self().ID, d.of.seq, uint64(d.number), ticket), conversation.Name(v, holder))
	return number + "-" + base32.NewEncoding(codeAlphabet).EncodeToString(proof)[:codeChars]
}

// holderOf returns the member number for a check-in code, or 0 if the code does not match a reserved seat.
func (d date) holderOf(v entity.Viewer, code string) uint32 {
	tidy := strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1").Replace
	code = tidy(strings.ToUpper(code))
	ticket, err := strconv.ParseUint(code[:max(0, len(code)-codeChars)], 10, 64)
	row, held := tickets.Get(v, d.ticketKey(pb.Attendance_GOING, ticket))
	if err != nil || !held || tidy(d.code(v, ticket, row.Member)) != code {
		return 0
	}
	return row.Member
}
