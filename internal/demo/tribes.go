package demo

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/geo"
)

// harbour, in Sai Kung, is the location of all meetups. It is also the tribes' home until the town moves
// to a visitor.
var harbour = geo.Point{Lat: 22.381, Lng: 114.274}

const (
	harbourZone = "Asia/Hong_Kong"
	// These are the H3 resolutions of a tribe's home and a meetup's area.
	homeResolution, areaResolution = 6, 8
)

// readPostAction parses an action that is valid only for posts, and returns the users who perform it:
//
//	public: yes
//	image: chen dawn First light    an album item: uploader, scene and caption
//	when: Sunday 07:30 4h           makes the post a meetup on the next Sunday
//	about: Around the island.       this key and those below must follow "when"
//	address: The slipway
//	weeks: 8
//	seats: 3
//	going: chen lev tomas dana      attendees in RSVP order
func (s *Script) readPostAction(to *Line, l line, key, value string) (actors []string, err error) {
	switch m := to.Meetup; {
	case key == "public":
		to.Public = value == "yes"
	case key == "image":
		by, rest, _ := strings.Cut(value, " ")
		scene, caption, _ := strings.Cut(rest, " ")
		to.Images = append(to.Images, Line{By: by, Photo: scene, Text: caption})
		return []string{by}, requireScene(l, scene)
	case key == "when":
		to.Meetup, err = readWhen(l, value)
	case m != nil && key == "about":
		m.About = value
	case m != nil && key == "address":
		m.Address = value
	case m != nil && key == "going":
		m.Going, err = s.ids(l, value)
		return m.Going, err
	case m != nil && (key == "weeks" || key == "seats"):
		if _, err := fmt.Sscan(value, map[string]*uint32{"weeks": &m.Weeks, "seats": &m.Seats}[key]); err != nil {
			return nil, l.errorf("%q is not a number", value)
		}
	default:
		err = l.errorf("post action %q is unknown or must follow \"when\"", key)
	}
	return nil, err
}

func readWhen(l line, value string) (*Meetup, error) {
	var day, lasts string
	var hour, minute time.Duration
	_, err := fmt.Sscanf(value, "%s %d:%d %s", &day, &hour, &minute, &lasts)
	length, unread := time.ParseDuration(lasts)
	for weekday := range time.Saturday + 1 {
		if weekday.String() == day && err == nil && unread == nil {
			return &Meetup{Day: weekday, Begins: hour*time.Hour + minute*time.Minute, Lasts: length}, nil
		}
	}
	return nil, l.errorf("invalid format %q; expected a value such as \"Sunday 07:30 4h\"", value)
}

func (l *Line) readers() *pb.Readers {
	if l.Public {
		return &pb.Readers{Kind: pb.Readers_PUBLIC}
	}
	return nil
}

// createTribe creates a tribe with all its posts and comments, unless it already exists. Residents do not
// post in tribes after setup.
func (t *Town) createTribe(ctx context.Context, c *chat) error {
	founder := c.With[0]
	made := &pb.CreateTribeResponse{}
	err := t.call(ctx, founder, "Tribes.Create", &pb.CreateTribeRequest{
		RequestId: fmt.Sprintf("town %x", sha256.Sum256([]byte(c.Name)))[:maxRequestID],
		Name:      c.Name, Description: c.About, Rules: strings.Join(c.Rules, "\n"), Visibility: pb.Conversation_PUBLIC,
		Tags: c.Tags, Home: geo.At(harbour, homeResolution).String(),
	}, made)
	var refused *client.Error
	if errors.As(err, &refused) && refused.Name() == entity.Conflict.String() {
		c.id, err = t.find(ctx, founder, c.Name) // Created over a day ago, so the stored reply has expired.
		return err
	}
	if refused != nil && refused.Reason == "tribes_disabled" {
		return nil
	}
	if err != nil {
		return err
	}
	c.id = made.ConversationId
	there := &pb.ListPostsResponse{}
	if err := t.call(ctx, founder, "Posts.List", &pb.ListPostsRequest{ConversationId: c.id, Limit: 1}, there); err != nil || len(there.Posts) > 0 {
		return err
	}
	t.report(ctx, t.cover(ctx, c)) // Uploads may be disabled.
	if err := t.addMembers(ctx, c); err != nil {
		return err
	}
	if err := t.sendBacklog(ctx, c, len(c.Lines)); err != nil {
		return err
	}
	return t.setUpDialogs(ctx, c)
}

func (t *Town) cover(ctx context.Context, c *chat) error {
	if c.Cover == "" {
		return nil
	}
	media, err := t.upload(ctx, t.people[c.With[0]], c.Cover)
	if err != nil {
		return err
	}
	if c.Kind != "tribe" {
		return t.call(ctx, c.With[0], "Groups.Change", &pb.ChangeGroupRequest{ConversationId: c.id, Photo: &media.Ref}, &pb.ChangeGroupResponse{})
	}
	return t.call(ctx, c.With[0], "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: c.id, Cover: &media.Ref}, &pb.ChangeTribeResponse{})
}

func (t *Town) makeAlbum(ctx context.Context, c *chat, l *Line) (uint64, error) {
	made := &pb.CreateAlbumResponse{}
	req := &pb.CreateAlbumRequest{ConversationId: c.id, RequestId: rand.Text(), Title: l.Text, Shared: true, Readers: l.readers()}
	if err := t.call(ctx, l.By, "Albums.Create", req, made); err != nil {
		return 0, err
	}
	for _, p := range l.Images {
		media, err := t.upload(ctx, t.people[p.By], p.Photo)
		t.report(ctx, err)
		if err != nil { // Uploads may be disabled.
			break
		}
		item := &pb.Album_Item{Type: &pb.Album_Item_Image{Image: &pb.Image{Media: media, Caption: p.Text}}}
		add := &pb.AddToAlbumRequest{ConversationId: c.id, RequestId: rand.Text(), Seq: made.Seq, Items: []*pb.Album_Item{item}}
		if err := t.call(ctx, p.By, "Albums.Add", add, &pb.AddToAlbumResponse{}); err != nil {
			return 0, err
		}
	}
	return made.Seq, nil
}

// announce creates a meetup and sends the scripted RSVPs for its first date.
func (t *Town) announce(ctx context.Context, c *chat, l *Line) (uint64, error) {
	zone, err := time.LoadLocation(harbourZone)
	if err != nil {
		return 0, err
	}
	const layout = "2006-01-02T15:04"
	m := l.Meetup
	now := t.Now().In(zone)
	made := &pb.CreateMeetupResponse{}
	starts := time.Date(now.Year(), now.Month(), now.Day()+1+int(m.Day-now.Weekday()+6)%7, 0, 0, 0, 0, zone).Add(m.Begins)
	req := &pb.CreateMeetupRequest{
		ConversationId: c.id, RequestId: rand.Text(), Title: l.Text, Description: m.About, Readers: l.readers(), Seats: m.Seats, Address: m.Address,
		Starts: starts.Format(layout), Ends: starts.Add(m.Lasts).Format(layout), Zone: harbourZone, Area: geo.At(harbour, areaResolution).String(),
	}
	if m.Weeks > 0 {
		req.Recurrence = fmt.Sprintf("FREQ=WEEKLY;COUNT=%d", m.Weeks)
	}
	err = t.call(ctx, l.By, "Meetups.Create", req, made)
	for _, user := range m.Going {
		if err == nil {
			answer := &pb.AnswerMeetupRequest{ConversationId: c.id, RequestId: rand.Text(), Seq: made.Seq, State: pb.Attendance_GOING}
			err = t.call(ctx, user, "Meetups.Answer", answer, &pb.AnswerMeetupResponse{})
		}
	}
	return made.Seq, err
}

// moveTribes sets each tribe's home to the town's center, so that visitors find the tribes in their own
// area.
func (t *Town) moveTribes(ctx context.Context) (err error) {
	home := geo.At(*t.center, homeResolution).String()
	for _, c := range t.tribes {
		if c.id != 0 {
			err = errors.Join(
				err,
				t.callHTTP(
					ctx,
					t.people[c.With[0]],
					"Tribes.Change",
					&pb.ChangeTribeRequest{ConversationId: c.id, Home: &home},
					&pb.ChangeTribeResponse{},
				),
			)
		}
	}
	return err
}
