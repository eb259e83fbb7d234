package cli

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/geo"
	"kith.example/internal/config"
)

func TestGeoAreas_ServerUsesCustomMap(t *testing.T) {
	t.Parallel()
	const farm, district = "8826f5303bfffff", "8526f533fffffff"
	dir := t.TempDir()
	c := GeoAreasCmd{Census: filepath.Join(dir, "census.csv"), Map: filepath.Join(dir, "ours.areas")}
	must(t, os.WriteFile(c.Census, []byte("# A town that the built-in map does not know.\n200000,38.6,-99.2\n"), 0o600))
	var out bytes.Buffer
	if err := c.Execute(&out); err == nil || !strings.Contains(err.Error(), "use --towns") {
		t.Fatalf("a whole town in one cell gives %v", err)
	}
	c.Towns = true
	must(t, c.Execute(&out))
	for want, settings := range map[string][]string{district: nil, farm: {"tenants.demo.areas=" + c.Map}} {
		s := startServer(t, t.TempDir(), settings...)
		var shown struct{ Area string }
		s.MustCall(t, "ann", "Consents.Give", `{"purpose": "nearby", "version": 1}`, &shown)
		s.MustCall(t, "ann", "Ages.Declare", `{"birth_date": "1990-05-31"}`, &shown)
		s.MustCall(t, "ann", "Nearby.Show", `{"cell": "`+farm+`"}`, &shown)
		if shown.Area != want {
			t.Errorf("with %v she is shown in %s, want %s", settings, shown.Area, want)
		}
	}

	must(t, os.WriteFile(c.Census, []byte("900 38.6 -99.2\n"), 0o600))
	c.Check = true
	if !strings.Contains(c.Execute(&out).Error(), "fails the minimum population check") {
		t.Error("the map passes although the town has shrunk")
	}
	must(t, os.Truncate(c.Map, 1000))
	if _, err := tryStartServer(t, t.TempDir(), "tenants.demo.areas="+c.Map); err == nil || !strings.Contains(err.Error(), "the area map is invalid") {
		t.Errorf("a server with a truncated map gives %v", err)
	}
}

// The input is a census on a 1 km grid, rotated like a real map projection. The command gets only each square's total,
// while the test checks the areas against the exact locations of the residents.
func TestGeoAreas_GridMapKeepsMinimumPopulation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	at := func(x, y float64) geo.Point {
		sin, cos := math.Sincos(.3)
		lat := 10 + (y*cos+x*sin)/111.195
		return geo.Point{Lat: lat, Lng: 20 + (x*cos-y*sin)/111.195/math.Cos(lat*math.Pi/180)}
	}
	for name, land := range map[string]struct{ people, houses int }{"evenly": {1100, 100}, "in villages": {400, 1}, "in towers": {9000, 1}} {
		r := rand.New(rand.NewPCG(1, 1))
		truth := map[geo.Area]int{}
		lines := ""
		for i := range 30 * 30 {
			x, y := float64(i/30), float64(i%30)
			lines += fmt.Sprintln(land.people, at(x, y).Lat, at(x, y).Lng)
			for range land.houses {
				truth[geo.At(at(x+r.Float64()-.5, y+r.Float64()-.5), geo.Finest)] += land.people / land.houses
			}
		}
		dir := t.TempDir()
		c := GeoAreasCmd{Census: filepath.Join(dir, "census.csv"), Map: filepath.Join(dir, "ours.areas")}
		must(t, os.WriteFile(c.Census, []byte(lines), 0o600))
		must(t, c.Execute(io.Discard))
		m, err := config.ReadAreas(c.Map)
		must(t, err)
		people := map[geo.Area]int{}
		small := 0
		broken := 0
		for cell, n := range truth {
			people[m.PublicArea(cell)] += n
		}
		for i := range 150 * 150 { // Include uninhabited areas.
			people[m.PublicArea(geo.At(at(float64(i/150)/5, float64(i%150)/5), geo.Finest))] += 0
		}
		for a, n := range people {
			if a.Res() > geo.Coarsest {
				small++
				if n < geo.MinResidents {
					broken++
				}
			}
		}
		if broken > 0 || small < 10 {
			t.Errorf("if people live %s, %d of %d areas below a district have too few; want none of at least 10", name, broken, small)
		}

		// With Towns set, the map assumes that all residents of a square live at its center.
		c.Towns = true
		must(t, c.Execute(io.Discard))
		c.Towns, c.Check = false, true
		if land.people > geo.MinResidents && c.Execute(io.Discard) == nil {
			t.Errorf("if people live %s, the check passes areas that are smaller than a square", name)
		}
	}
}
