package meetups

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Each meetup has one timer. Pending work is derived from the rows and the current time, so it is safe for
// the timer to fire early, late or twice.

var attendanceTTL = policy.NewDuration("attendance_ttl", 30*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 90 * day,
	About: "is how long a meetup's RSVPs and exact address are kept after it ends. The default of 30 days leaves time to share photos and split costs."})

// stageTimes returns the times at which d reaches DAY_BEFORE, HOUR_BEFORE and OVER. DAY_BEFORE uses local
// time, so it can be 23 or 25 hours before the start.
func stageTimes(d *pb.Meetup_Date, zone *time.Location) []time.Time {
	starts := time.UnixMilli(d.StartsAt).In(zone)
	dayBefore, _ := instant(wallOf(starts).Add(-day), zone)
	return []time.Time{dayBefore, starts.Add(-time.Hour), time.UnixMilli(d.EndsAt)}
}

// stageAt returns d's stage at the given time. It never returns FORGOTTEN.
func stageAt(now time.Time, d *pb.Meetup_Date, zone *time.Location) (stage pb.Meetup_Date_Stage) {
	for _, at := range stageTimes(d, zone) {
		if !now.Before(at) {
			stage++
		}
	}
	return stage
}

func (g meetup) timer() entity.Key { return pb.MeetupKey{Seq: g.seq}.AppendTo(nil) }

// scheduleTick makes the meetup's timer fire immediately, so that runDue runs in a separate Step.
func (g meetup) scheduleTick(tx *entity.Tx) {
	tx.TellAtAnonymous(g.timer(), tx.Now(), &pb.TickMeetupRequest{Seq: g.seq})
}

func tick(tx *entity.Tx, req *pb.TickMeetupRequest) (*pb.TickMeetupResponse, error) {
	if g, ok := load(tx, req.Seq); ok && conversation.MessageExists(tx, req.Seq) && g.runDue(tx) {
		tx.EmitAnonymous(&pb.MeetupChanged{Seq: g.seq})
	}
	return &pb.TickMeetupResponse{}, nil
}

// runDue sends due reminders, fills free seats and deletes expired RSVPs. It then stores the meetup and
// resets its timer. It reports whether any date entered or left the OVER stage.
func (g meetup) runDue(tx *entity.Tx) (turned bool) {
	zone := entity.Zone(g.Zone)
	left := attendeeBatch
	row := &pb.OpenMeetup{Organiser: g.Organiser}
	next := time.Time{}
	for i := range uint32(len(g.Dates)) {
		d := g.on(i + 1)
		if d.Stage == pb.Meetup_Date_FORGOTTEN {
			continue
		}
		turned = d.advance(tx, zone) || turned
		due := d.dueAt(tx, zone)
		if tx.Now().Before(due) {
			left = d.promoteWaitlist(tx, left)
		} else {
			left = d.forget(tx, left)
			if d.Stage == pb.Meetup_Date_FORGOTTEN {
				continue
			}
		}
		row.EndsAt = max(row.EndsAt, d.EndsAt)
		if next.IsZero() || due.Before(next) {
			next = due
		}
	}
	conversation.Meetups.Put(tx, pb.MeetupKey{Seq: g.seq}, proto.CloneOf(g.Meetup))
	if next.IsZero() {
		conversation.OpenMeetups.Delete(tx, pb.OpenMeetupKey{Seq: g.seq})
		addresses.Delete(tx, g.addressKey())
		return turned
	}
	conversation.OpenMeetups.Put(tx, pb.OpenMeetupKey{Seq: g.seq}, row)
	if left == 0 {
		next = tx.Soon()
	}
	tx.TellAtAnonymous(g.timer(), next, &pb.TickMeetupRequest{Seq: g.seq})
	return turned
}

// dueAt returns when the date reaches its next stage. For a canceled date, that is when its RSVPs expire,
// which can be before its scheduled end.
func (d date) dueAt(v entity.Viewer, zone *time.Location) time.Time {
	switch {
	case d.Cancelled:
		return time.UnixMilli(min(d.EndsAt, d.of.ChangedAt)).Add(attendanceTTL.Of(v))
	case d.Stage == pb.Meetup_Date_OVER:
		return time.UnixMilli(d.EndsAt).Add(attendanceTTL.Of(v))
	}
	return stageTimes(d.Meetup_Date, zone)[d.Stage]
}

// advance updates the date's stage, sends any due reminder, and reports whether the date entered or left
// OVER. After downtime, it sends only the latest reminder, and none if the date has started.
func (d date) advance(tx *entity.Tx, zone *time.Location) (turned bool) {
	was := d.Stage
	d.Stage = stageAt(tx.Now(), d.Meetup_Date, zone)
	switch {
	case d.Cancelled:
	case d.Stage <= was:
		return d.Stage < was && was == pb.Meetup_Date_OVER // The clock was set back.
	case d.Stage == pb.Meetup_Date_OVER:
		return true
	case d.StartsAt <= tx.Now().UnixMilli(), d.isCancelled(tx):
	case d.Stage == pb.Meetup_Date_DAY_BEFORE:
		d.of.notifyAttendees(tx, pb.PostNotice_TOMORROW, d.number)
	default:
		d.of.notifyAttendees(tx, pb.PostNotice_IN_AN_HOUR, d.number)
	}
	return false
}

// forget deletes the date's RSVPs, and marks it FORGOTTEN once none remain. most is the budget of
// deletions, and left is the unused part.
func (d date) forget(tx *entity.Tx, most int) (left int) {
	var members []uint32
	for _, ticket := range tickets.Scan(tx, pb.MeetupTicketBySeqDate(d.of.seq, d.number)) {
		if len(members) == most {
			break
		}
		members = append(members, ticket.Member)
	}
	for _, member := range members {
		d.withdraw(tx, member)
	}
	if len(members) < most {
		tallies.Delete(tx, d.tallyKey())
		d.Stage = pb.Meetup_Date_FORGOTTEN
	}
	return most - len(members)
}

// notifyAttendees starts notifying the attendees of the given dates in batches. Each user is notified
// once, about their earliest date.
func (g meetup) notifyAttendees(tx *entity.Tx, why pb.PostNotice_Why, dates ...uint32) {
	g.walk(tx, &pb.NotifyAttendeesRequest{Why: why}, dates)
}

// removeNonReaders starts deleting the RSVPs of users who can no longer read the meetup, without notifying
// them.
func (g meetup) removeNonReaders(tx *entity.Tx) {
	g.walk(tx, &pb.NotifyAttendeesRequest{Unseat: true}, g.upcoming(tx))
}

func (g meetup) walk(tx *entity.Tx, req *pb.NotifyAttendeesRequest, dates []uint32) {
	dates = slices.DeleteFunc(slices.Clone(dates), func(number uint32) bool { return !tallies.Has(tx, g.on(number).tallyKey()) })
	slices.Reverse(dates)
	if len(dates) > 0 { // Latest first, so notifyPage can skip users who also have an earlier date.
		req.Seq = g.seq
		req.Dates = dates
		tx.Continue(req)
	}
}

func notifyPage(tx *entity.Tx, req *pb.NotifyAttendeesRequest) (*pb.NotifyAttendeesResponse, error) {
	g, ok := load(tx, req.Seq)
	if !ok || len(req.Dates) == 0 || req.Unseat == (req.Why != 0) {
		return &pb.NotifyAttendeesResponse{}, nil
	}
	d, err := g.date(req.Dates[0])
	if err != nil {
		return nil, err
	}
	members, next := d.page(tx, req)
	switch {
	case req.Why == pb.PostNotice_CANCELLED: // Notify even users who lost access, so that they do not show up.
	case !d.isUpcoming(tx) || !conversation.MessageExists(tx, g.seq):
		members = nil
	case req.Unseat:
		d.keepReaders(tx, members)
		members = nil
	default:
		members = conversation.FilterReaders(tx, g.seq, members)
	}
	for _, m := range members {
		if knows := m.Number == g.Organiser && m.UserId == tx.Caller().User && !isReminder(req.Why); !knows && !g.mayComeOn(tx, m.Number, req.Dates[1:]) {
			d.notify(tx, m.UserId, req.Why)
		}
	}
	switch {
	case len(next.Dates) == 0:
	case req.Why == pb.PostNotice_RESCHEDULED:
		tx.TellAt(scanTimerKey(next), tx.Soon(), next)
	case req.Unseat:
		tx.TellAtAnonymous(scanTimerKey(next), tx.Soon(), next)
	default: // Other notices are sent once per date, so they need no deduplication.
		tx.Continue(next)
	}
	return &pb.NotifyAttendeesResponse{}, nil
}

// scanTimerKey returns the timer key for an attendee scan that the organizer can trigger repeatedly. A new scan
// with the same reason and dates replaces the pending one.
func scanTimerKey(req *pb.NotifyAttendeesRequest) entity.Key {
	dates := uint64(0)
	for _, number := range req.Dates {
		dates |= 1 << number // maxDates fits in 64 bits.
	}
	return entity.Key(nil).U64(req.Seq).U32(uint32(req.Why)).U64(dates)
}

// page returns the next batch of members affected by req, and the request for the following batch.
func (d date) page(tx *entity.Tx, req *pb.NotifyAttendeesRequest) (members []*pb.Member, next *pb.NotifyAttendeesRequest) {
	next = &pb.NotifyAttendeesRequest{Seq: req.Seq, Dates: req.Dates[1:], Why: req.Why, Unseat: req.Unseat}
	last := d.ticketKey(pb.Attendance_State(req.State), req.Ticket)
	looked := 0
	for key, ticket := range tickets.ScanAfter(tx, pb.MeetupTicketBySeqDate(d.of.seq, d.number), last) {
		looked++
		if looked > notifyBatch {
			next.Dates = req.Dates
			next.State = last.State
			next.Ticket = last.Ticket
			break
		}
		last = key
		if m, here := conversation.Member(tx, conversation.Name(tx, ticket.Member)); here && concerns(req.Why, pb.Attendance_State(key.State)) {
			members = append(members, m)
		}
	}
	return members, next
}

// keepReaders deletes the RSVPs of any of the members who cannot read the meetup.
func (d date) keepReaders(tx *entity.Tx, members []*pb.Member) {
	readers := conversation.FilterReaders(tx, d.of.seq, members)
	for _, m := range members {
		if !slices.Contains(readers, m) {
			d.releaseSeat(tx, m.Number)
		}
	}
}

func (g meetup) mayComeOn(v entity.Viewer, member uint32, dates []uint32) bool {
	if len(dates) == 0 {
		return false
	}
	for key, row := range answers.Scan(v, pb.MeetupAnswerByMemberSeq(member, g.seq)) {
		if mayCome(row.State) && slices.Contains(dates, key.Date) {
			return true
		}
	}
	return false
}

func concerns(why pb.PostNotice_Why, state pb.Attendance_State) bool {
	return mayCome(state) && (state != pb.Attendance_WAITING || !isReminder(why))
}

func isReminder(why pb.PostNotice_Why) bool {
	return why == pb.PostNotice_TOMORROW || why == pb.PostNotice_IN_AN_HOUR
}

func (d date) notify(tx *entity.Tx, id string, why pb.PostNotice_Why) {
	conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: id, Seq: d.of.seq, Date: d.number, Why: why})
}
