package meetups

import (
	"cmp"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// People say when they meet on the clocks of a place, and repeat that by the calendar. A meetup stores the instants
// that this comes to, so that each date can be moved or called off by itself.

const (
	day = 24 * time.Hour
	// localTime is how requests write a time on the clocks of a zone.
	localTime = "2006-01-02T15:04"

	// maxDates is a year of weeks. They are in one row.
	maxDates = 53
	// maxSeries and maxAhead bound how long answers wait, and how likely a country changes its clocks meanwhile.
	maxSeries = 366 * day
	maxAhead  = 2 * 366 * day
	// maxDate is a journey.
	maxDate = 14 * day
	// startGrace lets somebody announce what is going on.
	startGrace = time.Hour
	// lastDayOfAllMonths is the last day that every month has.
	lastDayOfAllMonths = 28
)

// datesOf returns the dates of a new meetup.
func datesOf(now time.Time, req *pb.CreateMeetupRequest) ([]*pb.Meetup_Date, error) {
	first, ends, err := span(now, req.Zone, req.Starts, req.Ends)
	if err != nil {
		return nil, err
	}
	dates, r := []*pb.Meetup_Date{newDate(now, first, ends)}, req.Recurrence
	if r == nil {
		return dates, nil
	}
	switch {
	case r.Every == 0 || pb.Recurrence_Every_name[int32(r.Every)] == "":
		return nil, entity.Errorf(entity.Invalid, "a repetition needs `every`: DAY, WEEK, MONTH or WEEKDAY_OF_MONTH")
	case r.Times < 2 || r.Times > maxDates:
		return nil, entity.Errorf(entity.Invalid, "a meetup cannot repeat for ever: say how many dates it has, from 2 to %d", maxDates)
	case r.Every == pb.Recurrence_MONTH && first.Day() > lastDayOfAllMonths:
		return nil, entity.Errorf(entity.Invalid, "not every month has this day: choose one up to the %dth, or repeat by the weekday", lastDayOfAllMonths)
	}
	interval := int(min(cmp.Or(r.Interval, 1), uint32(maxSeries/day)+1))
	for i := 1; i < int(r.Times); i++ {
		wall := repeated(wallOf(first), r.Every, i*interval)
		if wall.Sub(wallOf(first)) > maxSeries {
			return nil, entity.Errorf(entity.TooLarge, "the last date must be within %d days of the first", maxSeries/day)
		}
		starts, _ := instant(wall, first.Location())
		dates = append(dates, newDate(now, starts, starts.Add(ends.Sub(first))))
	}
	return dates, nil
}

// newDate returns a date without the reminders whose time has passed.
func newDate(now, starts, ends time.Time) *pb.Meetup_Date {
	d := &pb.Meetup_Date{StartsAt: starts.UnixMilli(), EndsAt: ends.UnixMilli()}
	d.Stage = stageAt(now, d, starts.Location())
	return d
}

// requireInTime refuses a date that its post would call off by its deletion: after message_ttl, or after so many seconds that are not 0.
func requireInTime(v entity.Viewer, d *pb.Meetup_Date, posted time.Time, seconds uint32) error {
	if life := conversation.ExpiresBefore(v, d.EndsAt, posted, seconds); life != 0 {
		return entity.Errorf(entity.Conflict, "this post deletes itself after %s, and the meetup must be over by then", conversation.FormatDuration(life))
	}
	return nil
}

// span reads the beginning and the end of a date.
func span(now time.Time, zoneName, from, to string) (starts, ends time.Time, err error) {
	zone := entity.Zone(zoneName)
	if zone == nil || zoneName == "" {
		return starts, ends, entity.Errorf(entity.Invalid, `zone must be the name of a time zone, such as "Europe/Berlin"`)
	}
	if starts, err = parse("starts", from, zone); err != nil {
		return starts, ends, err
	}
	switch ends, err = parse("ends", to, zone); {
	case err != nil:
	case !ends.After(starts):
		err = entity.Errorf(entity.Invalid, "a meetup must end after it begins")
	case ends.Sub(starts) > maxDate:
		err = entity.Errorf(entity.TooLarge, "a meetup lasts at most %d days", maxDate/day)
	case now.Sub(starts) > startGrace || !ends.After(now):
		err = entity.Errorf(entity.Invalid, "this time has passed")
	case starts.Sub(now) > maxAhead:
		err = entity.Errorf(entity.TooLarge, "a meetup must begin within two years")
	}
	return starts, ends, err
}

func parse(field, local string, zone *time.Location) (time.Time, error) {
	wall, err := time.Parse(localTime, local)
	if err != nil {
		return wall, entity.Errorf(entity.Invalid, `%s must be a local time such as "2027-03-14T19:30"`, field)
	}
	at, exists := instant(wall, zone)
	if !exists {
		return at, entity.Errorf(entity.Invalid, "there is no %s on that night, because the clocks are put forward; choose another time", wall.Format("15:04"))
	}
	return at, nil
}

// wallOf returns what the clocks of its zone show at an instant, as a time in UTC, where all days are equally long.
func wallOf(at time.Time) time.Time {
	_, offset := at.Zone()
	return at.UTC().Add(time.Duration(offset) * time.Second)
}

// instant returns when the clocks of a zone first show a time. If they skip it, it returns when they would have shown it,
// as RFC 5545 does. time.Date promises neither.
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

// repeated returns the time on the clocks so many days, weeks or months later.
func repeated(first time.Time, every pb.Recurrence_Every, n int) time.Time {
	const week = 7
	switch every {
	case pb.Recurrence_DAY:
		return first.AddDate(0, 0, n)
	case pb.Recurrence_WEEK:
		return first.AddDate(0, 0, n*week)
	case pb.Recurrence_MONTH:
		return first.AddDate(0, n, 0)
	}
	month := first.AddDate(0, 0, 1-first.Day()).AddDate(0, n, 0)
	wall := month.AddDate(0, 0, int(first.Weekday()+week-month.Weekday())%week+(first.Day()-1)/week*week)
	if wall.Month() != month.Month() {
		return wall.AddDate(0, 0, -week)
	}
	return wall
}

// A date is one of a meetup.
type date struct {
	*pb.Meetup_Date
	of     meetup
	number uint32 // from 1
}

// on returns a date that exists.
func (g meetup) on(number uint32) date { return date{g.Dates[number-1], g, number} }

// date returns the date that a request names. 0 is the first.
func (g meetup) date(number uint32) (date, error) {
	if int64(number) > int64(len(g.Dates)) {
		return date{}, entity.Errorf(entity.NotFound, "this meetup has no date %d", number)
	}
	return g.on(max(1, number)), nil
}

// upcomingDate is date for one that can still take place.
func (g meetup) upcomingDate(v entity.Viewer, number uint32) (date, error) {
	d, err := g.date(number)
	if err == nil && !d.isUpcoming(v) {
		err = errOver()
	}
	return d, err
}

func errOver() error {
	return entity.Errorf(entity.Expired, "this meetup is over, or was called off")
}

// upcoming returns the numbers of the dates that can still take place.
func (g meetup) upcoming(v entity.Viewer) (numbers []uint32) {
	for i := range uint32(len(g.Dates)) {
		if g.on(i + 1).isUpcoming(v) {
			numbers = append(numbers, i+1)
		}
	}
	return numbers
}

func (d date) isUpcoming(v entity.Viewer) bool { return !d.Cancelled && !d.isOver(v) }

// isOver also holds for a date that a clock which was far ahead has made the server forget.
func (d date) isOver(v entity.Viewer) bool {
	return d.EndsAt <= v.Now().UnixMilli() || d.Stage == pb.Meetup_Date_FORGOTTEN
}

func (d date) isCancelled(v entity.Viewer) bool {
	return conversation.IsDateCancelled(v, d.Meetup_Date)
}
