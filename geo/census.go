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
	// MinResidents is the least number of people who live in an area that is smaller than a district. What hides
	// somebody is residents, and not other users: four false accounts would make a crowd of five.
	MinResidents = 1000
	// minSquareKm is the size of the smallest hexagon of the resolution Finest. Only the pentagons are smaller.
	minSquareKm = 0.44
	// maxCellPopulation are more people than live in any cell of that resolution.
	maxCellPopulation = 150_000
	// maxTownPopulation are more than live in any town.
	maxTownPopulation = 50_000_000

	// Towns is in place of the side of a square if each line of a census is a whole town.
	Towns = 0
)

// A Census says where people live: in the squares of a grid, or in towns. A town is spread over cells, which is an
// estimate. A square is not: its people count for an area only if all of it lies inside.
type Census struct {
	cells   map[Area]float64 // of the resolution Finest; a square is in that of its centre
	squares []square
	side    float64 // of a square in metres, or Towns
}

// ReadCensus reads lines with a number of people, a latitude and a longitude, which spaces, tabs, commas or semicolons
// separate. It skips comments, which begin with #. Each line is the centre of a square whose side has so many metres.
func ReadCensus(r io.Reader, side float64) (*Census, error) {
	c, lines := &Census{side: side}, bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		fields := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\r,;", r) })
		if len(fields) == 0 {
			continue
		}
		people, at, ok := parseLine(fields)
		switch {
		case !ok:
			return nil, fmt.Errorf("line %d must have three numbers: people, a latitude from -90 to 90, and a longitude from -180 to 180", n)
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

// AddTown spreads the people of a town over a disc. Larger towns are denser: from 1,500 to 10,000 people on a km².
func (c *Census) AddTown(people float64, at Point) {
	const perDot, goldenAngle, kmPerDegree = 250, 2.399963, 111.195
	density := min(10_000, max(1500, 2500*math.Pow(people/100_000, .25)))
	radius, dots := math.Sqrt(people/density/math.Pi)/kmPerDegree, math.Ceil(people/perDot)
	for i := 0.0; i < dots; i++ {
		far := radius * math.Sqrt((i+.5)/dots)
		sin, cos := math.Sincos(i * goldenAngle)
		c.add(people/dots, Point{at.Lat + far*cos, at.Lng + far*sin/math.Cos(at.Lat*math.Pi/180)})
	}
}

// ErrEmptyCensus says that a census is empty.
var ErrEmptyCensus = errors.New("nobody lives there")

// Validate returns an error if the lines of a census cannot be where their people live. A map from it would call
// cells crowded in which few people live.
func (c *Census) Validate() error {
	all, most := 0.0, maxCellPopulation*max(1, c.side*c.side/1e6)
	for _, a := range slices.Sorted(maps.Keys(c.cells)) {
		if all += c.cells[a]; c.cells[a] > most {
			return fmt.Errorf("%.0f people cannot live on the %.2f km² around %s", c.cells[a], a.SquareKm(), a.Centre())
		}
	}
	switch alone := c.isolatedPopulation(); {
	case all == 0:
		return ErrEmptyCensus
	case alone > all/2:
		return fmt.Errorf("%.0f %% of the people live in squares of %.0f m that have no neighbours, so the lines are for larger regions", 100*alone/all, c.side)
	}
	return nil
}

func (p Point) String() string { return fmt.Sprintf("%.3f, %.3f", p.Lat, p.Lng) }

// Divide returns a map in which the districts of the census are as fine as the promise allows. All others are as in base.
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

// districts returns those in which the census has somebody, in order.
func (c *Census) districts() []Area {
	districts := map[Area]bool{}
	for a, people := range c.cells {
		if people > 0 {
			districts[a.Parent(Coarsest)] = true
		}
	}
	return slices.Sorted(maps.Keys(districts))
}

// sums returns how many people are sure to live in each cell of each resolution.
func (c *Census) sums() map[Area]float64 {
	sums := map[Area]float64{}
	add := func(people float64, a Area) {
		for res := Coarsest; res <= a.Res(); res++ {
			sums[a.Parent(res)] += people
		}
	}
	if c.side == Towns {
		for _, a := range slices.Sorted(maps.Keys(c.cells)) { // In order, so that the same census gives the same sums.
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

// standaloneChildren returns the parts of a cell that are areas of their own. Those with too few people stay together, with as
// many of the others as they need. So a coast does not make a city coarse, and what is left over is never small.
func standaloneChildren(a Area, sums map[Area]float64) []Area {
	if a.Res() == Finest {
		return nil
	}
	parts := a.children()
	enough := func(part Area) bool { return sums[part] >= MinResidents && part.SquareKm() >= minSquareKm }
	slices.SortStableFunc(parts, func(p, q Area) int { return cmp.Compare(sums[p], sums[q]) })
	own, rest := slices.DeleteFunc(slices.Clone(parts), func(part Area) bool { return !enough(part) }), 0.0
	for _, part := range parts {
		if !enough(part) {
			rest += sums[part]
		}
	}
	// A pentagon is too small even with enough people, so it always gets a neighbour.
	if len(own) > 0 && len(own) < len(parts) && (rest < MinResidents || len(own) == len(parts)-1) {
		own = own[1:]
	}
	return own
}

func (a Area) children() (parts []Area) {
	cells, _ := h3.Cell(a).Children(a.Res() + 1) // It fails only for what is no cell.
	for _, c := range cells {
		parts = append(parts, Area(c))
	}
	return parts
}

// A Survey says how fine a map is for the people of a census, from Finest to Coarsest.
type Survey [Finest - Coarsest + 1]struct {
	Resolution int     `json:"resolution"`
	SquareKm   float64 `json:"square_km"` // of an average cell
	Areas      int     `json:"areas"`
	People     float64 `json:"people"`
}

// Survey returns an error if a map breaks the promise anywhere in the districts of the census. It shares no
// arithmetic with Divide: it asks the map about each of their cells, and about the surroundings of each square.
func (c *Census) Survey(m *Map) (s Survey, err error) {
	for i := range s {
		s[i].Resolution = Finest - i
		s[i].SquareKm, _ = h3.HexagonAreaAvgKm2(Finest - i) // It fails only for what is no resolution.
	}
	sure := map[Area]float64{}
	for _, square := range c.squares {
		if a, ok := m.publicAreaOfCircle(square.centre, c.squareRadius()); ok {
			sure[a] += square.people
		}
	}
	for _, district := range c.districts() {
		cells, _ := h3.Cell(district).Children(Finest) // It fails only for what is no cell.
		people, inside := map[Area]float64{}, map[Area][]Area{}
		for _, cell := range cells {
			a := m.PublicArea(Area(cell))
			people[a], inside[a] = people[a]+c.cells[Area(cell)], append(inside[a], Area(cell))
		}
		for _, a := range slices.Sorted(maps.Keys(people)) {
			switch first := inside[a][0]; {
			case len(inside[a]) == len(cells):
			case c.side != Towns && math.Round(sure[a]) < MinResidents:
				return s, fmt.Errorf("only %.0f people are sure to live in the area %s, around %s", sure[a], a, first.Centre())
			case c.side == Towns && math.Round(people[a]) < MinResidents:
				return s, fmt.Errorf("only %.0f people live in the area %s, around %s", people[a], a, first.Centre())
			case len(inside[a]) == 1 && first.SquareKm() < minSquareKm:
				return s, fmt.Errorf("the area %s, around %s, has only %.2f km²", a, first.Centre(), first.SquareKm())
			}
			s[Finest-a.Res()].Areas++
			s[Finest-a.Res()].People += people[a]
		}
	}
	return s, nil
}
