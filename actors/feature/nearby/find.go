package nearby

import (
	"cmp"
	"math"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
	"kith/geo"
)

var maxFound = policy.NewInt("nearby_people", 200, policy.Setting[int]{Unit: "people", Min: 1, Max: 500,
	About: "limits the number of users in the list of people nearby."})

const (
	pageSize = 50
	// maxScanned limits the users that one request checks, including users hidden from the caller.
	maxScanned = 1000
)

var districtUsers = entity.TableBy[pb.DistrictPersonKey]()

func updateDistrict(tx *entity.Tx, req *pb.UpdateDistrictRequest) (*pb.UpdateDistrictResponse, error) {
	if key := (pb.DistrictPersonKey{Area: geo.Area(req.Area).Order(), User: req.User}); req.UserId == "" {
		districtUsers.Delete(tx, key)
	} else {
		districtUsers.Put(tx, key, &pb.DistrictPerson{UserId: req.UserId})
	}
	return &pb.UpdateDistrictResponse{}, nil
}

// around lists users area by area. Within an area, it starts at the caller's user number and wraps around,
// so that callers in a crowd see different users. Raising the limit only appends results.
func around(v *entity.View, req *pb.AroundRequest) (*pb.AroundResponse, error) {
	resp, me := &pb.AroundResponse{}, v.Caller().Number
	full := func() bool { return len(resp.UserIds) >= int(req.Limit) }
	take := func(area, from, to uint64) {
		for _, row := range districtUsers.ScanRange(v, pb.DistrictPersonKey{Area: area, User: from}, pb.DistrictPersonKey{Area: area, User: to}) {
			if resp.UserIds = append(resp.UserIds, row.UserId); full() {
				return
			}
		}
	}
	for next, last := geo.Area(req.Area).Span(); !full(); next++ {
		if next = firstArea(v, next, last); next == 0 {
			break
		}
		if take(next, me, math.MaxUint64); !full() {
			take(next, 0, me)
		}
	}
	return resp, nil
}

// firstArea returns the sort key of the first occupied area in [first, last], or 0.
func firstArea(v *entity.View, first, last uint64) uint64 {
	for key := range districtUsers.ScanRange(v, pb.DistrictPersonKey{Area: first}, pb.DistrictPersonKey{Area: last + 1}) {
		return key.Area
	}
	return 0
}

// getArea runs on the target user's entity, so hiding takes effect immediately even if the district's
// index is stale.
func getArea(v *entity.View, req *pb.GetNearbyAreaRequest) (*pb.GetNearbyAreaResponse, error) {
	row := currentRow(v)
	if account, _ := user.Accounts.Get(v); row == nil || account.GetUserId() != req.UserId || requireAllowed(v) != nil || !user.MayKnowWhere(v, v.Caller()) {
		return &pb.GetNearbyAreaResponse{}, nil
	}
	resp := &pb.GetNearbyAreaResponse{Area: uint64(parseArea(row.Area))}
	if len(req.Tags) > 0 {
		resp.Shared = common(req.Tags, matched(v))
	}
	return resp, nil
}

// find takes no location in its request. Results depend only on the users' published areas and tags, so
// they cannot reveal a more precise position.
func find(v *entity.View, req *pb.FindNearbyRequest) (*pb.FindNearbyResponse, error) {
	if err := cmp.Or(user.RequireSelf(v), requireAllowed(v)); err != nil {
		return nil, err
	}
	skip, limit, err := entity.ParsePage(v, req.Cursor, pageSize)
	row, most := currentRow(v), maxFound.Of(v)
	switch {
	case err != nil:
		return nil, err
	case row == nil:
		return nil, errNearbyVisibilityRequired
	case skip >= uint64(most):
		return &pb.FindNearbyResponse{}, nil
	}
	end := min(int(skip)+limit, most)
	s := &search{View: v, from: parseArea(row.Area), tags: matched(v), want: end + 1, seen: map[string]bool{v.Caller().User: true}}
	if len(s.tags) > 0 { // Ranking by interests needs the full list for every page.
		s.want = most
	}
	if err := s.run(); err != nil {
		return nil, err
	}
	if len(s.tags) > 0 {
		order(v, s.found)
	}
	resp := &pb.FindNearbyResponse{People: s.found[min(int(skip), len(s.found)):min(end, len(s.found))]}
	if len(s.found) > end && end < most {
		resp.Cursor = entity.Cursor(uint64(end))
	}
	order(v, resp.People)
	return resp, nil
}

// order sorts users by shared interests, then by distance. Ties use a fixed per-caller order that reveals
// nothing about location or time.
func order(v *entity.View, people []*pb.NearbyPerson) {
	turn := make(map[string]uint64, len(people))
	for _, p := range people {
		turn[p.UserId] = entity.UserNumber(v.Self().Tenant, p.UserId) - v.Caller().Number
	}
	slices.SortFunc(people, func(a, b *pb.NearbyPerson) int {
		return cmp.Or(cmp.Compare(len(b.Shared), len(a.Shared)), cmp.Compare(a.WithinKm, b.WithinKm), cmp.Compare(turn[a.UserId], turn[b.UserId]))
	})
}

// search collects users in an order that is independent of want, so that pages are consistent. Hidden
// users take up no slots, so the caller cannot count them.
type search struct {
	*entity.View
	from  geo.Area
	tags  []string
	want  int
	seen  map[string]bool
	found []*pb.NearbyPerson
}

// run searches the caller's area and then widening rings, up to the caller's district and its neighbors.
func (s *search) run() error {
	if err := s.lookIn(s.from); err != nil {
		return err
	}
	for res := min(s.from.Res(), geo.Finest-1); res >= geo.Coarsest; res-- {
		for _, area := range s.from.Parent(res).WithNeighbours() {
			if err := s.lookIn(area); err != nil {
				return err
			}
		}
	}
	return nil
}

// done reports whether the search has enough results or has checked too many users. It reserves half of
// the query budget for districts.
func (s *search) done() bool {
	return len(s.found) >= s.want || len(s.seen) > min(maxScanned, entity.QueryAsks.Of(s)/2)
}

func (s *search) lookIn(area geo.Area) error {
	for limit := len(s.seen) + s.want - len(s.found); !s.done(); limit *= 2 {
		there, err := entity.Ask[*pb.AroundResponse](s, &pb.AroundRequest{District: area.District(), Area: uint64(area), Limit: uint32(limit)})
		if err != nil {
			return err
		}
		for _, id := range there.UserIds {
			if !s.seen[id] && !s.done() {
				s.lookAt(id)
			}
		}
		if len(there.UserIds) < limit {
			break
		}
	}
	return nil
}

// lookAt adds a user to the results if the two users may see each other. It ignores query errors, because
// returning one would reveal that the user is nearby.
func (s *search) lookAt(id string) {
	s.seen[id] = true
	if !user.MayKnowWhere(s.View, s.Person(id)) {
		return
	}
	if said, _ := entity.Ask[*pb.GetNearbyAreaResponse](s, &pb.GetNearbyAreaRequest{UserId: id, Tags: s.tags}); said.GetArea() != 0 {
		if km, near := geo.DistanceBand(s.from, geo.Area(said.Area)); near {
			s.found = append(s.found, &pb.NearbyPerson{UserId: id, WithinKm: km, Shared: said.Shared})
		}
	}
}
