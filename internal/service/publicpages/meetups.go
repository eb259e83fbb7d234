package publicpages

import (
	"cmp"
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/geo"
)

// occurrence is one date of a meetup. It has an area, but never an address or attendees.
type occurrence struct {
	Path, Title, When, Weekday, Zone, Seats string
	Starts, Ends                            time.Time
	Area                                    *point
	Cancelled, Repeats                      bool

	description string
}

// A point is the center of an area, rounded to about a kilometer.
type point struct{ Latitude, Longitude string }

func (p *point) String() string { return p.Latitude + ", " + p.Longitude }

func centerOf(cell string) *point {
	area, ok := geo.Parse(cell)
	if !ok {
		return nil
	}
	return &point{fmt.Sprintf("%.2f", area.Centre().Lat), fmt.Sprintf("%.2f", area.Centre().Lng)}
}

// dates returns the tribe's upcoming meetups.
func (req *Request) dates() (all []*occurrence, err *entity.Error) {
	found, err := query[*pb.ListMeetupsResponse](req, &pb.ListMeetupsRequest{ConversationId: req.Tribe, Limit: datesShown, Once: true})
	for _, one := range found.GetMeetups() {
		all = append(all, req.date(one))
	}
	return all, err
}

func (req *Request) meetup(p *post, seq uint64) *entity.Error {
	found, err := query[*pb.GetMeetupResponse](req, &pb.GetMeetupRequest{ConversationId: req.Tribe, Seq: seq})
	if err != nil {
		return err
	}
	g := found.Meetup
	p.Date = req.date(g)
	p.Title = g.Title
	p.words = g.Description
	p.Text = spans(&pb.Text{Text: g.Description})
	return nil
}

func (req *Request) date(g *pb.MeetupItem) *occurrence {
	zone := cmp.Or(entity.Zone(g.Zone), time.UTC)
	l := req.Language
	d := &occurrence{
		Path: req.path(g.Seq), Title: g.Title, Zone: zone.String(), Starts: time.UnixMilli(g.StartsAt).In(zone), Ends: time.UnixMilli(g.EndsAt).In(zone),
		Area: centerOf(g.Area), Cancelled: g.Cancelled, Repeats: g.Date < g.Dates, description: g.Description,
	}
	until := d.Ends.Format("15:04")
	if l.Day(d.Ends) != l.Day(d.Starts) {
		until = l.Day(d.Ends) + ", " + until
	}
	d.When = fmt.Sprintf("%s, %s – %s", l.Day(d.Starts), d.Starts.Format("15:04"), until)
	d.Weekday = l.weekdays[d.Starts.Weekday()]
	switch {
	case g.Seats == 0 || g.Cancelled:
	case g.Going >= g.Seats || g.Waiting > 0:
		d.Seats = l.Say("Full (waitlist open)")
	default:
		d.Seats = l.Count("Spots left: %d", int(g.Seats-g.Going))
	}
	return d
}
