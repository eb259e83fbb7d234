package meetups

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var newYear = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestDates_KeepLocalTime(t *testing.T) {
	for _, c := range []struct {
		name, zone, starts string
		rule               string
		want               []string
	}{
		{"the clocks go forward", "Europe/Berlin", "2026-03-28T10:00", "FREQ=DAILY", []string{"03-28 10:00 +0100", "03-29 10:00 +0200"}},
		{
			"a later date in the skipped hour",
			"Europe/Berlin",
			"2026-03-28T02:30",
			"FREQ=DAILY",
			[]string{"03-28 02:30 +0100", "03-29 03:30 +0200", "03-30 02:30 +0200"},
		},
		{
			"the same west of Greenwich",
			"America/New_York",
			"2026-03-07T02:30",
			"FREQ=DAILY",
			[]string{"03-07 02:30 -0500", "03-08 03:30 -0400", "03-09 02:30 -0400"},
		},
		{
			"the first of a doubled hour",
			"Europe/Berlin",
			"2026-10-18T02:30",
			"FREQ=WEEKLY",
			[]string{"10-18 02:30 +0200", "10-25 02:30 +0200", "11-01 02:30 +0100"},
		},
		{
			"the same in the south, by half an hour",
			"Australia/Lord_Howe",
			"2026-04-04T01:45",
			"FREQ=DAILY",
			[]string{"04-04 01:45 +1100", "04-05 01:45 +1100", "04-06 01:45 +1030"},
		},
		{
			"every other month",
			"Asia/Shanghai",
			"2026-10-28T19:00",
			"FREQ=MONTHLY;INTERVAL=2",
			[]string{"10-28 19:00 +0800", "12-28 19:00 +0800", "02-28 19:00 +0800"},
		},
		{
			"the second Tuesday",
			"UTC",
			"2026-01-13T19:00",
			"FREQ=MONTHLY;BYDAY=2TU",
			[]string{"01-13 19:00 +0000", "02-10 19:00 +0000", "03-10 19:00 +0000", "04-14 19:00 +0000"},
		},
		{"every other Tuesday", "Europe/Berlin", "2026-03-17T19:00", "FREQ=WEEKLY;INTERVAL=2;BYDAY=TU", []string{"03-17 19:00 +0100", "03-31 19:00 +0200"}},
		{"the last Friday, from a fourth one", "UTC", "2026-04-24T19:00", "FREQ=MONTHLY;BYDAY=-1FR", []string{"04-24 19:00 +0000", "05-29 19:00 +0000"}},
		{"the last day", "UTC", "2026-01-31T19:00", "FREQ=MONTHLY;BYMONTHDAY=-1", []string{"01-31 19:00 +0000", "02-28 19:00 +0000"}},
		{
			"local weekdays, in lower case",
			"Pacific/Auckland",
			"2026-01-06T08:00",
			"rrule:freq=weekly;byday=tu,th",
			[]string{"01-06 08:00 +1300", "01-08 08:00 +1300", "01-13 08:00 +1300"},
		},
		{
			"the last Saturday",
			"UTC",
			"2026-01-31T19:00",
			"FREQ=MONTHLY;BYDAY=-1SA",
			[]string{"01-31 19:00 +0000", "02-28 19:00 +0000", "03-28 19:00 +0000", "04-25 19:00 +0000", "05-30 19:00 +0000"},
		},
	} {
		dates, _, err := datesOf(newYear, &pb.CreateMeetupRequest{
			Zone: c.zone, Starts: c.starts, Ends: c.starts[:len("2026-01-01T")] + "23:00",
			Recurrence: fmt.Sprintf("%s;COUNT=%d", c.rule, len(c.want)),
		})
		var got []string
		for _, d := range dates {
			got = append(got, time.UnixMilli(d.StartsAt).In(entity.Zone(c.zone)).Format("01-02 15:04 -0700"))
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q and %v, want %q", c.name, got, err, c.want)
		}
	}
}

func TestDates_FirstReminderUsesLocalTime(t *testing.T) {
	berlin := entity.Zone("Europe/Berlin")
	for starts, want := range map[string]time.Duration{"2026-03-29T10:00": 23 * time.Hour, "2026-06-01T10:00": day, "2026-10-25T10:00": 25 * time.Hour} {
		at, _ := parse("starts", starts, berlin)
		times := stageTimes(&pb.Meetup_Date{StartsAt: at.UnixMilli()}, berlin)
		if first, second := at.Sub(times[0]), at.Sub(times[1]); first != want || second != time.Hour {
			t.Errorf("the reminders for %s come %v and %v before, want %v and 1h", starts, first, second, want)
		}
	}
}
