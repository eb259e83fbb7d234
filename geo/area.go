// Package geo coarsens locations for privacy. Other users see only an area, which either covers at least
// 0.44 km² and an estimated 1,000 residents, or is a whole district.
//
// The phone converts location fixes to H3 cells (stays.go), so the server never receives coordinates. A
// static [Map] converts each cell to its public area (map.go). Maps are built from census data (census.go,
// grid.go).
//
// The package uses no clock and has no mutable global state.
package geo

import (
	"strconv"

	h3 "github.com/uber/h3-go/v4"
)

// The range of H3 resolutions in use. Each hexagonal cell has seven children at the next resolution.
const (
	Finest   = 8 // 0.74 km² on average
	Coarsest = 5 // 253 km²: a district
)

// An H3 index stores its resolution in bits 52 to 55. The lower bits hold the base cell and a 3-bit digit
// for each of the 15 resolutions. Digits finer than the cell's own resolution are set to 7.
const (
	orderBits = 52
	digitBits = 3
	digits    = 15
)

// Point is a latitude and longitude in degrees.
type Point struct{ Lat, Lng float64 }

// Valid reports whether the latitude is in [-90, 90] and the longitude is in [-180, 180].
func (p Point) Valid() bool { return p.Lat >= -90 && p.Lat <= 90 && p.Lng >= -180 && p.Lng <= 180 }

// DistanceMetres returns the great-circle distance between two points in meters.
func DistanceMetres(p, q Point) float64 { return h3.GreatCircleDistanceM(h3.LatLng(p), h3.LatLng(q)) }

// Area is the index of an H3 cell with a resolution from Coarsest to Finest. Zero means no area.
type Area uint64

// At returns the cell that contains p at resolution res, or 0 if p is not finite.
func At(p Point, res int) Area {
	c, err := h3.LatLngToCell(h3.LatLng(p), res)
	if err != nil {
		return 0
	}
	return Area(c)
}

// Parse parses a hexadecimal H3 index and reports whether it is a valid Area. Areas are transmitted as
// strings because their 60 bits exceed the precision of JSON numbers.
func Parse(s string) (Area, bool) {
	if n, err := strconv.ParseUint(s, 16, 64); err == nil && Area(n).Valid() {
		return Area(n), true
	}
	return 0, false
}

// String returns the H3 index in hexadecimal.
func (a Area) String() string { return strconv.FormatUint(uint64(a), 16) }

// Valid reports whether a is an H3 cell with a supported resolution. The other methods require a valid
// Area.
func (a Area) Valid() bool { return h3.Cell(a).IsValid() && a.Res() >= Coarsest && a.Res() <= Finest }

// Res returns the area's H3 resolution.
func (a Area) Res() int { return int(a >> orderBits & 15) }

// Parent returns the area's ancestor at resolution res, or the area itself if it is already at least that
// coarse.
func (a Area) Parent(res int) Area {
	if res >= a.Res() {
		return a
	}
	return a&^(15<<orderBits) | Area(res)<<orderBits | Area(unused(res))
}

// unused returns a mask of the index digits finer than res.
func unused(res int) uint64 { return 1<<(digitBits*(digits-res)) - 1 }

// District returns the entity ID of the district that contains a. Like all entity IDs, it fits in 52 bits.
func (a Area) District() uint64 { return a.Parent(Coarsest).Order() }

// IsDistrict reports whether number is a valid district ID.
func IsDistrict(number uint64) bool {
	const cell = 1 << 59 // The H3 index mode for cells.
	return number>>orderBits == 0 && Area(cell|Coarsest<<orderBits|number).Valid()
}

// Order returns a sort key that places an area's descendants directly before the area itself.
func (a Area) Order() uint64 { return uint64(a) & (1<<orderBits - 1) }

// Span returns the inclusive range of Order values that covers the area and its descendants.
func (a Area) Span() (first, last uint64) { return a.Order() &^ unused(a.Res()), a.Order() }

// WithNeighbours returns the area followed by its six neighbors, or five if it is one of H3's 12
// pentagons.
func (a Area) WithNeighbours() []Area {
	cells, _ := h3.Cell(a).GridDisk(1) // Fails only for invalid cells.
	around := append(make([]Area, 0, len(cells)), a)
	for _, c := range cells {
		if Area(c) != a {
			around = append(around, Area(c))
		}
	}
	return around
}

// Centre returns the center point of the area.
func (a Area) Centre() Point {
	p, _ := h3.Cell(a).LatLng() // Fails only for invalid cells.
	return Point(p)
}

// SquareKm returns the size of the area in km².
func (a Area) SquareKm() float64 {
	size, _ := h3.CellAreaKm2(h3.Cell(a)) // Fails only for invalid cells.
	return size
}

// radiusKm is the maximum distance from an area's center to any point in its descendants, by resolution.
// H3 children extend slightly beyond their parent's boundary.
var radiusKm = [...]float64{5: 11.8, 6: 4.5, 7: 1.7, 8: .64}

// DistanceBand returns the maximum distance between users in a and b, rounded up to 2, 5, 10, 25 or 50 km.
// near is false if the distance could exceed 50 km.
func DistanceBand(a, b Area) (km uint32, near bool) {
	most := radiusKm[a.Res()] + radiusKm[b.Res()]
	if a != b {
		most += DistanceMetres(a.Centre(), b.Centre()) / 1000
	}
	for _, km := range [...]uint32{2, 5, 10, 25, 50} {
		if most <= float64(km) {
			return km, true
		}
	}
	return 0, false
}
