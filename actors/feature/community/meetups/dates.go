package meetups

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Requests specify local times and a recurrence rule. A meetup stores the resulting absolute times, so
// that each date can be moved or canceled individually.

const (
	day = 24 * time.Hour
	// localTime is the layout of local times in requests.
	localTime = "2006-01-02T15:04"

	// maxDates allows a year of weekly dates. All dates are stored in one row.
	maxDates = 53
	// maxSeries limits the length of a series, and maxAhead how far in the future it starts. This limits
	// how long RSVPs are stored, and the risk that time zone rules change in the meantime.
	maxSeries = 366 * day
	maxAhead  = 2 * 366 * day
	// maxDateDuration is the maximum duration of one date, long enough for a trip.
	maxDateDuration = 14 * day
	// startGrace allows creating a meetup that has just started.
	startGrace = time.Hour
)

// datesOf returns the dates of a new meetup, and its recurrence rule in canonical form.
func datesOf(now time.Time, req *pb.CreateMeetupRequest) (dates []*pb.Meetup_Date, rule string, err error) {
	first, ends, err := span(now, req.Zone, req.Starts, req.Ends)
	if err != nil {
		return nil, "", err
	}
	series, rule, err := expand(req.Recurrence, first)
	for _, starts := range series {
		dates = append(dates, newDate(now, starts, starts.Add(ends.Sub(first))))
	}
	return dates, rule, err
}

// newDate returns a date at its current stage, so that reminders that are already overdue are skipped.
func newDate(now, starts, ends time.Time) *pb.Meetup_Date {
	d := &pb.Meetup_Date{StartsAt: starts.UnixMilli(), EndsAt: ends.UnixMilli()}
	d.Stage = stageAt(now, d, starts.Location())
	return d
}

// requireInTime returns an error if the post would expire before d ends, through either message_ttl or its
// auto-delete timer. seconds is that timer's duration, or 0 for none.
func requireInTime(v entity.Viewer, d *pb.Meetup_Date, posted time.Time, seconds uint32) error {
	if life := conversation.ExpiresBefore(v, d.EndsAt, posted, seconds); life != 0 {
		return errMeetupOutlivesPost.With(conversation.DurationLabel(life))
	}
	return nil
}

// span parses and validates the start and end times of a date.
func span(now time.Time, zoneName, from, to string) (starts, ends time.Time, err error) {
	zone := entity.Zone(zoneName)
	if zone == nil || zoneName == "" {
		return starts, ends, entity.ErrFieldInvalid.With("zone", `must be an IANA time zone, such as "Europe/Berlin"`)
	}
	if starts, err = parse("starts", from, zone); err != nil {
		return starts, ends, err
	}
	switch ends, err = parse("ends", to, zone); {
	case err != nil:
	case !ends.After(starts):
		err = errMeetupEndsBeforeStart
	case ends.Sub(starts) > maxDateDuration:
		err = errMeetupTooLong.With(int(maxDateDuration / day))
	case now.Sub(starts) > startGrace || !ends.After(now):
		err = errMeetupInPast
	case starts.Sub(now) > maxAhead:
		err = errMeetupTooFarAhead
	}
	return starts, ends, err
}

func parse(field, local string, zone *time.Location) (time.Time, error) {
	wall, err := time.Parse(localTime, local)
	if err != nil {
		return wall, entity.ErrFieldInvalid.With(field, `must be a local time, such as "2027-03-14T19:30"`)
	}
	at, exists := instant(wall, zone)
	if !exists {
		return at, errNonexistentLocalTime.With(wall.Format("15:04"))
	}
	return at, nil
}

// wallOf returns the wall clock time of at as a UTC time, so that date arithmetic is unaffected by
// daylight saving time.
func wallOf(at time.Time) time.Time {
	_, offset := at.Zone()
	return at.UTC().Add(time.Duration(offset) * time.Second)
}

// instant converts a wall clock time in zone to an absolute time. Following RFC 5545, a repeated time
// means its first occurrence, and a skipped time uses the offset before the gap (exists is then false).
// time.Date guarantees neither.
func instant(wall time.Time, zone *time.Location) (at time.Time, exists bool) {
	by := func(near time.Time) time.Time {
		_, offset := near.In(zone).Zone()
		return wall.Add(-time.Duration(offset) * time.Second).In(zone)
	}
	before, after := by(wall.Add(-day)), by(wall.Add(day))
	if !wallOf(before).Equal(wall) && wallOf(after).Equal(wall) {
		return after, true
	}
	return before, wallOf(before).Equal(wall)
}

// A date is one occurrence of a meetup.
type date struct {
	*pb.Meetup_Date
	of     meetup
	number uint32 // starts at 1
}

// on returns the date with the given number, which must exist.
func (g meetup) on(number uint32) date { return date{g.Dates[number-1], g, number} }

// date returns the date with a client-supplied number, or an error if it does not exist. Zero means the
// first date.
func (g meetup) date(number uint32) (date, error) {
	if int64(number) > int64(len(g.Dates)) {
		return date{}, errMeetupDateNotFound.With(number)
	}
	return g.on(max(1, number)), nil
}

// upcomingDate is like date, but also returns an error if the date has ended or was canceled.
func (g meetup) upcomingDate(v entity.Viewer, number uint32) (date, error) {
	d, err := g.date(number)
	if err == nil && !d.isUpcoming(v) {
		err = errMeetupOver
	}
	return d, err
}

// upcoming returns the numbers of the dates that have neither ended nor been canceled.
func (g meetup) upcoming(v entity.Viewer) (numbers []uint32) {
	for i := range uint32(len(g.Dates)) {
		if g.on(i + 1).isUpcoming(v) {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}

func (d date) isUpcoming(v entity.Viewer) bool { return !d.Cancelled && !d.isOver(v) }

// isOver reports whether the date has ended. It is also true if the date's RSVPs were deleted early
// because the server's clock was far ahead.
func (d date) isOver(v entity.Viewer) bool {
	return d.EndsAt <= v.Now().UnixMilli() || d.Stage == pb.Meetup_Date_FORGOTTEN
}

func (d date) isCancelled(v entity.Viewer) bool {
	return conversation.IsDateCancelled(v, d.Meetup_Date)
}
