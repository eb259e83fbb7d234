package geo

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	h3 "github.com/uber/h3-go/v4"
)

const (
	// MinResidents is the minimum population of any area smaller than a district. Anonymity is based on
	// residents instead of users, because an attacker could inflate a user count with fake accounts.
	MinResidents = 1000
	// minSquareKm is the size of the smallest hexagon at resolution Finest. Only pentagons are smaller.
	minSquareKm = 0.44
	// maxCellPopulation is a sanity limit on the population of one cell at resolution Finest.
	maxCellPopulation = 150_000
	// maxTownPopulation is a sanity limit on the population of one census line.
	maxTownPopulation = 50_000_000

	// Towns is the side argument to ReadCensus for a census that lists towns instead of grid squares.
	Towns = 0
)

// Census holds population data, either by grid square or by town. A town's population is spread over
// nearby cells as an estimate. A square's population counts toward an area only if the entire square lies
// inside it.
type Census struct {
	cells   map[Area]float64 // population at resolution Finest; squares are assigned by their center
	squares []square
	side    float64 // side length of a square in meters, or Towns
}

// ReadCensus parses lines of population, latitude and longitude, separated by spaces, tabs, commas or
// semicolons. Comments start with #. Each line gives the center of a grid square that is side meters wide,
// or of a town if side is Towns.
func ReadCensus(r io.Reader, side float64) (*Census, error) {
	c := &Census{side: side}
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		fields := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\r,;", r) })
		if len(fields) == 0 {
			continue
		}
		people, at, ok := parseLine(fields)
		switch {
		case !ok:
			return nil, fmt.Errorf("line %d must have three numbers: a population, a latitude from -90 to 90, and a longitude from -180 to 180", n)
		case side == Towns:
			c.AddTown(people, at)
		default:
			c.add(people, at)
			c.squares = append(c.squares, square{people, at})
		}
	}
	return c, lines.Err()
}

func parseLine(fields []string) (people float64, at Point, ok bool) {
	into := []*float64{&people, &at.Lat, &at.Lng}
	if len(fields) != len(into) {
		return 0, at, false
	}
	for i, text := range fields {
		var err error
		if *into[i], err = strconv.ParseFloat(text, 64); err != nil {
			return 0, at, false
		}
	}
	return people, at, people >= 0 && people <= maxTownPopulation && at.Valid()
}

func (c *Census) add(people float64, at Point) {
	if c.cells == nil {
		c.cells = map[Area]float64{}
	}
	c.cells[At(at, Finest)] += people
}

// AddTown spreads a town's population over a disk. The assumed density grows with the town's size, from
// 1,500 to 10,000 residents per km².
func (c *Census) AddTown(people float64, at Point) {
	const perDot, goldenAngle, kmPerDegree = 250, 2.399963, 111.195
	density := min(10_000, max(1500, 2500*math.Pow(people/100_000, .25)))
	radius := math.Sqrt(people/density/math.Pi) / kmPerDegree
	dots := math.Ceil(people / perDot)
	for i := 0.0; i < dots; i++ {
		far := radius * math.Sqrt((i+.5)/dots)
		sin, cos := math.Sincos(i * goldenAngle)
		c.add(people/dots, Point{at.Lat + far*cos, at.Lng + far*sin/math.Cos(at.Lat*math.Pi/180)})
	}
}

// ErrEmptyCensus is returned by Validate if the total population is zero.
var ErrEmptyCensus = errors.New("the total population is zero")

// Validate rejects implausible data, such as regional totals given as small grid squares. A map built from
// such data would treat sparsely populated cells as crowded.
func (c *Census) Validate() error {
	all := 0.0
	most := maxCellPopulation * max(1, c.side*c.side/1e6)
	for _, a := range slices.Sorted(maps.Keys(c.cells)) {
		all += c.cells[a]
		if c.cells[a] > most {
			return fmt.Errorf("a population of %.0f is implausible for the %.2f km² around %s", c.cells[a], a.SquareKm(), a.Centre())
		}
	}
	switch alone := c.isolatedPopulation(); {
	case all == 0:
		return ErrEmptyCensus
	case alone > all/2:
		return fmt.Errorf("%.0f%% of the population is in %.0f m squares with no neighbors; the lines probably describe larger regions", 100*alone/all, c.side)
	}
	return nil
}

// String formats the point as "lat, lng" with three decimal places.
func (p Point) String() string { return fmt.Sprintf("%.3f, %.3f", p.Lat, p.Lng) }

// Divide returns a copy of base in which the districts covered by the census are subdivided as finely as
// MinResidents and the minimum area size allow.
func (c *Census) Divide(base *Map) *Map {
	sums := c.sums()
	var parts [Finest - Coarsest]map[uint64]byte
	counted := map[uint64]bool{}
	for i := range parts {
		parts[i] = map[uint64]byte{}
	}
	var divide func(Area)
	divide = func(a Area) {
		for _, part := range standaloneChildren(a, sums) {
			parts[a.Res()-Coarsest][compactOrder(a)] |= 1 << digit(part)
			divide(part)
		}
	}
	for _, a := range c.districts() {
		counted[compactOrder(a)] = true
		divide(a)
	}
	m := &Map{}
	for i, old := range base.levels {
		for j, cell := range old.cells {
			if !counted[cell>>(digitBits*i)] {
				parts[i][cell] = old.parts[j]
			}
		}
		m.levels[i].cells = slices.Sorted(maps.Keys(parts[i]))
		for _, cell := range m.levels[i].cells {
			m.levels[i].parts = append(m.levels[i].parts, parts[i][cell])
		}
	}
	return m
}

// districts returns the sorted list of districts with a nonzero population.
func (c *Census) districts() []Area {
	districts := map[Area]bool{}
	for a, people := range c.cells {
		if people > 0 {
			districts[a.Parent(Coarsest)] = true
		}
	}
	return slices.Sorted(maps.Keys(districts))
}

// sums returns a lower bound on the population of each cell at every resolution.
func (c *Census) sums() map[Area]float64 {
	sums := map[Area]float64{}
	add := func(people float64, a Area) {
		for res := Coarsest; res <= a.Res(); res++ {
			sums[a.Parent(res)] += people
		}
	}
	if c.side == Towns {
		for _, a := range slices.Sorted(maps.Keys(c.cells)) { // Sorted to make the floating-point sums deterministic.
			add(c.cells[a], a)
		}
	}
	for _, s := range c.squares {
		if a, ok := enclosingCell(s.centre, c.squareRadius()); ok {
			add(s.people, a)
		}
	}
	return sums
}

// standaloneChildren returns the children of a that become separate areas. Underpopulated children stay
// merged, together with a populous sibling if they need one to reach the minimum. This keeps a coastal
// city fine-grained without leaving a remainder that is too small.
func standaloneChildren(a Area, sums map[Area]float64) []Area {
	if a.Res() == Finest {
		return nil
	}
	parts := a.children()
	enough := func(part Area) bool { return sums[part] >= MinResidents && part.SquareKm() >= minSquareKm }
	slices.SortStableFunc(parts, func(p, q Area) int { return cmp.Compare(sums[p], sums[q]) })
	own := slices.DeleteFunc(slices.Clone(parts), func(part Area) bool { return !enough(part) })
	rest := 0.0
	for _, part := range parts {
		if !enough(part) {
			rest += sums[part]
		}
	}
	// A single leftover child is always merged with a sibling, because it may be a pentagon, which is too
	// small regardless of its population.
	if len(own) > 0 && len(own) < len(parts) && (rest < MinResidents || len(own) == len(parts)-1) {
		own = own[1:]
	}
	return own
}

func (a Area) children() (parts []Area) {
	cells, _ := h3.Cell(a).Children(a.Res() + 1) // Fails only for invalid cells.
	for _, c := range cells {
		parts = append(parts, Area(c))
	}
	return parts
}

// Survey counts a map's areas and their residents at each resolution, from Finest to Coarsest.
type Survey [Finest - Coarsest + 1]struct {
	Resolution int     `json:"resolution"`
	SquareKm   float64 `json:"square_km"` // average cell size
	Areas      int     `json:"areas"`
	People     float64 `json:"people"`
}

// Survey returns statistics for m, or an error if an area in the census's districts is below the minimum
// population or size. It is an independent check of Divide: it looks up every cell, and sample points
// around every square, in the finished map.
func (c *Census) Survey(m *Map) (s Survey, err error) {
	for i := range s {
		s[i].Resolution = Finest - i
		s[i].SquareKm, _ = h3.HexagonAreaAvgKm2(Finest - i) // Fails only for invalid resolutions.
	}
	sure := map[Area]float64{}
	for _, square := range c.squares {
		if a, ok := m.publicAreaOfCircle(square.centre, c.squareRadius()); ok {
			sure[a] += square.people
		}
	}
	for _, district := range c.districts() {
		cells, _ := h3.Cell(district).Children(Finest) // Fails only for invalid cells.
		people := map[Area]float64{}
		inside := map[Area][]Area{}
		for _, cell := range cells {
			a := m.PublicArea(Area(cell))
			people[a] = people[a] + c.cells[Area(cell)]
			inside[a] = append(inside[a], Area(cell))
		}
		for _, a := range slices.Sorted(maps.Keys(people)) {
			switch first := inside[a][0]; {
			case len(inside[a]) == len(cells):
			case c.side != Towns && math.Round(sure[a]) < MinResidents:
				return s, fmt.Errorf("only %.0f residents are guaranteed to be inside area %s, near %s", sure[a], a, first.Centre())
			case c.side == Towns && math.Round(people[a]) < MinResidents:
				return s, fmt.Errorf("only %.0f residents live in area %s, near %s", people[a], a, first.Centre())
			case len(inside[a]) == 1 && first.SquareKm() < minSquareKm:
				return s, fmt.Errorf("area %s, near %s, covers only %.2f km²", a, first.Centre(), first.SquareKm())
			}
			s[Finest-a.Res()].Areas++
			s[Finest-a.Res()].People += people[a]
		}
	}
	return s, nil
}
