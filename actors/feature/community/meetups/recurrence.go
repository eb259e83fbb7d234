package meetups

import (
	"slices"
	"strings"
	"time"

	"github.com/teambition/rrule-go"

	"kith.example/actors/entity"
)

const (
	// maxRuleBytes limits the size of a recurrence rule, which List repeats in every date.
	maxRuleBytes = 128
	// maxMonthDay and maxMonthWeek are the last day and week that every month has.
	maxMonthDay, maxMonthWeek = 28, 4
)

// expand returns the start times of a series, and its rule in canonical form. An empty rule gives
// one date. See RFC 5545, section 3.3.10.
func expand(rule string, first time.Time) (starts []time.Time, canonical string, err error) {
	if rule == "" {
		return []time.Time{first}, "", nil
	}
	option, err := parseRule(rule)
	if err != nil {
		return nil, "", err
	}
	canonical = option.RRuleString()
	// Expand in wall clock time, because the library relies on time.Date, which is ambiguous around
	// daylight saving changes.
	option.Dtstart = wallOf(first)
	until := option.Until
	option.Until = time.Time{}
	if err := requireDateInEachPeriod(option); err != nil {
		return nil, "", err
	}
	series, err := rrule.NewRRule(*option)
	if err != nil {
		return nil, "", errInvalidRecurrence
	}
	next := series.Iterator()
	for wall, ok := next(); ok && len(starts) <= maxDates; wall, ok = next() {
		at, _ := instant(wall, first.Location())
		if len(starts) == 0 && !at.Equal(first) {
			return nil, "", errRecurrenceStartMismatch.With(wall.Format(localTime))
		}
		if !until.IsZero() && at.After(until) {
			break
		}
		if wall.Sub(option.Dtstart) > maxSeries {
			return nil, "", errRecurrenceTooLong.With(int(maxSeries / day))
		}
		starts = append(starts, at)
	}
	if len(starts) < 2 || len(starts) > maxDates {
		return nil, "", errInvalidRecurrenceCount.With(maxDates)
	}
	return starts, canonical, nil
}

// parseRule parses an RRULE value, and rejects the rule parts that meetups do not support.
func parseRule(rule string) (*rrule.ROption, error) {
	if len(rule) > maxRuleBytes {
		return nil, entity.ErrFieldTooLarge.With("recurrence", maxRuleBytes)
	}
	rule = strings.ToUpper(rule)
	if strings.Contains(rule, "DTSTART") { // The library would load DTSTART's time zone from disk.
		return nil, errInvalidRecurrence
	}
	o, err := rrule.StrToROption(rule)
	switch {
	case err != nil, o.Freq < rrule.MONTHLY, o.Freq > rrule.DAILY,
		len(slices.Concat(o.Bysetpos, o.Bymonth, o.Byyearday, o.Byweekno, o.Byhour, o.Byminute, o.Bysecond, o.Byeaster)) > 0:
		return nil, errInvalidRecurrence
	case o.Count < 0, (o.Count == 0) == o.Until.IsZero():
		return nil, errInvalidRecurrenceCount.With(maxDates)
	case o.Count == 0 && !strings.Contains(rule, o.Until.Format(rrule.DateTimeFormat)):
		return nil, entity.ErrFieldInvalid.With("recurrence", "must specify UNTIL in UTC, such as 20270630T220000Z")
	case o.Interval > int(maxSeries/day):
		return nil, errRecurrenceTooLong.With(int(maxSeries / day))
	}
	return o, nil
}

// requireDateInEachPeriod rejects rules that can leave a day, week or month without a date. This limits
// CPU time: the library cannot be interrupted, and would search for a match until the year 9999.
func requireDateInEachPeriod(o *rrule.ROption) error {
	monthly := o.Freq == rrule.MONTHLY
	days := o.Bymonthday
	inEveryMonth := func(n, last int) bool { return n == -1 || 1 <= n && n <= last }
	for _, weekday := range o.Byweekday {
		if valid := monthly && inEveryMonth(weekday.N(), maxMonthWeek) || o.Freq == rrule.WEEKLY && weekday.N() == 0; !valid {
			return entity.ErrFieldInvalid.With("recurrence", "must use BYDAY values such as TU with FREQ=WEEKLY, or 1TU to 4TU and -1TU with FREQ=MONTHLY")
		}
	}
	if !monthly || len(o.Byweekday) > 0 {
		if len(days) > 0 {
			return entity.ErrFieldInvalid.With("recurrence", "can use BYMONTHDAY only with FREQ=MONTHLY and without BYDAY")
		}
		return nil
	}
	if len(days) == 0 {
		days = []int{o.Dtstart.Day()}
	}
	if slices.ContainsFunc(days, func(n int) bool { return !inEveryMonth(n, maxMonthDay) }) {
		return errInvalidRecurrenceDay.With(maxMonthDay)
	}
	return nil
}
