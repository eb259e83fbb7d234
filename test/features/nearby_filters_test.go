package features_test

import (
	"fmt"
	"slices"
	"testing"

	"kith.example/actors/pb"
	"kith.example/geo"
)

func recheckOf(page *pb.FindNearbyResponse) *pb.RecheckNearbyRequest {
	req := &pb.RecheckNearbyRequest{RecheckToken: page.RecheckToken}
	for _, p := range page.People {
		req.UserIds = append(req.UserIds, p.UserId)
	}
	return req
}

func TestNearby_FiltersApplyBeforePaging(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.showNearby("ann", cellAt(louvre), 0)
	for i := range 110 {
		id := fmt.Sprint("user", i)
		s.showNearby(id, cellAt(louvre), 0)
		if i%2 == 0 {
			do[*pb.ChangeProfileResponse](s, caller(1, id), "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &id, Avatar: new("img/7")})
		}
	}
	do[*pb.SetNearbyFiltersResponse](s, caller(1, "ann"), "Nearby.SetFilters", &pb.SetNearbyFiltersRequest{Filters: &pb.NearbyFilters{WithPhoto: true}})
	first := s.findNearby("ann", "")
	if second := s.findNearby("ann", first.Cursor); len(first.People) != 50 || len(second.People) != 5 || second.Cursor != "" {
		t.Errorf("the pages have %d and %d users, want 50 and 5", len(first.People), len(second.People))
	}
}

func TestNearby_RecheckCoversOnlyListedUsers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	for _, id := range []string{"ann", "bob", "cat", "dan"} {
		s.showNearby(id, cellAt(louvre), 0)
	}
	req := recheckOf(s.findNearby("ann", ""))
	do[*pb.HideNearbyResponse](s, caller(1, "bob"), "Nearby.Hide", &pb.HideNearbyRequest{})
	s.Block(caller(1, "cat"), ann)
	gone := do[*pb.RecheckNearbyResponse](s, ann, "Nearby.Recheck", req).GoneUserIds
	slices.Sort(gone)
	if !slices.Equal(gone, []string{"bob", "cat"}) {
		t.Errorf("gone = %q, want bob and cat", gone)
	}

	rejects := func(what, id string, req *pb.RecheckNearbyRequest) {
		if _, err := s.Try(caller(1, id), "Nearby.Recheck", req); err == nil || err.Reason != "nearby_list_expired" {
			t.Errorf("%s: got %v, want nearby_list_expired", what, err)
		}
	}
	rejects("an unlisted user", "ann", &pb.RecheckNearbyRequest{UserIds: []string{"eve"}, RecheckToken: req.RecheckToken})
	rejects("another caller", "dan", req)
	s.showNearby("ann", cellAt(geo.Point{Lat: 52.52, Lng: 13.4}), 0)
	rejects("another area", "ann", req)
}
