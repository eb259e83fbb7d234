package meetups

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// Default and maximum number of dates per page.
	defaultPage = 20
	maxPage     = 50
	// placesInList limits the waitlist entries that List scans per date to find the caller's position.
	placesInList = 30
)

func get(v *entity.View, req *pb.GetMeetupRequest) (*pb.GetMeetupResponse, error) {
	prefetch(v, []uint64{req.Seq})
	post, g, err := find(v, req.Seq)
	if err != nil {
		return nil, err
	}
	d, err := g.date(cmp.Or(req.Date, g.next(v)))
	if err != nil {
		return nil, err
	}
	return &pb.GetMeetupResponse{Meetup: d.show(v, conversation.NewReader(v, v.Caller()), post, maxWaiting)}, nil
}

// next returns the number of the next upcoming date, or of the last date if none is upcoming.
func (g meetup) next(v entity.Viewer) uint32 {
	return append(g.upcoming(v), uint32(len(g.Dates)))[0]
}

// show returns the date as the reader sees it, assuming that they can read the post. It scans up to places
// waitlist entries for their position.
func (d date) show(v *entity.View, reader *conversation.Reader, post *entity.Event, places uint32) *pb.MeetupItem {
	g := d.of
	me := reader.Member()
	item := &pb.MeetupItem{
		ConversationId: v.Self().ID, Seq: g.seq, Date: d.number, Dates: uint32(len(g.Dates)), By: post.By,
		StartsAt: d.StartsAt, EndsAt: d.EndsAt, Zone: g.Zone, Recurrence: g.Recurrence, Cancelled: d.isCancelled(v),
		Seats: g.Seats, Guests: g.Guests, Revision: g.Revision, ChangedAt: g.ChangedAt,
	}
	item.Title, item.Description = parseText(post)
	located := post.By == v.Caller().User || !isProtectedMinor(v, post.By)
	if located {
		item.Area = g.Area
	}
	if me == nil && !reader.CanVisit() {
		return item // An organizer who has left can read their post, but not its live counts.
	}
	t := d.tally(v)
	address := g.address(v)
	item.Tribe = conversation.Of(v).Name
	item.HasAddress = located && address != ""
	item.Going = t.Going
	item.Waiting = t.Waiting
	item.Maybe = t.Maybe
	if me == nil {
		return item
	}
	item.Member = true
	item.Organises = me.Number == g.Organiser
	item.MayCancel = d.isUpcoming(v) && g.mayCancel(v, me)
	item.Mine = d.attendance(v, me.Number, places)
	if item.Organises {
		item.Arrived = t.Arrived
	}
	// Only a seat for an upcoming date reveals the address.
	seated := item.Mine.GetState() == pb.Attendance_GOING
	if item.Organises || item.HasAddress && seated && d.isUpcoming(v) && g.mayAttend(v, reader) && mayReceiveAddress(v, post.By) {
		item.Address = address
	}
	return item
}

// prefetch prefetches the asks for reading and showing the meetups at seqs, in one round trip.
func prefetch(v *entity.View, seqs []uint64) {
	entity.Prefetch(v, slices.Values(seqs), len(seqs), func(seq uint64) {
		post := v.Event(seq)
		reader := conversation.NewReader(v, v.Caller())
		if post == nil || post.By == "" {
			return
		}
		entity.Together(v,
			func() { reader.CanRead(post) },
			func() { isProtectedMinor(v, post.By) },
			func() { reader.CanSeeUser(post.By) }, // This and the next one also cover mayReceiveAddress.
			func() { conversation.NewReader(v, v.Person(post.By)).CanSeeUser(v.Caller().User) },
		)
	})
}

// isProtectedMinor reports whether a meetup's location must be hidden because the organizer is a minor who
// does not know the caller, and the tribe is discoverable. This can happen when a hidden tribe later
// becomes visible.
func isProtectedMinor(v entity.Viewer, organiser string) bool {
	if organiser == "" || conversation.Of(v).Visibility == pb.Conversation_HIDDEN {
		return false
	}
	they, err := user.QueryStatus(v, organiser)
	return err != nil || they.Minor && !they.Knows
}

// mayReceiveAddress reports whether the caller may see an address entered by the organizer. Addresses are
// not moderated, so a minor sees one only if they know the organizer, or if the organizer is a moderator
// whom they have not blocked.
func mayReceiveAddress(v entity.Viewer, organiser string) bool {
	if organiser == v.Caller().User {
		return true
	}
	me, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: v.Caller().User, Towards: organiser})
	if err != nil || !me.Minor || me.Knows {
		return err == nil
	}
	m, _ := conversation.Member(v, organiser)
	return conversation.Can(v, m, pb.Right_DELETE_MESSAGES) && conversation.NewReader(v, v.Person(organiser)).CanSeeUser(v.Caller().User)
}

func list(v *entity.View, req *pb.ListMeetupsRequest) (*pb.ListMeetupsResponse, error) {
	return listPage(v, req, maxPage, entity.MaxPageBytes/2, entity.EncodedSize)
}

func listRest(v *entity.View, req *pb.ListRestOfMeetupsRequest) (resp *pb.ListMeetupsResponse, err error) {
	v.Unlimited(func() { // A calendar feed can exceed the smallest policy's budget.
		resp, err = listPage(v, cmp.Or(req.List, &pb.ListMeetupsRequest{}), maxCalendarDates, maxCalendarBytes, entity.Size)
	})
	return resp, err
}

// listPage returns a page that ends after maxDates, or once the sizes of its items exceed maxBytes.
func listPage(v *entity.View, req *pb.ListMeetupsRequest, maxDates uint32, maxBytes int, size func(proto.Message) int) (*pb.ListMeetupsResponse, error) {
	after, ok := entity.SplitCursor(req.Cursor, len(date{Meetup_Date: &pb.Meetup_Date{}}.position()))
	if req.Cursor != "" && !ok {
		return nil, entity.ErrInvalidCursor
	}
	resp := &pb.ListMeetupsResponse{}
	reader := conversation.NewReader(v, v.Caller())
	if !conversation.HasPosts(v) || reader.Member() == nil && (req.Mine || !reader.CanVisit()) {
		return resp, nil
	}
	limit := int(min(cmp.Or(req.Limit, defaultPage), maxDates))
	bytes := 0
	posts := map[uint64]*entity.Event{} // nil if the reader cannot read the post
	for _, d := range candidates(v, req, reader.Member().GetNumber()) {
		if slices.Compare(d.position(), after) <= 0 {
			continue
		}
		post, known := posts[d.of.seq]
		if !known {
			if e := v.Event(d.of.seq); e != nil && reader.CanRead(e) {
				post = e
			}
			posts[d.of.seq] = post
		}
		if post == nil {
			continue
		}
		if len(resp.Meetups) == limit || bytes > maxBytes {
			resp.Cursor = entity.JoinCursor(after...)
			break
		}
		item := d.show(v, reader, post, placesInList)
		resp.Meetups = append(resp.Meetups, item)
		bytes = bytes + size(item)
		after = d.position()
	}
	return resp, nil
}

// position returns the date's sort key in lists.
func (d date) position() []uint64 { return []uint64{uint64(d.StartsAt), d.of.seq, uint64(d.number)} }

// candidates returns the dates that match req, sorted. It prefetches the access checks, but does not
// apply them.
func candidates(v *entity.View, req *pb.ListMeetupsRequest, member uint32) (dates []date) {
	answered := map[uint64][]uint32{}
	if req.Mine {
		for key, row := range answers.Scan(v, pb.MeetupAnswerByMember(member)) {
			if mayCome(row.State) {
				answered[key.Seq] = append(answered[key.Seq], key.Date)
			}
		}
	}
	seqs := []uint64{req.Seq}
	if req.Seq == 0 {
		for key, row := range conversation.OpenMeetups.Scan(v, nil) {
			if (req.Recent || row.EndsAt > v.Now().UnixMilli()) && (!req.Mine || row.Organiser == member || answered[key.Seq] != nil) {
				seqs = append(seqs, key.Seq)
			}
		}
	}
	prefetch(v, seqs)
	for _, seq := range seqs {
		g, _ := load(v, seq)
		for i := range uint32(len(g.GetDates())) {
			switch d := g.on(i + 1); {
			case req.Mine && g.Organiser != member && !slices.Contains(answered[seq], d.number):
			case req.Once && (!d.isUpcoming(v) || len(dates) > 0 && dates[len(dates)-1].of.seq == seq):
			case req.Seq != 0, !d.isOver(v), req.Recent && d.Stage != pb.Meetup_Date_FORGOTTEN:
				dates = append(dates, d)
			}
		}
	}
	slices.SortFunc(dates, func(a, b date) int { return slices.Compare(a.position(), b.position()) })
	return dates
}

// mine runs on the user's entity, which stores no RSVPs, so it queries each of their tribes.
func mine(v *entity.View, _ *pb.MyMeetupsRequest) (*pb.MyMeetupsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	all, _, _ := collect(v, ofAllTribes(v), maxPage) // Return partial results if a tribe fails.
	page, _ := entity.TakePage(slices.All(all), maxPage, func(int) uint64 { return 0 })
	return &pb.MyMeetupsResponse{Meetups: page}, nil
}

// ofAllTribes returns a request for the user's own dates in each of their tribes.
func ofAllTribes(v *entity.View) (each []*pb.ListMeetupsRequest) {
	for key := range user.Tribes.Scan(v, nil) {
		each = append(each, &pb.ListMeetupsRequest{ConversationId: key.Conversation, Limit: maxPage, Mine: true})
	}
	return each
}

// collect merges the results of several List requests, and returns up to most of the earliest dates. full
// reports whether the count or size limit was reached. If a tribe fails, collect returns the other results
// along with the error. It needs no ask budget, because it continues only the few lists whose first
// page fits entirely.
func collect(v *entity.View, each []*pb.ListMeetupsRequest, most int) (all []*pb.MeetupItem, full bool, err error) {
	merge := func(pages []entity.Answer[*pb.ListMeetupsResponse]) {
		for _, said := range pages {
			all = append(all, said.Reply.GetMeetups()...)
			if said.Err != nil {
				err = said.Err
			}
		}
		slices.SortStableFunc(all, func(a, b *pb.MeetupItem) int { return cmp.Compare(a.StartsAt, b.StartsAt) })
		all, full = truncateToFit(all, most)
	}
	v.Unlimited(func() {
		pages := entity.AskAll[*pb.ListMeetupsResponse](v, each)
		merge(pages)
		var rest []*pb.ListRestOfMeetupsRequest
		for i, said := range pages {
			if page := said.Reply.GetMeetups(); said.Reply.GetCursor() != "" && (!full || page[len(page)-1].StartsAt < all[len(all)-1].StartsAt) {
				next := proto.CloneOf(each[i])
				next.Cursor = said.Reply.Cursor
				next.Limit = uint32(most - len(page))
				rest = append(rest, &pb.ListRestOfMeetupsRequest{ConversationId: next.ConversationId, List: next})
			}
		}
		merge(entity.AskAll[*pb.ListMeetupsResponse](v, rest))
	})
	return all, full, err
}

// truncateToFit cuts items off once they reach most entries or maxCalendarBytes, and reports whether
// either limit was reached.
func truncateToFit(items []*pb.MeetupItem, most int) (first []*pb.MeetupItem, full bool) {
	left := maxCalendarBytes
	for i, item := range items {
		left -= proto.Size(item)
		if left <= 0 || i+1 == most {
			return items[:i+1], true
		}
	}
	return items, false
}
