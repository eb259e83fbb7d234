// Package places puts open groups and channels on a map, where adults can find them.
//
// The conversation's row holds its location (places.go). A district entity indexes candidates, and
// each query rechecks them (district.go). A place counts against the limit of the admin who added
// it (owner.go).
package places

import (
	"cmp"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/geo"
)

// Feature is public places. The feature nearby has the rules of districts.
var Feature = entity.Feature{Name: "places", Parts: []entity.Part{
	entity.Command(put),
	entity.Command(remove),
	entity.Query(get),
	entity.Command(refresh),
	entity.After(reviewNow[*pb.GroupChanged]),
	entity.After(reviewNow[*pb.RoleChanged]),
	entity.After(reviewNow[*pb.AdminsChanged]),
	entity.After(reviewLater[*pb.MemberLeft]),
	entity.After(reviewLater[*pb.MemberRemoved]),
	entity.After(reviewLater[*pb.SubscriberLeft]),
	entity.After(reviewLater[*pb.GroupDissolved]),
	entity.Before(reviewLater[*pb.InviteRequest]), // In a channel no event says that somebody has come.
	entity.Before(reviewLater[*pb.InviteAllRequest]),
	entity.Before(reviewLater[*pb.DecideJoinRequestRequest]),
	entity.Before(beforeJoin),
	entity.Before(beforeForgetPerson),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(updateDistrict),
	entity.Query(around),

	entity.Query(own),
	entity.Command(count),
	entity.After(onUserRestricted),
	entity.After(onAgeChanged),
}}

var enabled = policy.NewBool("places", false, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": true, "chatters": true, "dev": true, "bench": true},
	About:    "lets admins put open groups and channels on the map, where all adults can find them. The web client shows the map only if nearby is true, too."})

const (
	// maxAhead bounds how far ahead the end of a place can be. A later time is a mistake, such as microseconds.
	maxAhead = 366 * 24 * time.Hour
	// perDegree is the number of steps to which a degree is rounded. More decimals would only tell which device has made them.
	perDegree = 1e5
)

var placed = entity.OneRow[pb.PlaceLocation]()

func put(tx *entity.Tx, req *pb.PutPlaceRequest) (*pb.PutPlaceResponse, error) {
	if err := cmp.Or(requireOffered(tx), requireAdmin(tx)); err != nil {
		return nil, err
	}
	info := conversation.Of(tx)
	row := &pb.PlaceLocation{UserId: tx.Caller().User, Latitude: rounded(req.Latitude), Longitude: rounded(req.Longitude), Until: req.Until, Rank: rankOf(info.Members)}
	switch me, _ := conversation.Member(tx, row.UserId); {
	case me.Role < pb.Role_ADMIN: // It ends with their rank, of which this feature hears.
		return nil, entity.Errorf(entity.Denied, "only admins can put a conversation on the map")
	case info.JoinRule != pb.JoinRule_OPEN:
		return nil, entity.Errorf(entity.Denied, "only a group or a channel that anybody may join can be on the map")
	case exposesHistory(info):
		return nil, entity.Errorf(entity.Denied, "a group can be on the map only if its older messages are hidden from new members")
	case !pointOf(row).Valid():
		return nil, entity.Errorf(entity.Invalid, "latitude must be from -90 to 90, and longitude from -180 to 180")
	case pointOf(row) == geo.Point{}:
		return nil, entity.Errorf(entity.Invalid, "latitude and longitude are missing")
	case req.Until != 0 && (req.Until <= tx.Now().UnixMilli() || req.Until > tx.Now().Add(maxAhead).UnixMilli()):
		return nil, entity.Errorf(entity.Invalid, "a place must end in the future, and within a year")
	}
	if err := requireRoom(tx); err != nil {
		return nil, err
	}
	if old, _ := placed.Get(tx); !proto.Equal(old, row) {
		putRow(tx, row)
		tx.EmitAnonymous(&pb.PlaceChanged{})
	}
	return &pb.PutPlaceResponse{}, nil
}

// exposesHistory reports whether a stranger who joins a group could read what its members wrote among themselves. The posts
// of a channel are written for whoever comes.
func exposesHistory(info *pb.Conversation) bool {
	return info.GetType() == pb.Conversation_GROUP && !info.HistoryHidden
}

func requireOffered(v entity.Viewer) error {
	if !enabled.Of(v) {
		return entity.Errorf(entity.Unsupported, "places are not offered here")
	}
	return nil
}

func requireAdmin(tx *entity.Tx) error {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return err
	}
	if conversation.Of(tx).Type == pb.Conversation_TRIBE {
		return entity.Errorf(entity.Invalid, "a tribe is on the map at its home area, if strangers can see it (Tribes.Change)")
	}
	if is := conversation.Of(tx).Type; is != pb.Conversation_GROUP && is != pb.Conversation_CHANNEL {
		return entity.Errorf(entity.Invalid, "this conversation is neither a group nor a channel")
	}
	if conversation.Of(tx).ParentId != 0 {
		return entity.Errorf(entity.Invalid, "a group of a tribe is only for its members, so it cannot be on the map")
	}
	return conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS)
}

// rounded never returns -0, which a row has in memory and loses on the disk.
func rounded(degrees float64) float64 { return math.Round(degrees*perDegree)/perDegree + 0 }

func pointOf(row *pb.PlaceLocation) geo.Point {
	return geo.Point{Lat: row.Latitude, Lng: row.Longitude}
}

// remove also works where places are no longer offered.
func remove(tx *entity.Tx, _ *pb.RemovePlaceRequest) (*pb.RemovePlaceResponse, error) {
	if err := requireAdmin(tx); err != nil {
		return nil, err
	}
	if placed.Has(tx) {
		putRow(tx, nil)
		announce(tx)
	}
	return &pb.RemovePlaceResponse{}, nil
}

// get does not wait for timers and tells, so a place is in no answer from the commit on that ends it.
func get(v *entity.View, req *pb.GetPlaceRequest) (*pb.GetPlaceResponse, error) {
	row, ok := placed.Get(v)
	if !ok || !enabled.Of(v) || !isStillValid(v, row) {
		return &pb.GetPlaceResponse{}, nil
	}
	if _, here := conversation.Member(v, v.Caller().User); !here && requireReader(v) != nil { // As on the map.
		return &pb.GetPlaceResponse{}, nil
	}
	info := conversation.Of(v)
	return &pb.GetPlaceResponse{Place: &pb.Place{
		ConversationId: req.ConversationId, Type: info.Type, Name: info.Name, Members: info.Members,
		Latitude: row.Latitude, Longitude: row.Longitude, Until: row.Until,
	}}, nil
}

// isStillValid reports whether a place may stay. A dissolved conversation has no admins.
func isStillValid(v entity.Viewer, row *pb.PlaceLocation) bool {
	by, _ := conversation.Member(v, row.UserId)
	info := conversation.Of(v)
	return by.GetRole() >= pb.Role_ADMIN && info.GetJoinRule() == pb.JoinRule_OPEN && !exposesHistory(info) && (row.Until == 0 || row.Until > v.Now().UnixMilli())
}

// refresh may run early.
func refresh(tx *entity.Tx, req *pb.RefreshPlaceRequest) (*pb.RefreshPlaceResponse, error) {
	if req.Gone {
		announce(tx)
	}
	review(tx, req.Unfit)
	return &pb.RefreshPlaceResponse{}, nil
}

// review ends a place that cannot stay, or that of an unfit user, and gives any other its rank.
func review(tx *entity.Tx, unfit uint64) {
	switch row, ok := placed.Get(tx); {
	case !ok:
	case !isStillValid(tx, row) || userOf(tx, row).ID == unfit:
		putRow(tx, nil)
		announce(tx)
	default:
		row = row.CloneVT()
		row.Rank = rankOf(conversation.Of(tx).Members)
		putRow(tx, row)
	}
}

func announce(tx *entity.Tx) {
	if info := conversation.Of(tx); info.GetMembers() > 0 && info.DissolvedAt == 0 {
		tx.EmitAnonymous(&pb.PlaceChanged{})
	}
}

// putRow stores the row, or deletes it for nil. It tells districts and users what is new to them, and sets the timer.
func putRow(tx *entity.Tx, row *pb.PlaceLocation) {
	old, _ := placed.Get(tx)
	if old.GetUserId() != row.GetUserId() {
		tellUser(tx, old, true)
		tellUser(tx, row, false)
	}
	if old == nil || row == nil || old.Rank != row.Rank || districtOf(tx, old) != districtOf(tx, row) {
		tellDistrict(tx, old, true)
		tellDistrict(tx, row, false)
	}
	if row == nil {
		placed.Delete(tx)
	} else if !proto.Equal(old, row) {
		placed.Put(tx, row)
	}
	switch {
	case tx.IsTell() && row.GetUntil() == old.GetUntil(): // A timer names its caller, and that of a tell may have been erased.
	case row.GetUntil() != 0:
		tx.TellAt(nil, time.UnixMilli(row.Until), &pb.RefreshPlaceRequest{})
	case old.GetUntil() != 0:
		tx.CancelTimer(nil, &pb.RefreshPlaceRequest{})
	}
}

// reviewNow runs after an event that is emitted when the rows have changed.
func reviewNow[E entity.Message](tx *entity.Tx, _ E) error {
	review(tx, 0)
	return nil
}

// reviewLater runs before the rows change, so it leaves the work to the next Step.
func reviewLater[M entity.Message](tx *entity.Tx, _ M) error {
	if placed.Has(tx) {
		tx.Continue(&pb.RefreshPlaceRequest{})
	}
	return nil
}

func beforeJoin(tx *entity.Tx, _ *pb.JoinRequest) error {
	if row, ok := placed.Get(tx); ok && row.Rank != rankOf(conversation.Of(tx).Members+1) {
		tx.Continue(&pb.RefreshPlaceRequest{})
	}
	return nil
}

// beforeForgetPerson takes the place of an erased person off the map. They have had their last event, and are a member until
// this Step ends, so the others learn it in the next.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if row, ok := placed.Get(tx); ok && userOf(tx, row).ID == req.User {
		tellDistrict(tx, row, true)
		placed.Delete(tx)
		tx.CancelTimer(nil, &pb.RefreshPlaceRequest{})
		tx.Continue(&pb.RefreshPlaceRequest{Gone: true})
	}
	return nil
}

func check(v *entity.View, report func(string)) {
	row, ok := placed.Get(v)
	if !ok {
		return
	}
	if conversation.Of(v).GetJoinRule() != pb.JoinRule_OPEN {
		report("it is on the map, and not open")
	}
	if exposesHistory(conversation.Of(v)) {
		report("it is on the map, and shows its history to new members")
	}
	if by, _ := conversation.Member(v, row.UserId); by == nil {
		report("it was put on the map by somebody who has never been a member")
	}
	if !pointOf(row).Valid() {
		report("its place is not on the earth")
	}
}
