package meetups

import (
	"fmt"
	"time"

	ics "github.com/arran4/golang-ical"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Each date is exported as a separate VEVENT in UTC. An RRULE would be shorter, but the user's RSVP
// differs from date to date, and calendar apps handle exceptions and daylight saving gaps inconsistently.

// refreshInterval is the suggested polling interval of a feed (REFRESH-INTERVAL in RFC 7986).
const refreshInterval = "PT1H"

func download(v *entity.View, req *pb.DownloadMeetupRequest) (*pb.DownloadMeetupResponse, error) {
	post, g, err := find(v, req.Seq)
	if err != nil {
		return nil, err
	}
	numbers := g.upcoming(v)
	if req.Date != 0 || len(numbers) == 0 {
		numbers = []uint32{max(req.Date, 1)}
	}
	reader := conversation.NewReader(v, v.Caller())
	file := ics.NewCalendarFor("Kith")
	for i, number := range numbers {
		d, err := g.date(number)
		if err != nil {
			return nil, err
		}
		item := d.show(v, reader, post, 1)
		if i > 0 && len(numbers)*entity.EncodedSize(item) > entity.MaxPageBytes {
			item.Description = "" // The response must fit in one frame.
		}
		add(file, item, "")
	}
	return &pb.DownloadMeetupResponse{Calendar: file.Serialize(ics.WithNewLineWindows)}, nil
}

// subscription renders items as an iCalendar feed. The output is deterministic, so it changes only when
// the items do.
func subscription(name string, items []*pb.MeetupItem, client string) string {
	file := ics.NewCalendarFor("Kith")
	file.SetName(name)
	file.SetRefreshInterval(refreshInterval)
	file.SetXPublishedTTL(refreshInterval)
	for _, item := range items {
		add(file, item, client)
	}
	return file.Serialize(ics.WithNewLineWindows)
}

// add appends a VEVENT for item. It omits all user names and IDs, because the file is shared with the
// user's calendar provider.
func add(file *ics.Calendar, item *pb.MeetupItem, client string) {
	e := file.AddEvent(fmt.Sprintf("%d-%d-%d@kith", item.ConversationId, item.Seq, item.Date))
	e.SetDtStampTime(time.UnixMilli(item.ChangedAt))
	e.SetSequence(sequence(item))
	e.SetStartAt(time.UnixMilli(item.StartsAt))
	e.SetEndAt(time.UnixMilli(item.EndsAt))
	e.SetSummary(item.Title)
	if item.Description != "" {
		e.SetDescription(item.Description)
	}
	if item.Address != "" {
		e.SetLocation(item.Address)
	}
	if client != "" {
		e.SetURL(fmt.Sprintf("%s#/t/%d/%d/%d", client, item.ConversationId, item.Seq, item.Date))
	}
	state := item.Mine.GetState()
	switch {
	case item.Cancelled:
		e.SetStatus(ics.ObjectStatusCancelled)
	case state == pb.Attendance_WAITING || state == pb.Attendance_MAYBE:
		e.SetStatus(ics.ObjectStatusTentative)
	default:
		e.SetStatus(ics.ObjectStatusConfirmed)
	}
	if item.Cancelled || state != pb.Attendance_GOING && !item.Organises {
		e.SetTimeTransparency(ics.TransparencyTransparent) // Show the time as free.
	}
}

// sequence returns the event's SEQUENCE, which increases when the meetup changes or the user gets a seat
// from the waitlist. Some calendar apps ignore updates unless it increases.
func sequence(item *pb.MeetupItem) int {
	if item.Mine.GetState() == pb.Attendance_WAITING {
		return 2 * int(item.Revision)
	}
	return 2*int(item.Revision) + 1
}
