package inprocess

import (
	"bytes"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"kith.example/actors/pb"
	"kith.example/geo"
	"kith.example/loadtest"
)

func TestNearby_MeasuresListsAndMoves(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	plan := loadtest.Plan{Kind: "nearby", Users: FewSharers + 300, Cities: MaxCities, Stadium: 100, Finds: 30, Moves: 100, Dir: t.TempDir()}
	report, err := Nearby(t.Context(), plan, "dev")
	if err != nil {
		t.Fatal(err)
	}
	var table bytes.Buffer
	if err := report.WriteTable(&table, false); err != nil {
		t.Fatal(err)
	}
	r := report.Details.(*NearbyReport)
	if r.FindInStadium.People != nearbyPage || r.FindInCities.People == nearbyPage || r.Moves != 100 ||
		r.CPUPerTick == 0 || !strings.Contains(table.String(), "(goal: 6×)") {
		t.Errorf("the report is\n%s", table.String())
	}
	if left, err := os.ReadDir(plan.Dir); len(left) > 0 || err != nil {
		t.Errorf("it has left %v, %v", left, err)
	}
}

func TestNearby_DetectsWrongResults(t *testing.T) {
	server, err := startServer(loadtest.Plan{Users: 3, Stadium: 3, Finds: 20, InMemory: true, Dir: t.TempDir()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer server.stop()
	c := &nearbyLoad{server: server, rand: rand.New(rand.NewPCG(1, 1))}
	if _, err := c.fill(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	wants := func(err error, text string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("the error is %v, want %q", err, text)
		}
	}
	c.cells[2] = geo.At(geo.Point{Lat: 48.89, Lng: 2.336}, geo.Finest)
	_, err = c.find(t.Context(), "", 0, 1)
	wants(err, "show load-00002 within 2 km, expected 5")
	wants(c.checkLocation(2), "is not listed in the new area")

	if _, err := c.call(2, &pb.HideNearbyRequest{}); err != nil {
		t.Fatal(err)
	}
	_, err = c.find(t.Context(), "", 0, 1)
	wants(err, "missing load-00002")
}
