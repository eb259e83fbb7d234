package nearby

import (
	"cmp"
	"math"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/geo"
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
	resp := &pb.AroundResponse{}
	me := v.Caller().Number
	full := func() bool { return len(resp.UserIds) >= int(req.Limit) }
	take := func(area, from, to uint64) {
		for _, row := range districtUsers.ScanRange(v, pb.DistrictPersonKey{Area: area, User: from}, pb.DistrictPersonKey{Area: area, User: to}) {
			resp.UserIds = append(resp.UserIds, row.UserId)
			if full() {
				return
			}
		}
	}
	for next, last := geo.Area(req.Area).Span(); !full(); next++ {
		next = firstArea(v, next, last)
		if next == 0 {
			break
		}
		take(next, me, math.MaxUint64)
		if !full() {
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
// index is stale. Copying the rows into the district would make lists faster, but hiding and blocking would then lag.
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

// find takes no location in its request. Results depend only on the users' published areas, tags and
// profiles, so they cannot reveal a more precise position.
func find(v *entity.View, req *pb.FindNearbyRequest) (*pb.FindNearbyResponse, error) {
	s, err := newSearch(v)
	if err != nil {
		return nil, err
	}
	skip, limit, err := entity.ParsePage(v, req.Cursor, pageSize)
	most := maxFound.Of(v)
	switch {
	case err != nil:
		return nil, err
	case skip >= uint64(most):
		return &pb.FindNearbyResponse{}, nil
	}
	end := min(int(skip)+limit, most)
	s.want = end + 1
	f, filtered := activeFilters(v)
	if filtered || len(s.tags) > 0 { // Filtering and ranking by interests need the full list for every page.
		s.want = most
	}
	if err := s.run(); err != nil {
		return nil, err
	}
	if filtered {
		s.filter(f)
	}
	if len(s.tags) > 0 {
		order(v, s.found)
	}
	resp := &pb.FindNearbyResponse{People: s.found[min(int(skip), len(s.found)):min(end, len(s.found))]}
	if len(s.found) > end && end < most {
		resp.Cursor = entity.Cursor(uint64(end))
	}
	order(v, resp.People)
	var ids []string
	for _, p := range resp.People {
		ids = append(ids, p.UserId)
	}
	if len(ids) > 0 {
		resp.RecheckToken = s.recheckToken(ids)
	}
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
	until int64 // when the caller's visibility ends, in Unix milliseconds
	tags  []string
	want  int
	found []*pb.NearbyPerson

	prefetched map[geo.Area][]string // for each area, as many users as a search can check
}

// newSearch returns an error unless the caller is visible.
func newSearch(v *entity.View) (*search, error) {
	if err := cmp.Or(user.RequireSelf(v), requireAllowed(v)); err != nil {
		return nil, err
	}
	row := currentRow(v)
	if row == nil {
		return nil, errNearbyVisibilityRequired
	}
	return &search{View: v, from: parseArea(row.Area), until: row.Until, tags: matched(v), prefetched: map[geo.Area][]string{}}, nil
}

func (s *search) run() error {
	entity.Prefetch(s.View, s.areas, math.MaxInt, func(area geo.Area) {
		if ids, err := s.usersIn(area, s.maxChecked()+1); err == nil { // One of them may be the caller.
			s.prefetched[area] = ids
		}
	})
	for id, err := range entity.ReadAhead(s.View, s.candidates, s.want, maxScanned, func(id string, _ error) { s.lookAt(id) }) {
		if err != nil {
			return err
		}
		if person := s.lookAt(id); person != nil {
			s.found = append(s.found, person)
		}
		if len(s.found) == s.want {
			break
		}
	}
	return nil
}

// areas yields the caller's area and then widening rings, up to the caller's district and its neighbors.
func (s *search) areas(yield func(geo.Area) bool) {
	if !yield(s.from) {
		return
	}
	for res := min(s.from.Res(), geo.Finest-1); res >= geo.Coarsest; res-- {
		for _, area := range s.from.Parent(res).WithNeighbours() {
			if !yield(area) {
				return
			}
		}
	}
}

// maxChecked limits the users that the search checks. It reserves half of the query budget for districts.
func (s *search) maxChecked() int { return min(maxScanned, entity.QueryAsks.Of(s)/2) }

// candidates yields up to maxChecked distinct users, area by area. It ends after an error.
func (s *search) candidates(yield func(string, error) bool) {
	seen := map[string]bool{s.Caller().User: true}
	most := s.maxChecked()
	for area := range s.areas {
		for limit, more := len(seen)+s.want-len(s.found), true; more; limit *= 2 {
			ids, err := s.usersIn(area, limit)
			if err != nil {
				yield("", err)
				return
			}
			for _, id := range ids {
				if !seen[id] && (!yield(id, nil) || len(seen) == most) {
					return
				}
				seen[id] = true
			}
			more = len(ids) >= limit
		}
	}
}

// usersIn returns the first limit users of an area, or more if they were prefetched.
func (s *search) usersIn(area geo.Area, limit int) ([]string, error) {
	if ids, ok := s.prefetched[area]; ok {
		return ids, nil
	}
	there, err := entity.Ask[*pb.AroundResponse](s, &pb.AroundRequest{District: area.District(), Area: uint64(area), Limit: uint32(limit)})
	return there.GetUserIds(), err
}

// lookAt returns a user's result, or nil unless the two users may see each other. It ignores rejections,
// because returning one would reveal that the user is nearby.
func (s *search) lookAt(id string) *pb.NearbyPerson {
	if !user.MayKnowWhere(s.View, s.Person(id)) {
		return nil
	}
	if said := entity.AskOptional[*pb.GetNearbyAreaResponse](s, &pb.GetNearbyAreaRequest{UserId: id, Tags: s.tags}); said.GetArea() != 0 {
		if km, near := geo.DistanceBand(s.from, geo.Area(said.Area)); near {
			return &pb.NearbyPerson{UserId: id, WithinKm: km, Shared: said.Shared}
		}
	}
	return nil
}
