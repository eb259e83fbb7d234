package sim

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle assigns meetup seats independently from the RSVPs, and checks every waitlist promotion. Only
// the dates are read from rows; dates_test.go covers them.

// A meetupModel is the oracle's state of one meetup.
type meetupModel struct {
	seats, guests      uint32
	title, description string
	dates              []*pb.Meetup_Date
	lists              map[uint32][]*attendee // by date, in RSVP order
	rsvpRounds         int                    // number of times planRSVPs has targeted this meetup
	over               map[uint32]bool        // dates that have ended, even if the clock has since moved back
}

// An attendee has a seat at a meetup, or is on its waitlist.
type attendee struct {
	user        string
	guests      uint32
	waitlisted  bool
	wasExcluded bool // was ineligible to attend at some point
}

// observeMeetups returns a function that records and checks a Step's effect on meetups. It must run after
// the Step's events are recorded.
func (o *oracle) observeMeetups(ref entity.Ref, j *host.Job, now time.Time, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	reply := out.Reply
	writes := out.Writes
	var seated []*pb.NotifyOfPostRequest
	for _, tell := range out.Tells {
		if notice, ok := tell.Call.Req.(*pb.NotifyOfPostRequest); ok && notice.Why == pb.PostNotice_SEATED {
			seated = append(seated, notice)
		}
	}
	return func() {
		t := o.conversations[ref]
		if t == nil || !t.posts.tribe {
			return
		}
		if c != nil {
			t.recordMeetupCall(c, reply)
		}
		t.recordMeetupDates(writes, now)
		for _, n := range seated {
			if g := t.posts.meetups[n.Seq]; g != nil && !g.over[n.Date] && !g.promote(n.Date, n.UserId) {
				o.w.fail("%s: %s was promoted in meetup %d out of turn or without a free seat", ref, n.UserId, n.Seq)
			}
		}
		if answered, ok := reply.(*pb.AnswerMeetupResponse); ok && c != nil {
			req := c.Req.(*pb.AnswerMeetupRequest)
			if problem := t.posts.meetups[req.Seq].checkAttendance(max(1, req.Date), c.Caller.User, answered.Mine); problem != "" {
				o.w.fail("%s: the RSVP of %s to meetup %d: %s", ref, c.Caller.User, req.Seq, problem)
			}
		}
		for _, seq := range slices.Sorted(maps.Keys(t.posts.meetups)) {
			g := t.posts.meetups[seq]
			if slices.ContainsFunc(slices.Collect(maps.Keys(g.lists)), func(date uint32) bool { return g.isUpcoming(date) && !g.fits(date, 0) }) {
				o.w.fail("%s: meetup %d has given out more than its %d seats", ref, seq, g.seats)
			}
		}
	}
}

// recordMeetupCall applies a successful command to the meetup models.
func (t *conversationModel) recordMeetupCall(c *entity.Call, reply proto.Message) {
	all := t.posts.meetups
	switch req := c.Req.(type) {
	case *pb.CreateMeetupRequest:
		all[reply.(*pb.CreateMeetupResponse).Seq] = &meetupModel{
			seats: req.Seats, guests: req.Guests, title: req.Title, description: req.Description, lists: map[uint32][]*attendee{}, over: map[uint32]bool{},
		}
	case *pb.ChangeMeetupRequest:
		g := all[req.Seq]
		g.seats = *cmp.Or(req.Seats, &g.seats)
		g.guests = *cmp.Or(req.Guests, &g.guests)
		g.title = *cmp.Or(req.Title, &g.title)
		g.description = *cmp.Or(req.Description, &g.description)
		t.messages[req.Seq].content = &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{
			Text:     strings.TrimSpace(g.title + "\n" + g.description),
			Entities: []*pb.TextEntity{{Type: "meetup", Length: uint32(len(utf16.Encode([]rune(g.title))))}},
		}}}
	case *pb.AnswerMeetupRequest:
		all[req.Seq].recordRSVP(max(1, req.Date), c.Caller.User, req)
	case *pb.RemoveAttendeeRequest:
		all[req.Seq].recordRSVP(max(1, req.Date), req.UserId, nil)
	}
}

func (g *meetupModel) recordRSVP(date uint32, user string, req *pb.AnswerMeetupRequest) {
	switch own := g.find(date, user); {
	case req.GetState() != pb.Attendance_GOING:
		g.lists[date] = slices.DeleteFunc(g.lists[date], func(c *attendee) bool { return c == own })
	case own != nil:
		own.guests = req.Guests
	default:
		g.lists[date] = append(g.lists[date], &attendee{user: user, guests: req.Guests, waitlisted: len(g.waitlist(date)) > 0 || !g.fits(date, 1+req.Guests)})
	}
}

// recordMeetupDates reads dates from a Step's writes, marks past dates as over, and removes deleted
// meetups and former members.
func (t *conversationModel) recordMeetupDates(writes []entity.Write, now time.Time) {
	for _, w := range writes {
		row := &pb.Meetup{}
		if table, _ := t.oracle.w.reg.TableOf(w.Key); table == "Meetup" && w.End == nil && w.Val != nil && proto.Unmarshal(w.Val, row) == nil {
			if g := t.posts.meetups[binary.BigEndian.Uint64(w.Key[len(w.Key)-8:])]; g != nil {
				g.dates = row.Dates
			}
		} else if table == "MeetupAnswer" && w.End == nil && w.Val == nil {
			t.recordDeletedRSVP(w.Key)
		}
	}
	maps.DeleteFunc(t.posts.meetups, func(seq uint64, _ *meetupModel) bool { return !t.exists(seq) })
	for seq, g := range t.posts.meetups {
		for i, d := range g.dates {
			date := uint32(i + 1)
			g.over[date] = g.over[date] || d.EndsAt <= now.UnixMilli()
			g.lists[date] = slices.DeleteFunc(g.lists[date], func(c *attendee) bool { return !t.isMember(c.user) })
			for _, c := range g.lists[date] {
				c.wasExcluded = c.wasExcluded || !t.mayAttend(c.user, seq)
			}
		}
	}
}

// mayAttend reports whether a user is eligible for a seat. A block makes a moderator ineligible, even
// though they can still read the meetup.
func (t *conversationModel) mayAttend(user string, seq uint64) bool {
	return t.mayReadPost(user, seq) && t.oracle.mayReach(t.ref.Tenant, t.messages[seq].by, user, false)
}

// recordDeletedRSVP records a deleted RSVP row. The server may delete an ineligible user's RSVP at any
// time.
func (t *conversationModel) recordDeletedRSVP(row []byte) {
	const keyBytes = 4 + 8 + 4
	key, _ := pb.MeetupAnswerKey{}.TakeFrom(row[len(row)-keyBytes:])
	if g := t.posts.meetups[key.Seq]; g != nil {
		g.lists[key.Date] = slices.DeleteFunc(g.lists[key.Date], func(c *attendee) bool {
			return t.numbers[c.user] == key.Member && (c.wasExcluded || !t.mayAttend(c.user, key.Seq))
		})
	}
}

// promote moves a user from the waitlist to a seat. It returns false if the user is not next or does not
// fit.
func (g *meetupModel) promote(date uint32, user string) bool {
	next := g.nextToPromote(date)
	if next == nil || next.user != user {
		return false
	}
	next.guests = min(next.guests, g.guests)
	next.waitlisted = false
	return true
}

// nextToPromote returns the first attendee on the waitlist if enough seats are free, or nil.
func (g *meetupModel) nextToPromote(date uint32) *attendee {
	if all := g.waitlist(date); len(all) > 0 && g.fits(date, 1+min(all[0].guests, g.guests)) {
		return all[0]
	}
	return nil
}

func (g *meetupModel) isUpcoming(date uint32) bool {
	return !g.over[date] && !g.dates[date-1].Cancelled
}

func (g *meetupModel) fits(date, more uint32) bool {
	return g.seats == 0 || g.seatsTaken(date)+more <= g.seats
}

func (g *meetupModel) seatsTaken(date uint32) (seats uint32) {
	for _, c := range g.lists[date] {
		if !c.waitlisted {
			seats += 1 + c.guests
		}
	}
	return seats
}

func (g *meetupModel) waitlist(date uint32) []*attendee {
	return slices.DeleteFunc(slices.Clone(g.lists[date]), func(c *attendee) bool { return !c.waitlisted })
}

func (g *meetupModel) find(date uint32, user string) *attendee {
	if i := slices.IndexFunc(g.lists[date], func(c *attendee) bool { return c.user == user }); i >= 0 {
		return g.lists[date][i]
	}
	return nil
}

func (g *meetupModel) checkAttendance(date uint32, user string, got *pb.Attendance) string {
	own := g.find(date, user)
	seated := own != nil && !own.waitlisted
	place := uint32(slices.Index(g.waitlist(date), own) + 1)
	if !g.over[date] && (seated != (got.GetState() == pb.Attendance_GOING) || place != got.GetPlace()) {
		return fmt.Sprintf("attendance is %v, want seated = %v and waitlist position %d", got, seated, place)
	}
	return ""
}

// checkMeetups validates meetup dates that were returned to a user. It returns a failure message or "".
func (o *oracle) checkMeetups(who entity.Caller, items ...*pb.MeetupItem) string {
	for _, item := range items {
		t := o.conversation(entity.Conversation(who.Tenant, item.ConversationId))
		if !t.mayReadPost(who.User, item.Seq) {
			return fmt.Sprintf("it has meetup %d, which they may not read", item.Seq)
		}
		g := t.posts.meetups[item.Seq]
		organises := t.messages[item.Seq].by == who.User && t.isMember(who.User)
		switch own := g.find(item.Date, who.User); {
		case g.over[item.Date] || t.dissolved != 0:
		case item.Address != "" && !organises && (own == nil || own.waitlisted):
			return "reveals the address to a user without a seat"
		case t.mayReadComments(who.User, item.Seq) && (item.Going != g.seatsTaken(item.Date) || int(item.Waiting) != len(g.waitlist(item.Date))):
			return fmt.Sprintf("want %d seats taken and %d users on the waitlist", g.seatsTaken(item.Date), len(g.waitlist(item.Date)))
		default:
			if problem := g.checkAttendance(item.Date, who.User, item.Mine); problem != "" {
				return problem
			}
		}
	}
	return ""
}

// compareSeats checks at quiescence that no waitlist promotion is overdue.
func (t *conversationModel) compareSeats() {
	for _, seq := range slices.Sorted(maps.Keys(t.posts.meetups)) {
		g := t.posts.meetups[seq]
		for i, d := range g.dates {
			if date := uint32(i + 1); g.isUpcoming(date) && d.EndsAt > t.oracle.w.core.Now().UnixMilli() && g.nextToPromote(date) != nil {
				t.oracle.w.fail("%s: at the end %s still waits for a free seat of meetup %d", t.ref, g.nextToPromote(date).user, seq)
			}
		}
	}
}

// planMeetup plans the creation of a meetup with few seats.
func (d *driver) planMeetup() {
	if !d.choose(slices.DeleteFunc(d.targetsFor("Tribes."), func(t *conversationModel) bool { return len(t.posts.meetups) > 1 })) {
		return
	}
	req := d.meetupRequest(d.conv.ref.ID, "The pier")
	if d.oneIn(3) {
		req.Recurrence = "FREQ=DAILY;COUNT=2"
	}
	if d.oneIn(3) {
		req.Readers = &pb.Readers{Kind: pb.Readers_PUBLIC}
	}
	d.planOneOf(d.pick(d.conv.owner(), d.conv.owner(), d.pick(userIDs...)), req)
	d.pause()
}

// meetupRequest returns a request for a meetup with a random start time, chosen so that some meetups end
// or send reminders during the run.
func (d *driver) meetupRequest(tribe uint64, address string) *pb.CreateMeetupRequest {
	starts := d.w.core.Now().UTC().Add([]time.Duration{time.Minute, 62 * time.Minute, 24*time.Hour + 2*time.Minute, 900 * time.Hour}[d.w.rng.IntN(4)])
	seats := 1 + d.w.rng.Uint32N(2)
	return &pb.CreateMeetupRequest{
		RequestId: d.text("request_id"), ConversationId: tribe, Title: "Picnic", Address: address, Seats: seats, Guests: d.w.rng.Uint32N(seats),
		Zone: "UTC", Starts: localTime(starts), Ends: localTime(starts.Add(3 * time.Minute)),
	}
}

func localTime(at time.Time) string { return at.UTC().Format("2006-01-02T15:04") }

// planRSVPs plans RSVPs from all users, followed by a cancellation and a change by the organizer.
func (d *driver) planRSVPs() {
	if !d.choose(slices.DeleteFunc(d.targetsFor("Tribes."), func(t *conversationModel) bool { return t.meetupNeedingRSVPs() == 0 })) {
		return
	}
	t := d.conv
	id := t.ref.ID
	seq := t.meetupNeedingRSVPs()
	all := d.shuffledUsers()
	t.posts.meetups[seq].rsvpRounds++
	for _, user := range all {
		if !t.isMember(user) {
			d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		}
		d.planOneOf(user, &pb.AnswerMeetupRequest{ConversationId: id, Seq: seq, State: pb.Attendance_GOING, Guests: d.w.rng.Uint32N(4) / 3})
	}
	d.pause()
	d.planOneOf(all[0],
		&pb.AnswerMeetupRequest{ConversationId: id, Seq: seq, State: pb.Attendance_NOT_GOING}, &pb.AnswerMeetupRequest{ConversationId: id, Seq: seq},
		&pb.AnswerMeetupRequest{ConversationId: id, Seq: seq, State: pb.Attendance_MAYBE}, &pb.LeaveRequest{ConversationId: id})
	for _, user := range all[1:] {
		d.planOneOf(t.messages[seq].by, &pb.CheckInRequest{ConversationId: id, Seq: seq, UserId: user})
	}
	later := d.meetupRequest(id, "")
	d.planOneOf(t.messages[seq].by,
		&pb.ChangeMeetupRequest{ConversationId: id, Seq: seq, Seats: proto.Uint32(d.w.rng.Uint32N(5)), Guests: proto.Uint32(0)},
		&pb.ChangeMeetupRequest{ConversationId: id, Seq: seq, Seats: proto.Uint32(2 + d.w.rng.Uint32N(2)), Address: proto.String("The bridge")},
		&pb.RemoveAttendeeRequest{ConversationId: id, Seq: seq, UserId: all[1]},
		&pb.MoveMeetupRequest{ConversationId: id, Seq: seq, Starts: later.Starts, Ends: later.Ends})
	d.pause()
	for _, user := range all[1:] {
		d.planOneOf(user, &pb.GetMeetupRequest{ConversationId: id, Seq: seq}, &pb.ListMeetupsRequest{ConversationId: id}, &pb.MyMeetupsRequest{})
	}
	d.planOneOf(all[1], &pb.MeetupAttendeesRequest{ConversationId: id, Seq: seq}, &pb.DownloadMeetupRequest{ConversationId: id, Seq: seq})
	if d.oneIn(8) {
		d.planOneOf(t.messages[seq].by, &pb.CancelMeetupRequest{ConversationId: id, Seq: seq, Date: d.w.rng.Uint32N(2)})
	}
}

// meetupNeedingRSVPs returns the seq of the latest meetup with fewer than two rounds of RSVPs, or 0.
func (t *conversationModel) meetupNeedingRSVPs() (last uint64) {
	for seq, g := range t.posts.meetups {
		if g.rsvpRounds < 2 {
			last = max(last, seq)
		}
	}
	return last
}

// writeCanaryMeetups makes a user create meetups with the canary as the address, and RSVP to existing
// meetups.
func (d *driver) writeCanaryMeetups(who entity.Caller) {
	d.submit(who, "Calendars.Open", &pb.OpenCalendarRequest{})
	for _, t := range d.targetsFor("Tribes.") {
		if t.ref.Tenant != who.Tenant {
			continue
		}
		d.submit(who, "Meetups.Create", d.meetupRequest(t.ref.ID, canary))
		for _, seq := range slices.Sorted(maps.Keys(t.posts.meetups)) {
			d.submit(who, "Meetups.Answer", &pb.AnswerMeetupRequest{ConversationId: t.ref.ID, Seq: seq, State: pb.Attendance_GOING})
			d.submit(t.callerFor(t.messages[seq].by), "Meetups.CheckIn", &pb.CheckInRequest{ConversationId: t.ref.ID, Seq: seq, UserId: who.User})
		}
	}
	d.w.settle()
}
