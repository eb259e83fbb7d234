package meetups

import (
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
)

var secondTuesday = time.Date(2026, 2, 10, 19, 0, 0, 0, entity.Zone("Europe/Berlin"))

func TestRecurrence_UntilIsInclusive(t *testing.T) {
	for until, want := range map[string]int{"20260414T170000Z": 3, "20260414T165959Z": 2} {
		if got, _, err := expand("FREQ=MONTHLY;BYDAY=2TU;UNTIL="+until, secondTuesday); len(got) != want {
			t.Errorf("until %s: got %v (%v), want %d dates", until, got, err, want)
		}
	}
}

func TestRecurrence_RejectsInvalidRules(t *testing.T) {
	for rule, want := range map[string]string{
		"every second Tuesday":                             "must be a rule",
		"FREQ=HOURLY;INTERVAL=2;BYHOUR=2;COUNT=2":          "must be a rule", // The library would never return.
		"FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30;COUNT=2":       "must be a rule",
		"FREQ=DAILY;BYSETPOS=2;COUNT=2":                    "must be a rule",
		"FREQ=DAILY;BYEASTER=999;COUNT=2":                  "must be a rule",
		"FREQ=DAILY;INTERVAL=-1;COUNT=2":                   "must be a rule",
		"DTSTART:00010101\nFREQ=DAILY;COUNT=2":             "must be a rule",
		"FREQ=MONTHLY;BYDAY=53TU;COUNT=2":                  "must use BYDAY", // The library would panic.
		"FREQ=MONTHLY;BYDAY=MO,2TU;COUNT=2":                "must use BYDAY",
		"FREQ=DAILY;INTERVAL=7;BYDAY=MO;COUNT=2":           "must use BYDAY",
		"FREQ=MONTHLY;BYDAY=2TU;BYMONTHDAY=1;COUNT=2":      "BYMONTHDAY only",
		"FREQ=MONTHLY;INTERVAL=12;BYMONTHDAY=30;COUNT=2":   "1 to 28",
		"FREQ=WEEKLY;INTERVAL=9223372036854775807;COUNT=2": "within 366 days",
		"FREQ=MONTHLY;COUNT=14":                            "within 366 days",
		"FREQ=DAILY;COUNT=9223372036854775807":             "2 to 53",
		"FREQ=DAILY;UNTIL=99991231T000000Z":                "2 to 53",
		"FREQ=DAILY;UNTIL=20200101T000000Z":                "2 to 53",
		"FREQ=DAILY;COUNT=2;UNTIL=20260301T000000Z":        "either a count or an end date",
		"FREQ=DAILY;UNTIL=20260301":                        "in UTC",
		"FREQ=MONTHLY;BYDAY=-1FR;COUNT=2":                  "2026-02-27T19:00",
		strings.Repeat("FREQ=DAILY;", 12):                  "128 bytes",
	} {
		if _, _, err := expand(rule, secondTuesday); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", rule, err, want)
		}
	}
}
