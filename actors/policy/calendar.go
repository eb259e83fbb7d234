package policy

import (
	"cmp"
	"slices"
	"time"
)

// A Calendar defines a tenant's business days. The zero value is Monday to Friday in UTC.
type Calendar struct {
	Zone     *time.Location
	Holidays []string // weekdays without work, in the form "2027-01-01"
	Workdays []string // Saturdays and Sundays with work, as in China
}

// AddBusinessDays returns the same local time on the nth business day after t.
func (c Calendar) AddBusinessDays(t time.Time, n int) time.Time {
	t = t.In(cmp.Or(c.Zone, time.UTC))
	days := 0
	for n > 0 {
		days++
		if c.isBusinessDay(t.AddDate(0, 0, days)) {
			n--
		}
	}
	return t.AddDate(0, 0, days)
}

func (c Calendar) isBusinessDay(t time.Time) bool {
	date := t.Format(time.DateOnly)
	if t.Weekday() == time.Saturday || t.Weekday() == time.Sunday {
		return slices.Contains(c.Workdays, date)
	}
	return !slices.Contains(c.Holidays, date)
}
