package meetups

import (
	"cmp"
	"crypto/hmac"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Size limits of a calendar feed. Past dates are dropped first, then the dates furthest in the future.
const maxCalendarDates, maxCalendarBytes = 500, 256 << 10

var calendars = entity.TableBy[pb.CalendarKey]()

func openCalendar(tx *entity.Tx, req *pb.OpenCalendarRequest) (*pb.OpenCalendarResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if req.TribeId != 0 && !user.Tribes.Has(tx, pb.OwnTribeKey{Conversation: req.TribeId}) {
		return nil, errCalendarTribeNotFound
	}
	calendars.Put(tx, pb.CalendarKey{Tribe: req.TribeId}, &pb.Calendar{At: tx.Now().UnixMilli(), Opened: tx.Emit(&pb.CalendarsChanged{})})
	return &pb.OpenCalendarResponse{}, nil
}

func listCalendars(v *entity.View, _ *pb.ListCalendarsRequest) (*pb.ListCalendarsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListCalendarsResponse{}
	if user.DeviceOnProbation(v, v.Caller().Device) { // An untrusted device could keep using a URL after it is signed out.
		return resp, nil
	}
	for key, row := range calendars.Scan(v, nil) {
		if endedByRestore(v, row) {
			continue
		}
		address := conversation.CalendarAddress{Owner: v.Self(), Tribe: key.Tribe, Secret: calendarSecret(v, key, row)}
		resp.Calendars = append(resp.Calendars, &pb.CalendarItem{TribeId: key.Tribe, Path: address.Path(), At: row.At})
	}
	return resp, nil
}

// endedByRestore reports whether a feed predates a restore that may have undone its revocation. A cutoff in the future
// comes from a wrong clock, and would also end new feeds.
func endedByRestore(v entity.Viewer, row *pb.Calendar) bool {
	cutoff := entity.SessionCutoff(v)
	return time.UnixMilli(row.At).Unix() <= cutoff && cutoff <= v.Now().Unix()
}

// calendarSecret derives the secret part of a feed URL. It includes the creation time, so that a URL is
// not reissued after a backup is restored or a user ID is reused.
func calendarSecret(v *entity.View, key pb.CalendarKey, row *pb.Calendar) [conversation.CalendarSecretBytes]byte {
	return [conversation.CalendarSecretBytes]byte(v.KeyedHash(
		"calendar"+v.Policy().LinkSecret,
		entity.JoinCursor(v.Self().ID, key.Tribe, row.Opened, uint64(row.At)),
	))
}

func closeCalendar(tx *entity.Tx, req *pb.CloseCalendarRequest) (*pb.CloseCalendarResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	endCalendar(tx, req.TribeId)
	return &pb.CloseCalendarResponse{}, nil
}

func onDialogLeft(tx *entity.Tx, e *pb.DialogLeft) error {
	endCalendar(tx, e.ConversationId)
	return nil
}

func endCalendar(tx *entity.Tx, tribe uint64) {
	if key := (pb.CalendarKey{Tribe: tribe}); calendars.Has(tx, key) {
		calendars.Delete(tx, key)
		tx.EmitAnonymous(&pb.CalendarsChanged{})
	}
}

// onDeviceSignedOut revokes all calendar feeds when a device is forcibly signed out, because its holder
// may have copied the URLs.
func onDeviceSignedOut(tx *entity.Tx, e *pb.DeviceSignedOut) error {
	if !e.Replaced && !e.Voluntary {
		endCalendars(tx)
	}
	return nil
}

// beforeRecognizeDevice revokes all calendar feeds when the user reports an unrecognized device, even if
// it has already signed out.
func beforeRecognizeDevice(tx *entity.Tx, req *pb.RecognizeDeviceRequest) error {
	if req.Stranger {
		endCalendars(tx)
	}
	return nil
}

func endCalendars(tx *entity.Tx) {
	if len(user.LatestFirst(calendars.Scan(tx, nil))) > 0 {
		calendars.DeleteAll(tx, nil)
		tx.EmitAnonymous(&pb.CalendarsChanged{})
	}
}

func calendarOwner(v *entity.View, req *pb.CalendarOwnerRequest) (*pb.CalendarOwnerResponse, error) {
	key := pb.CalendarKey{Tribe: req.TribeId}
	account, _ := user.Accounts.Get(v)
	if row, ok := calendars.Get(v, key); ok && !user.IsErased(v) && !endedByRestore(v, row) && !user.ProviderSessionEnded(v) {
		if right := calendarSecret(v, key, row); hmac.Equal(right[:], req.Proof) {
			return &pb.CalendarOwnerResponse{UserId: account.GetUserId()}, user.RequireMet(v)
		}
	}
	return nil, conversation.ErrCalendarNotFound
}

// readCalendar renders a calendar feed. It fails if any tribe cannot be read, because calendar apps would
// delete the events missing from a partial feed.
func readCalendar(v *entity.View, req *pb.ReadCalendarRequest) (*pb.ReadCalendarResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	if req.TribeId == 0 {
		mine, err := recent(v, ofAllTribes(v)...)
		return &pb.ReadCalendarResponse{Calendar: subscription("Kith", comingFirst(v, mine), req.Client)}, err
	}
	tribe, err := entity.Ask[*pb.GetTribeResponse](v, &pb.GetTribeRequest{ConversationId: req.TribeId})
	if err != nil {
		return nil, err
	}
	// Put the user's own dates first, so that other dates cannot crowd them out.
	var mine, others []*pb.MeetupItem
	var err2 error
	entity.Together(v,
		func() {
			mine, err = recent(v, &pb.ListMeetupsRequest{ConversationId: req.TribeId, Limit: maxPage, Mine: true})
		},
		func() { others, err2 = recent(v, &pb.ListMeetupsRequest{ConversationId: req.TribeId, Limit: maxPage}) },
	)
	others = slices.DeleteFunc(others, func(item *pb.MeetupItem) bool {
		return slices.ContainsFunc(mine, func(own *pb.MeetupItem) bool { return own.Seq == item.Seq && own.Date == item.Date })
	})
	return &pb.ReadCalendarResponse{Calendar: subscription(tribe.Name, comingFirst(v, append(mine, others...)), req.Client)}, cmp.Or(err, err2)
}

// recent returns the upcoming dates that the requests select. It includes recently ended dates if
// everything fits in a feed.
func recent(v *entity.View, each ...*pb.ListMeetupsRequest) ([]*pb.MeetupItem, error) {
	withPast := make([]*pb.ListMeetupsRequest, len(each))
	for i, one := range each {
		withPast[i] = proto.CloneOf(one)
		withPast[i].Recent = true
	}
	entity.PrefetchTogether(v, func() { collect(v, withPast, maxCalendarDates) }, func() { collect(v, each, maxCalendarDates) })
	all, full, err := collect(v, withPast, maxCalendarDates)
	if full && all[0].StartsAt <= v.Now().UnixMilli() {
		all, _, err = collect(v, each, maxCalendarDates)
	}
	return all, err
}

// comingFirst moves upcoming dates ahead of past dates, and truncates the list to fit in a feed.
func comingFirst(v entity.Viewer, items []*pb.MeetupItem) []*pb.MeetupItem {
	var coming, past []*pb.MeetupItem
	for _, item := range items {
		if item.EndsAt > v.Now().UnixMilli() {
			coming = append(coming, item)
		} else {
			past = append(past, item)
		}
	}
	items, _ = truncateToFit(append(coming, past...), maxCalendarDates)
	return items
}
