package nearby

import (
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// tokenBytes is the length of a recheck token before encoding. It can be guessed only one request at a time.
const tokenBytes = 12

// recheckToken proves that Find listed these users to the caller, at the caller's current position. Without
// it, Recheck would let anyone test whether a specific user is in the region. Clients poll, because pushing changes
// would require a record of who has seen whom.
func (s *search) recheckToken(ids []string) string {
	parts := append([]string{s.Caller().User, s.from.String(), strconv.FormatInt(s.until, 10)}, ids...)
	return hex.EncodeToString(s.KeyedHash("nearby recheck", parts...)[:tokenBytes])
}

func recheck(v *entity.View, req *pb.RecheckNearbyRequest) (*pb.RecheckNearbyResponse, error) {
	s, err := newSearch(v)
	switch {
	case err != nil:
		return nil, err
	case len(req.UserIds) > pageSize:
		return nil, entity.ErrTooManyItems.With("user_ids", pageSize)
	case len(req.UserIds) == 0:
		return &pb.RecheckNearbyResponse{}, nil
	case slices.ContainsFunc(req.UserIds, func(id string) bool { return !entity.ValidUserID(id) }),
		subtle.ConstantTimeCompare([]byte(req.RecheckToken), []byte(s.recheckToken(req.UserIds))) == 0:
		return nil, errNearbyListExpired
	}
	resp := &pb.RecheckNearbyResponse{}
	for i, person := range entity.Each(v, req.UserIds, s.lookAt) {
		if person == nil {
			resp.GoneUserIds = append(resp.GoneUserIds, req.UserIds[i])
		}
	}
	return resp, nil
}
