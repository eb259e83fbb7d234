package geo

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	h3 "github.com/uber/h3-go/v4"
)

var louvre = Point{48.861, 2.336}

func anywhere(r *rand.Rand) Point {
	return Point{math.Asin(2*r.Float64()-1) * 180 / math.Pi, r.Float64()*360 - 180}
}

// vectors returns the fields of each line in a file of test vectors, which the clients' tests also use.
func vectors(t *testing.T, name string) (all [][]string) {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if line[0] != '#' {
			all = append(all, strings.Split(strings.TrimSpace(line), "\t"))
		}
	}
	return all
}

func scan(t *testing.T, fields []string, into ...any) {
	if _, err := fmt.Sscan(strings.Join(fields, " "), into...); err != nil {
		t.Fatal(err)
	}
}

func TestMap_MatchesVectors(t *testing.T) {
	for _, want := range vectors(t, "areas.tsv") {
		var p Point
		scan(t, want[1:3], &p.Lat, &p.Lng)
		cell, _ := Parse(want[3])
		shown := World().PublicArea(cell)
		if got := strings.Fields(fmt.Sprint(At(p, Finest), shown, shown.Res(), cell.District())); !slices.Equal(got, want[3:]) {
			t.Errorf("%s gives %v, want %v", want[0], got, want[3:])
		}
	}
}

func TestArea_AcceptsOnlyFourResolutions(t *testing.T) {
	for _, text := range []string{
		"", "0", "Paris", "-881fb4675bfffff", "881fb4675bffff0", "881fb4675bfffff0", "1881fb4675bfffff",
		At(louvre, 4).String(), At(louvre, 9).String(),
	} {
		if a, ok := Parse(text); ok || a != 0 {
			t.Errorf("%q is the area %v", text, a)
		}
	}
	if a := At(Point{math.NaN(), 0}, Finest); a != 0 {
		t.Errorf("no point is in %v", a)
	}
}

func TestArea_BitsMatchH3(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var cells []h3.Cell
	for range 20_000 {
		cells = append(cells, h3.Cell(At(anywhere(r), Finest)))
	}
	for res := Coarsest; res <= Finest; res++ {
		pentagons, _ := h3.Pentagons(res)
		for _, p := range pentagons {
			disk, _ := p.GridDisk(2)
			cells = append(cells, disk...)
			if len(Area(p).WithNeighbours()) != 6 {
				t.Fatalf("around the pentagon %v are %v", p, Area(p).WithNeighbours())
			}
		}
	}
	for _, c := range cells {
		for res := Coarsest; res <= c.Resolution(); res++ {
			parent, _ := c.Parent(res)
			if got := Area(c).Parent(res); got != Area(parent) {
				t.Fatalf("%v in resolution %d is %v, want %v", c, res, got, parent)
			}
			for i, next := range Area(parent).WithNeighbours() {
				if first, last := next.Span(); (first <= Area(c).Order() && Area(c).Order() <= last) != (i == 0) {
					t.Fatalf("%v lies in %v, and the span of %v is %x to %x", c, parent, next, first, last)
				}
			}
		}
		if shown := World().PublicArea(Area(c)); World().PublicArea(shown) != shown || Area(c).Parent(shown.Res()) != shown {
			t.Fatalf("%v is shown as %v, and that as %v", c, shown, World().PublicArea(shown))
		}
	}
}

func TestDistanceBand_IsUpperBound(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 1))
	said := map[uint32]int{}
	for range 50_000 {
		p := anywhere(r)
		degrees := math.Pow(10, r.Float64()*2-.5) / 111
		q := Point{min(90, max(-90, p.Lat+degrees*r.NormFloat64())), p.Lng + degrees*r.NormFloat64()/max(.001, math.Cos(p.Lat*math.Pi/180))}
		a := At(p, Finest).Parent(Coarsest + r.IntN(4))
		b := At(q, Finest).Parent(Coarsest + r.IntN(4))
		km, near := DistanceBand(a, b)
		said[km]++
		if near && DistanceMetres(p, q) > float64(km)*1000 {
			t.Fatalf("%v and %v are %.0f m apart, but said to be within %d km", p, q, DistanceMetres(p, q), km)
		}
	}
	if len(said) != 6 {
		t.Errorf("not every distance was said: %v", said)
	}
}

func TestArea_ChildrenLieWithinRadius(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 1))
	for range 20_000 {
		cell := At(anywhere(r), Finest)
		corners, _ := h3.Cell(cell).Boundary()
		for res := Coarsest; res <= Finest; res++ {
			if km := DistanceMetres(cell.Parent(res).Centre(), Point(corners[r.IntN(len(corners))])) / 1000; km > radiusKm[res] {
				t.Fatalf("a corner of %v is %.2f km from the centre of %v", cell, km, cell.Parent(res))
			}
		}
	}
}

func TestStays_MatchesVectors(t *testing.T) {
	var s Stays
	for i, want := range vectors(t, "stays.tsv") {
		var f Fix
		var minute int64
		scan(t, want[:4], &minute, &f.Lat, &f.Lng, &f.Accuracy)
		f.At = time.Unix(60*minute, 0)
		if got := s.Report(f).String(); got != want[5] {
			t.Errorf("for fix %d it says %s, want %s", i+1, got, want[5])
		}
	}
}

func TestStays_HomeAtBorderKeepsOneCell(t *testing.T) {
	corners, _ := h3.Cell(At(louvre, Finest)).Boundary()
	home := Point{(corners[0].Lat + corners[1].Lat) / 2, (corners[0].Lng + corners[1].Lng) / 2}
	r := rand.New(rand.NewPCG(1, 1))
	now := time.Unix(0, 0)
	var s Stays
	fixed, said := map[Area]bool{}, map[Area]bool{}
	for range 400 { // More days and more places than Stays remembers.
		now = now.Add(24 * time.Hour)
		elsewhere := Fix{Point{home.Lat + .01 + r.Float64(), home.Lng + r.Float64()}, 20, now}
		s.Report(elsewhere)
		elsewhere.At = now.Add(minStay)
		s.Report(elsewhere)
		s.Report(Fix{Point{home.Lat - .01 - r.Float64(), home.Lng}, 20, now})
		for range 8 {
			now = now.Add(15 * time.Minute)
			p := Point{home.Lat + r.NormFloat64()*.00012, home.Lng + r.NormFloat64()*.00016}
			fixed[At(p, Finest)], said[s.Report(Fix{p, 20, now})] = true, true
		}
	}
	if len(fixed) < 2 || len(said) != 1 {
		t.Errorf("the fixes lie in %d cells and %d are said, want several and 1", len(fixed), len(said))
	}
}

func TestStays_IgnoresWalks(t *testing.T) {
	var s Stays
	for second := range 3600 {
		f := Fix{moved(louvre, 1.3*float64(second), 0), 10, time.Unix(int64(second), 0)}
		if said := s.Report(f); DistanceMetres(said.Centre(), f.Point) > radiusKm[Finest]*1000+samePlace || s.known[0].fixes > 0 {
			t.Fatalf("after %d s it says a cell that is %.0f m away, and remembers %v", second, DistanceMetres(said.Centre(), f.Point), s.known)
		}
	}
}

func TestStays_AreBoundedAndExpire(t *testing.T) {
	var s Stays
	for i := range 2 * (maxStays + 50) {
		s.Report(Fix{Point: Point{float64(i/2) / 10, 0}, At: time.Time{}.Add(time.Duration(i) * minStay)})
	}
	if len(s.known) != maxStays {
		t.Errorf("it remembers %d places, want %d", len(s.known), maxStays)
	}
	s.Report(Fix{Point: louvre, At: time.Time{}.Add(2 * stayTTL)})
	if len(s.known) != 1 {
		t.Errorf("it still remembers %d more", len(s.known)-1)
	}
}

func TestCensus_TownMapPassesSurvey(t *testing.T) {
	pentagons, _ := h3.Pentagons(Finest)
	r := rand.New(rand.NewPCG(4, 1))
	finest := 0
	for _, at := range []Point{louvre, {-16.85, 179.999}, {89.9, 0}, Area(pentagons[0]).Centre(), anywhere(r), anywhere(r)} {
		c := Census{}
		c.AddTown(400_000, at)
		for range 60 {
			c.AddTown(math.Pow(10, 2+r.Float64()*2.5), Point{min(89.95, at.Lat+r.NormFloat64()/10), at.Lng + r.NormFloat64()/10})
		}
		c.add(5000, at)
		m, err := ParseMap(c.Divide(World()).Bytes())
		if err != nil {
			t.Fatal(err)
		}
		s, err := c.Survey(m)
		finest += s[0].Areas
		if err != nil || c.Validate() != nil {
			t.Errorf("around %v: %v, %v", at, err, c.Validate())
		}
		if suva := At(Point{-18.14, 178.44}, Finest); m.PublicArea(suva) != suva {
			t.Errorf("a census around %v has changed another district", at)
		}
	}
	if finest < 300 {
		t.Errorf("only %d areas are of the finest kind", finest)
	}
}

// grid returns a census of 40 by 40 squares, each with a random population up to the given maximum.
func grid(t *testing.T, r *rand.Rand, around Point, side, most float64) *Census {
	at := toVector(around)
	east := vector{-at[1], at[0], 0}
	north := vector{0, 0, 1}.plus(-at[2]/at.dot(at), at)
	var lines strings.Builder
	for i := range 40 * 40 {
		p := at.plus(float64(i/40-20)*side/east.length(), east).plus(float64(i%40-20)*side/north.length(), north).point()
		fmt.Fprintln(&lines, math.Round(most*r.Float64()), p.Lat, p.Lng)
	}
	c, err := ReadCensus(strings.NewReader(lines.String()), side)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestCensus_GridMapPassesSurvey(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	pentagons, _ := h3.Pentagons(Finest)
	r := rand.New(rand.NewPCG(5, 1))
	for _, g := range []struct {
		side, most float64
		finest     int
	}{{100, 100, 8}, {1000, 5000, 7}, {2000, 5000, 6}} {
		areas := 0
		for _, at := range []Point{louvre, {-16.85, 179.999}, {89.99, 0}, Area(pentagons[0]).Centre()} {
			c := grid(t, r, at, g.side, g.most)
			s, err := c.Survey(c.Divide(World()))
			areas += s[Finest-g.finest].Areas
			if err != nil || c.Validate() != nil {
				t.Errorf("squares of %.0f m around %v: %v, %v", g.side, at, err, c.Validate())
			}
		}
		if areas < 10 {
			t.Errorf("squares of %.0f m give only %d areas of resolution %d", g.side, areas, g.finest)
		}
	}
}

func TestCensus_SurveyFindsSparseArea(t *testing.T) {
	few := Census{}
	few.add(MinResidents-1, louvre)
	if _, err := few.Survey(World()); err == nil {
		t.Error("Paris keeps the promise with 999 people")
	}
	if m := few.Divide(World()); m.PublicArea(At(louvre, Finest)).Res() != Coarsest {
		t.Error("the census has not replaced its district")
	}
}

func TestCensus_RejectsImplausibleData(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "the total population is zero",
		"# people lat lng\n\n10 48.8":        "line 3 must have three numbers",
		"10 2.3 248.8":                       "line 1 must",
		"-1 48.8 2.3":                        "line 1 must",
		"NaN 48.8 2.3":                       "line 1 must",
		"2100000,48.86,2.35":                 "a population of 2100000 is implausible",
		"9000;48.86;2.35\r\n7000\t48.9\t2.5": "100% of the population",
		"900 48.86 2.35\n900 48.878 2.35":    "1000 m squares with no neighbors",
	} {
		c, err := ReadCensus(strings.NewReader(text), 1000)
		if err == nil {
			err = c.Validate()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", text, err, want)
		}
	}
}

func TestMap_RejectsTruncatedFile(t *testing.T) {
	if !bytes.Equal(World().Bytes(), builtIn) {
		t.Error("the built-in map is not written as it was read")
	}
	for _, b := range [][]byte{nil, builtIn[:1], builtIn[:len(builtIn)/2], builtIn[:len(builtIn)-1], append(slices.Clone(builtIn), 0)} {
		if _, err := ParseMap(b); err == nil {
			t.Errorf("%d of %d bytes are a map", len(b), len(builtIn))
		}
	}
}

func FuzzParseMap(f *testing.F) {
	c := Census{}
	c.AddTown(50_000, louvre)
	f.Add(c.Divide(&Map{}).Bytes())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, err := ParseMap(b); err == nil && !m.PublicArea(At(louvre, Finest)).Valid() {
			t.Error("it shows what is no area")
		}
	})
}

func BenchmarkPublicArea(b *testing.B) {
	m := World()
	a := At(louvre, Finest)
	for b.Loop() {
		m.PublicArea(a)
	}
}

func BenchmarkDistanceBand(b *testing.B) {
	here, there := At(louvre, Finest), At(Point{48.87, 2.35}, Finest)
	for b.Loop() {
		DistanceBand(here, there)
	}
}
