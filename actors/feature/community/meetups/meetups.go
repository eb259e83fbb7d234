// Package meetups implements tribe events with RSVPs. A meetup is a post, with rows for its
// dates and attendees. It therefore needs no audience, comments, reports, sharing, search or erasure of its own.
//
// meetups.go creates and edits meetups, recurrence.go expands rules, seats.go manages seats and
// waiting lists, attendees.go lists attendees and checks them in, and queries.go reads meetups.
// timer.go sends reminders and expires data. cleanup.go handles deleted posts and departed members.
// calendars.go and icalendar.go serve calendar feeds.
package meetups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo"
)

// Feature is the meetups feature.
var Feature = entity.Feature{Name: "meetups", Parts: []entity.Part{
	conversation.Content(entityType, conversation.ContentRules{}), // Clients cannot send this entity type directly.
	entity.Command(create),
	entity.Command(change),
	entity.Command(move),
	entity.Command(cancel),
	entity.Query(get),
	entity.Query(list),
	entity.Query(listRest),
	entity.Query(mine),

	entity.Command(answer),
	entity.Command(removeAttendee),
	entity.Query(attendees),
	entity.Query(maySeeAttendee),
	entity.Command(checkIn),

	entity.Command(tick),
	entity.Command(notifyPage),

	entity.After(onMemberLeft),
	entity.After(onMemberRemoved),
	entity.Before(beforeForgetPerson),
	entity.Command(abandon),
	entity.After(onPostChanged),
	entity.After(onPersonBlocked),
	entity.Command(applyBlock),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Command(dropPage),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Query(download),
	entity.Command(openCalendar),
	entity.Query(listCalendars),
	entity.Command(closeCalendar),
	entity.Query(calendarOwner),
	entity.Query(readCalendar),
	entity.After(onDeviceSignedOut),
	entity.Before(beforeRecognizeDevice),
	entity.After(onDialogLeft),
}}

// Length limits in characters. The title and description limits match Discord's.
const (
	maxTitleChars       = 100
	maxDescriptionChars = 1000
	maxAddressChars     = 300 // leaves room for directions
)

const (
	// maxSeats equals the maximum size of a tribe.
	maxSeats = 100_000
	// maxGuests limits the guests per attendee, and therefore the waitlist promotions that one
	// cancellation can cause.
	maxGuests = 10
	// areaResolution is the H3 resolution of a meetup's area. At about 0.7 km², a cell identifies a
	// neighborhood but not a building.
	areaResolution = 8

	// maxUpcoming limits a tribe's upcoming meetups, and matches Discord's limit. Meetups with a restricted
	// audience are counted separately, because moderators cannot delete them.
	maxUpcoming = 100
	// maxOpen limits a tribe's upcoming, recently ended and recently canceled meetups combined. Every List
	// call scans them.
	maxOpen = 300
	// maxOpenOfMember limits one member's share of maxOpen. Moderators are exempt.
	maxOpenOfMember = 20
	// keptForModerators is the number of slots in maxUpcoming and maxOpen that are reserved for moderators.
	keptForModerators = 20
	// keptForFirsts is the number of additional slots reserved for members who have no open meetup.
	keptForFirsts = 20
)

// entityType is the text entity type that marks a post as a meetup. The entity covers the title.
const entityType = "meetup"

var addresses = entity.TableBy[pb.MeetupAddressKey]()

// meetup pairs a Meetup row with its post's seq. In commands, the row is a copy that is safe to modify.
type meetup struct {
	*pb.Meetup
	seq uint64
}

func create(tx *entity.Tx, req *pb.CreateMeetupRequest) (*pb.CreateMeetupResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if err := mayOrganise(tx, me, req.Readers.GetKind() > pb.Readers_MEMBERS); err != nil {
		return nil, err
	}
	g := meetup{Meetup: &pb.Meetup{
		Organiser: me.Number, Zone: req.Zone, Area: req.Area, Seats: req.Seats, Guests: req.Guests,
	}}
	if g.Dates, g.Recurrence, err = datesOf(tx.Now(), req); err != nil {
		return nil, err
	}
	content, err := text(tx, req.Title, req.Description)
	if err := cmp.Or(err, g.validate(), requireInTime(tx, g.Dates[len(g.Dates)-1], tx.Now(), conversation.Of(tx).AutoDeleteSeconds)); err != nil {
		return nil, err
	}
	if g.seq, err = conversation.Publish(tx, &pb.MessageSent{Content: content}, req.Readers); err != nil {
		return nil, err
	}
	if err := g.setAddress(tx, req.Address); err != nil {
		return nil, err
	}
	g.announce(tx)
	return &pb.CreateMeetupResponse{Seq: g.seq}, nil
}

func mayOrganise(tx *entity.Tx, me *pb.Member, forFewer bool) error {
	info := conversation.Of(tx)
	if info.Type != pb.Conversation_TRIBE {
		return errMeetupsNotSupported
	}
	if err := conversation.RequireRight(tx, me, pb.Right_ORGANISE); err != nil {
		return err
	}
	if info.Visibility != pb.Conversation_HIDDEN { // A meetup would tell strangers where and when to find a minor.
		if standing, err := user.QueryStatus(tx, me.UserId); err != nil || standing.Minor {
			return cmp.Or[error](err, errMeetupOrganizerUnderage)
		}
	}
	all := 0
	coming := 0
	own := 0
	for key, row := range conversation.OpenMeetups.Scan(tx, nil) {
		all++
		if row.EndsAt > tx.Now().UnixMilli() && conversation.IsRestrictedPost(tx, key.Seq) == forFewer && !isFullyCancelled(tx, key.Seq) {
			coming++
		}
		if row.Organiser == me.Number {
			own++
		}
	}
	moderates := conversation.Can(tx, me, pb.Right_DELETE_MESSAGES)
	if !moderates {
		kept := keptForModerators + min(own, 1)*keptForFirsts
		all = all + kept
		coming = coming + kept
	}
	switch {
	case own >= maxOpenOfMember && !moderates:
		return errTooManyOwnMeetups.With(maxOpenOfMember)
	case coming >= maxUpcoming || all >= maxOpen:
		return errTooManyMeetups
	}
	return nil
}

// isFullyCancelled reports whether all of a meetup's remaining dates are canceled.
func isFullyCancelled(v entity.Viewer, seq uint64) bool {
	row, _ := conversation.Meetups.Get(v, pb.MeetupKey{Seq: seq})
	return row.GetLastEndsAt() <= v.Now().UnixMilli()
}

// text validates a meetup's title and description, and combines them into text content that any client can
// display.
func text(v entity.Viewer, title, description string) (*pb.Content, error) {
	title, description = strings.TrimSpace(title), strings.TrimSpace(description)
	if title == "" || strings.ContainsFunc(title, user.IsLayoutControl) {
		return nil, errInvalidMeetupTitle
	}
	all := &pb.Text{
		Text:     strings.TrimSpace(title + "\n" + description),
		Entities: []*pb.TextEntity{{Type: entityType, Length: uint32(conversation.UTF16Units(title))}},
	}
	content := &pb.Content{Type: &pb.Content_Text{Text: all}}
	return content, cmp.Or(
		conversation.ValidateTextField("title", title, maxTitleChars),
		conversation.ValidateTextField("description", description, maxDescriptionChars),
		conversation.ValidateContent(v, content, entityType))
}

// parseText extracts the title and description from a meetup's post.
func parseText(post *entity.Event) (title, description string) {
	title, description, _ = strings.Cut(conversation.PlainText(post.Body.(*pb.MessageSent).Content), "\n")
	return title, description
}

func (g meetup) validate() error {
	switch area, ok := geo.Parse(g.Area); {
	case g.Area != "" && (!ok || area.Res() != areaResolution || area.String() != g.Area):
		return entity.ErrFieldInvalid.With("area", fmt.Sprintf("must be a lowercase H3 cell of resolution %d", areaResolution))
	case g.Seats > maxSeats:
		return errTooManySeats.With(maxSeats)
	case g.Guests > maxGuests:
		return errGuestLimitTooHigh.With(maxGuests)
	case g.Seats != 0 && g.Guests >= g.Seats: // A party that can never fit would block the waitlist.
		return errGuestLimitExceedsSeats
	}
	return nil
}

func (g meetup) addressKey() pb.MeetupAddressKey {
	return pb.MeetupAddressKey{Seq: g.seq, Member: g.Organiser}
}

func (g meetup) address(v entity.Viewer) string {
	row, _ := addresses.Get(v, g.addressKey())
	return row.GetAddress()
}

func (g meetup) setAddress(tx *entity.Tx, address string) error {
	address = strings.TrimSpace(address)
	if address == "" {
		addresses.Delete(tx, g.addressKey())
		return nil
	}
	addresses.Put(tx, g.addressKey(), &pb.MeetupAddress{Address: address})
	return cmp.Or(
		conversation.ValidateTextField("address", address, maxAddressChars),
		conversation.RequireContent(tx, pb.TextContent(address)))
}

// announce stores a new or changed meetup and emits MeetupChanged.
func (g meetup) announce(tx *entity.Tx) {
	g.Revision = g.Revision + 1
	g.ChangedAt = tx.Now().UnixMilli()
	g.LastEndsAt = 0
	for _, date := range g.Dates {
		if !date.Cancelled {
			g.LastEndsAt = max(g.LastEndsAt, date.EndsAt)
		}
	}
	g.runDue(tx)
	tx.EmitAnonymous(&pb.MeetupChanged{Seq: g.seq})
}

func change(tx *entity.Tx, req *pb.ChangeMeetupRequest) (*pb.ChangeMeetupResponse, error) {
	post, g, err := requireEditor(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	coming := g.upcoming(tx)
	if len(coming) == 0 {
		return nil, errMeetupOver
	}
	old := proto.CloneOf(g.Meetup)
	address := g.address(tx)
	title, description := parseText(post)
	g.Area = or(req.Area, g.Area)
	g.Seats = or(req.Seats, g.Seats)
	g.Guests = or(req.Guests, g.Guests)
	content, err := text(tx, or(req.Title, title), or(req.Description, description))
	if err := cmp.Or(err, g.validate(), g.requireSeats(tx, coming)); err != nil {
		return nil, err
	}
	if req.Address != nil {
		if err := g.setAddress(tx, *req.Address); err != nil {
			return nil, err
		}
	}
	moved := g.Area != old.Area || g.address(tx) != address
	reworded := conversation.EditContent(tx, post, content) != 0
	if moved {
		g.notifyAttendees(tx, pb.PostNotice_RESCHEDULED, coming...)
	}
	if moved || reworded || !proto.Equal(old, g.Meetup) {
		g.announce(tx)
	}
	return &pb.ChangeMeetupResponse{}, nil
}

// or returns *set, or otherwise if set is nil.
func or[T any](set *T, otherwise T) T {
	if set != nil {
		return *set
	}
	return otherwise
}

// requireSeats returns an error if any of the dates has more seats taken than the new capacity. Lowering
// the capacity never removes attendees.
func (g meetup) requireSeats(tx *entity.Tx, dates []uint32) error {
	for _, number := range dates {
		if taken := g.on(number).tally(tx).Going; g.Seats != 0 && taken > g.Seats {
			return errSeatsAlreadyTaken.With(taken)
		}
	}
	return nil
}

func move(tx *entity.Tx, req *pb.MoveMeetupRequest) (*pb.MoveMeetupResponse, error) {
	post, g, err := requireEditor(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	d, err := g.upcomingDate(tx, req.Date)
	if err != nil {
		return nil, err
	}
	starts, ends, err := span(tx.Now(), g.Zone, req.Starts, req.Ends)
	if err != nil {
		return nil, err
	}
	to := newDate(tx.Now(), starts, ends)
	i := int(d.number) - 1
	switch {
	case to.StartsAt == d.StartsAt && to.EndsAt == d.EndsAt:
		return &pb.MoveMeetupResponse{}, nil
	case i > 0 && to.StartsAt <= g.Dates[i-1].StartsAt, i+1 < len(g.Dates) && to.StartsAt >= g.Dates[i+1].StartsAt:
		return nil, errMeetupDateOutOfOrder
	}
	if err := requireInTime(tx, to, tx.EventTime(post), post.Body.(*pb.MessageSent).AutoDeleteSeconds); err != nil {
		return nil, err
	}
	g.Dates[i] = to
	g.notifyAttendees(tx, pb.PostNotice_RESCHEDULED, d.number)
	g.announce(tx)
	return &pb.MoveMeetupResponse{}, nil
}

func cancel(tx *entity.Tx, req *pb.CancelMeetupRequest) (*pb.CancelMeetupResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	post, g, err := find(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if !g.mayCancel(tx, me) {
		return nil, errMeetupCancelDenied
	}
	dates := g.upcoming(tx)
	if req.Date != 0 {
		if _, err := g.date(req.Date); err != nil {
			return nil, err
		}
		dates = slices.DeleteFunc(dates, func(number uint32) bool { return number != req.Date })
	}
	if len(dates) > 0 && me.Number != g.Organiser {
		conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED, UserId: post.By, Seq: g.seq, Name: "meetup_cancelled", To: "true"})
	}
	g.cancelDates(tx, dates)
	return &pb.CancelMeetupResponse{}, nil
}

func (g meetup) mayCancel(v entity.Viewer, me *pb.Member) bool {
	return me != nil && (me.Number == g.Organiser || conversation.Can(v, me, pb.Right_DELETE_MESSAGES))
}

func (g meetup) cancelDates(tx *entity.Tx, dates []uint32) {
	if len(dates) == 0 {
		return
	}
	for _, number := range dates {
		g.on(number).Cancelled = true
	}
	g.notifyAttendees(tx, pb.PostNotice_CANCELLED, dates...)
	g.announce(tx)
}

// find returns a meetup and its post, or an error if the caller cannot read it.
func find(v entity.Viewer, seq uint64) (*entity.Event, meetup, error) {
	post, _, err := conversation.Post(v, seq)
	if err != nil {
		return nil, meetup{}, err
	}
	g, ok := load(v, seq)
	if !ok {
		return nil, g, errMeetupNotFound.With(seq)
	}
	return post, g, nil
}

// load returns the meetup at seq without checking access.
func load(v entity.Viewer, seq uint64) (g meetup, ok bool) {
	row, ok := conversation.Meetups.Get(v, pb.MeetupKey{Seq: seq})
	if _, changes := v.(*entity.Tx); changes {
		row = proto.CloneOf(row)
	}
	return meetup{row, seq}, ok
}

// requireOrganiser is like find, but also requires the caller to be the organizer and a current member.
func requireOrganiser(tx *entity.Tx, seq uint64) (*entity.Event, meetup, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, meetup{}, err
	}
	post, g, err := find(tx, seq)
	if err == nil && me.Number != g.Organiser {
		err = errNotMeetupOrganizer
	}
	return post, g, err
}

// requireEditor is like requireOrganiser, but also requires the SEND and ORGANISE rights, because edits
// are visible to all readers.
func requireEditor(tx *entity.Tx, seq uint64) (*entity.Event, meetup, error) {
	post, g, err := requireOrganiser(tx, seq)
	if err != nil {
		return nil, g, err
	}
	me, _ := conversation.Member(tx, post.By)
	return post, g, cmp.Or(conversation.RequireRight(tx, me, pb.Right_SEND), conversation.RequireRight(tx, me, pb.Right_ORGANISE))
}
