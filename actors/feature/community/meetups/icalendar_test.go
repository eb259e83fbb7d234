package meetups

import (
	"testing"

	ics "github.com/arran4/golang-ical"

	"kith.example/actors/pb"
)

func TestICalendar_SequenceGrowsOnSeatOrChange(t *testing.T) {
	file := ics.NewCalendar()
	for _, revision := range []uint32{1, 2} {
		for _, state := range []pb.Attendance_State{pb.Attendance_WAITING, pb.Attendance_GOING} {
			add(file, &pb.MeetupItem{Revision: revision, Mine: &pb.Attendance{State: state}}, "")
		}
	}
	before := ""
	for i, e := range file.Events() {
		now := e.GetProperty(ics.ComponentPropertySequence).Value
		if now <= before {
			t.Errorf("step %d has the sequence %s after %s", i, now, before)
		}
		before = now
	}
}
