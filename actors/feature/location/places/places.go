// Package places puts open groups and channels on a map, where adults can find them.
//
// The conversation's row holds its location (places.go). A district entity indexes candidates, and
// each query rechecks them (district.go). A place counts against the limit of the admin who added
// it (owner.go). A limit per group would be useless, because groups are free to create. A copy of the group's details
// in the district would go stale, and show a group that has just been closed.
package places

import (
	"cmp"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/geo"
)

// Feature registers the Places service. It uses the district entities that package nearby registers.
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
	entity.Before(reviewLater[*pb.InviteRequest]), // Channels emit no event for a join.
	entity.Before(reviewLater[*pb.InviteAllRequest]),
	entity.Before(reviewLater[*pb.DecideJoinRequestRequest]),
	entity.Before(reviewLater[*pb.SetDelistedRequest]),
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
	About:    "lets admins put open groups and channels on a map that all adults can browse. The web client shows the map only if nearby is also enabled."})

const (
	// maxAhead limits how far in the future a place can expire. It catches mistakes such as passing
	// microseconds.
	maxAhead = 366 * 24 * time.Hour
	// perDegree rounds coordinates to 5 decimal places. Further digits would only help to fingerprint the
	// device.
	perDegree = 1e5
)

var placed = entity.OneRow[pb.PlaceLocation]()

func put(tx *entity.Tx, req *pb.PutPlaceRequest) (*pb.PutPlaceResponse, error) {
	if err := cmp.Or(requireOffered(tx), requireAdmin(tx)); err != nil {
		return nil, err
	}
	info := conversation.Of(tx)
	row := &pb.PlaceLocation{
		UserId:    tx.Caller().User,
		Latitude:  rounded(req.Latitude),
		Longitude: rounded(req.Longitude),
		Until:     req.Until,
		Rank:      rankOf(info.Members),
	}
	switch me, _ := conversation.Member(tx, row.UserId); {
	case me.Role < pb.Role_ADMIN: // A right is not enough: the hooks that remove a place track only rank changes.
		return nil, errPlaceAdminRequired
	case info.JoinRule != pb.JoinRule_OPEN:
		return nil, errPlaceNotOpen
	case conversation.IsDelisted(info):
		return nil, conversation.ErrDelisted
	case exposesHistory(info):
		return nil, errPlaceHistoryVisible
	case !pointOf(row).Valid():
		return nil, conversation.ErrInvalidCoordinates
	case pointOf(row) == geo.Point{}:
		return nil, entity.ErrFieldInvalid.With("latitude", "and longitude are required")
	case req.Until != 0 && (req.Until <= tx.Now().UnixMilli() || req.Until > tx.Now().Add(maxAhead).UnixMilli()):
		return nil, errInvalidPlaceExpiry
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

// exposesHistory reports whether a stranger could read a group's earlier messages by joining it. Channels
// are exempt, because their posts are meant for any subscriber. The rule exists because one admin puts a group on the
// map, while the other members wrote for a known audience.
func exposesHistory(info *pb.Conversation) bool {
	return info.GetType() == pb.Conversation_GROUP && !info.HistoryHidden
}

func requireOffered(v entity.Viewer) error {
	if !enabled.Of(v) {
		return errPlacesDisabled
	}
	return nil
}

func requireAdmin(tx *entity.Tx) error {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return err
	}
	if conversation.Of(tx).Type == pb.Conversation_TRIBE {
		return errPlaceIsTribe
	}
	if is := conversation.Of(tx).Type; is != pb.Conversation_GROUP && is != pb.Conversation_CHANNEL {
		return conversation.ErrNotGroupOrChannel
	}
	if conversation.Of(tx).ParentId != 0 {
		return errPlaceIsTribeGroup
	}
	return conversation.RequireRight(tx, me, pb.Right_CHANGE_SETTINGS)
}

// rounded rounds a coordinate. Adding 0 turns -0 into 0, because -0 does not survive storage and the
// cached row would differ from the stored one.
func rounded(degrees float64) float64 { return math.Round(degrees*perDegree)/perDegree + 0 }

func pointOf(row *pb.PlaceLocation) geo.Point {
	return geo.Point{Lat: row.Latitude, Lng: row.Longitude}
}

// remove works even if the feature has been disabled.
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

// get revalidates the place, so an invalid place disappears immediately, before any timer or tell removes
// it.
func get(v *entity.View, req *pb.GetPlaceRequest) (*pb.GetPlaceResponse, error) {
	row, ok := placed.Get(v)
	if !ok || !enabled.Of(v) || !isStillValid(v, row) {
		return &pb.GetPlaceResponse{}, nil
	}
	if _, here := conversation.Member(v, v.Caller().User); !here && requireReader(v) != nil { // Non-members need access to the map.
		return &pb.GetPlaceResponse{}, nil
	}
	info := conversation.Of(v)
	return &pb.GetPlaceResponse{Place: &pb.Place{
		ConversationId: req.ConversationId, Type: info.Type, Name: info.Name, Photo: info.Photo, Members: info.Members,
		Latitude: row.Latitude, Longitude: row.Longitude, Until: row.Until,
	}}, nil
}

// isStillValid reports whether a place still meets the conditions of Put. The admin check also covers
// dissolved conversations, which have no admins.
func isStillValid(v entity.Viewer, row *pb.PlaceLocation) bool {
	by, _ := conversation.Member(v, row.UserId)
	info := conversation.Of(v)
	return by.GetRole() >= pb.Role_ADMIN && info.GetJoinRule() == pb.JoinRule_OPEN && !exposesHistory(info) && !conversation.IsDelisted(info) &&
		(row.Until == 0 || row.Until > v.Now().UnixMilli())
}

// refresh is safe to run before the place expires.
func refresh(tx *entity.Tx, req *pb.RefreshPlaceRequest) (*pb.RefreshPlaceResponse, error) {
	if req.Gone {
		announce(tx)
	}
	review(tx, req.Unfit)
	return &pb.RefreshPlaceResponse{}, nil
}

// review removes the place if it is invalid or was added by the user numbered unfit. Otherwise it updates
// the rank.
func review(tx *entity.Tx, unfit uint64) {
	switch row, ok := placed.Get(tx); {
	case !ok:
	case !isStillValid(tx, row) || userOf(tx, row).ID == unfit:
		putRow(tx, nil)
		announce(tx)
	default:
		row = proto.CloneOf(row)
		row.Rank = rankOf(conversation.Of(tx).Members)
		putRow(tx, row)
	}
}

func announce(tx *entity.Tx) {
	if info := conversation.Of(tx); info.GetMembers() > 0 && info.DissolvedAt == 0 {
		tx.EmitAnonymous(&pb.PlaceChanged{})
	}
}

// putRow stores row, or deletes the place if row is nil. It notifies the affected districts and users, and
// updates the expiry timer.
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
	case tx.IsTell() && row.GetUntil() == old.GetUntil(): // Keep the timer: a new one would store the tell's caller, who may be erased.
	case row.GetUntil() != 0:
		tx.TellAt(nil, time.UnixMilli(row.Until), &pb.RefreshPlaceRequest{})
	case old.GetUntil() != 0:
		tx.CancelTimer(nil, &pb.RefreshPlaceRequest{})
	}
}

// reviewNow revalidates the place immediately. Use it for events that are emitted after the rows change.
func reviewNow[E proto.Message](tx *entity.Tx, _ E) error {
	review(tx, 0)
	return nil
}

// reviewLater revalidates the place in the next Step. Use it for hooks that run before the rows change.
func reviewLater[M proto.Message](tx *entity.Tx, _ M) error {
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

// beforeForgetPerson removes a place that an erased user added. PlaceChanged is deferred to the next Step,
// because the erased user is still a member in this one and must receive no more events.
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
		report("the conversation is on the map, but is not open")
	}
	if exposesHistory(conversation.Of(v)) {
		report("the group is on the map, but shows its history to new members")
	}
	if by, _ := conversation.Member(v, row.UserId); by == nil {
		report("the place was added by a user who was never a member")
	}
	if !pointOf(row).Valid() {
		report("the place has invalid coordinates")
	}
}
