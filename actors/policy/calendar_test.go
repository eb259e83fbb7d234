package policy

import (
	"testing"
	"time"
)

func TestCalendar_AddBusinessDays(t *testing.T) {
	east := time.FixedZone("UTC+8", 8*60*60)
	for _, tt := range []struct {
		name       string
		calendar   Calendar
		days       int
		from, want string
	}{
		{"three weeks", Calendar{}, 15, "2027-01-04 10:00:00", "2027-01-25 10:00:00"},
		{"from a Saturday", Calendar{}, 1, "2027-01-02 10:00:00", "2027-01-04 10:00:00"},
		{"holiday", Calendar{Holidays: []string{"2027-01-01"}}, 1, "2026-12-31 10:00:00", "2027-01-04 10:00:00"},
		{"working Sunday", Calendar{Workdays: []string{"2027-01-03"}}, 1, "2027-01-01 10:00:00", "2027-01-03 10:00:00"},
		{"already Friday in the zone", Calendar{Zone: east}, 1, "2027-01-07 20:00:00", "2027-01-10 20:00:00"},
	} {
		from, err := time.Parse(time.DateTime, tt.from)
		if err != nil {
			t.Fatal(err)
		}
		if got := tt.calendar.AddBusinessDays(from, tt.days).UTC().Format(time.DateTime); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
