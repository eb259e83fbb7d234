package places

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var maxOwn = policy.NewInt("places_per_person", 5, policy.Setting[int]{Unit: "conversations", Min: 1, Max: 200,
	About: "limits the number of groups and channels that one user can have on the map, to discourage spam."})

// owned is changed only by tells from conversations, so it is eventually consistent with them.
var owned = entity.TableBy[pb.OwnPlaceKey]()

func own(v *entity.View, _ *pb.OwnPlacesRequest) (*pb.OwnPlacesResponse, error) {
	if err := cmp.Or(user.RequireSelf(v), requireOffered(v), requireEligible(v)); err != nil {
		return nil, err
	}
	return &pb.OwnPlacesResponse{ConversationIds: ownPlaces(v)}, nil
}

// requireEligible returns an error if the user cannot use the map. Minors are excluded because the map
// shows where to meet strangers. The ages of a group's members are not checked: there can be 100,000, and a rejection
// would reveal that one is a minor.
func requireEligible(v entity.Viewer) error {
	if user.IsMinor(v) {
		return errPlacesAdultsOnly
	}
	return user.RequireMet(v)
}

func ownPlaces(v entity.Viewer) (ids []uint64) {
	for key := range owned.Scan(v, nil) {
		ids = append(ids, key.Conversation)
	}
	return ids
}

// requireRoom returns an error if the caller cannot use the map or would exceed places_per_person.
func requireRoom(tx *entity.Tx) error {
	has, err := entity.Ask[*pb.OwnPlacesResponse](tx, &pb.OwnPlacesRequest{})
	if err != nil {
		return err
	}
	if most := maxOwn.Of(tx); len(has.ConversationIds) >= most && !slices.Contains(has.ConversationIds, tx.Self().ID) {
		return errTooManyPlaces.With(most)
	}
	return nil
}

func userOf(tx *entity.Tx, row *pb.PlaceLocation) entity.Ref {
	return entity.User(tx.Self().Tenant, row.UserId)
}

func tellUser(tx *entity.Tx, row *pb.PlaceLocation, gone bool) {
	if row != nil {
		tx.Tell(userOf(tx, row), &pb.CountPlaceRequest{ConversationId: tx.Self().ID, Gone: gone})
	}
}

// count updates the user's list of places. It rechecks the limit, because concurrent Put calls can all
// pass the first check.
func count(tx *entity.Tx, req *pb.CountPlaceRequest) (*pb.CountPlaceResponse, error) {
	key := pb.OwnPlaceKey{Conversation: req.ConversationId}
	switch {
	case req.Gone:
		owned.Delete(tx, key)
	case requireEligible(tx) != nil || len(ownPlaces(tx)) >= maxOwn.Of(tx):
		removePlaces(tx, req.ConversationId)
	default:
		owned.Put(tx, key, &pb.OwnPlace{})
	}
	return &pb.CountPlaceResponse{}, nil
}

func removePlaces(tx *entity.Tx, conversations ...uint64) {
	for _, id := range conversations {
		tx.Tell(entity.Conversation(tx.Self().Tenant, id), &pb.RefreshPlaceRequest{Unfit: tx.Self().ID})
	}
}

func onUserRestricted(tx *entity.Tx, _ *pb.UserRestricted) error {
	removePlaces(tx, ownPlaces(tx)...)
	return nil
}

func onAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if user.IsMinor(tx) {
		removePlaces(tx, ownPlaces(tx)...)
	}
	return nil
}
