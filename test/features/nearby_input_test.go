package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/geo"
)

func TestNearby_WorksAtGridIrregularities(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for place, two := range map[string][2]geo.Point{
		"north pole": {{Lat: 90}, {Lat: 89.9, Lng: 170}},
		"south pole": {{Lat: -90}, {Lat: -89.9, Lng: -60}},
		"date line":  {{Lat: -16.8, Lng: 179.92}, {Lat: -16.8, Lng: -179.95}},
		"pentagon":   {{Lat: 64.7, Lng: 10.536}, {Lat: 64.8, Lng: 10.536}},
		"open sea":   {{}, {Lng: .08}},
	} {
		names := [2]string{fmt.Sprint("a", two[0].Lat), fmt.Sprint("b", two[0].Lat)}
		if !slices.Contains(geo.At(two[0], geo.Finest).Parent(geo.Coarsest).WithNeighbours()[1:], geo.At(two[1], geo.Finest).Parent(geo.Coarsest)) {
			t.Errorf("%s: they are not in neighbouring districts", place)
		}
		s.showNearby(names[0], cellAt(two[0]), 0)
		s.showNearby(names[1], cellAt(two[1]), 0)
		for i, name := range names {
			got := s.findNearby(name, "").People
			if len(got) != 1 || got[0].UserId != names[1-i] ||
				float64(got[0].WithinKm)*1000 < geo.DistanceMetres(two[0], two[1]) {
				t.Errorf("%s: %s finds %v", place, name, got)
			}
		}
	}
}

// A user's public area changes only at scheduled ticks. Frequent moves must not delay or advance a tick, or leave extra
// rows.
func TestNearby_FrequentMovesShowOnlyAtTicks(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	here := geo.At(louvre, geo.Finest)
	rows := func() (n int) {
		_ = s.Rows().Scan(nil, nil, false, func(_, _ []byte) bool {
			n++
			return true
		}) // In-memory scans never fail.
		return n
	}
	s.showNearby(ann, here.String(), 0)
	before := rows()
	shown := here
	changes := 0
	for i, end := 0, s.Now().Add(45*time.Minute); s.Now().Before(end); i++ { // Each call takes a second.
		do[*pb.MoveNearbyResponse](s, me, "Nearby.Move", &pb.MoveNearbyRequest{Cell: shown.WithNeighbours()[1+i%6].String()})
		s.Wait(0)
		s.WithView(me, func(v *entity.View) {
			if row, _ := entity.OneRow[pb.NearbyPosition]().Get(v); row.Area != shown.String() {
				shown, _ = geo.Parse(row.Area)
				changes++
			}
		})
	}
	if changes != 3 || rows() != before {
		t.Errorf("in three ticks her area has changed %d times, and %d rows have become %d", changes, before, rows())
	}
}
