// Package geo coarsens locations for privacy. Other users learn only an area, which has about a
// thousand residents or more on at least 0.44 km², or else is a whole district.
//
// A phone converts location fixes to H3 cells (stays.go), so the server never receives a point. A
// fixed [Map] converts a cell to its public area (map.go). Maps are built from a census (census.go,
// grid.go).
//
// The package has no clock and no global state.
package geo

import (
	"strconv"

	h3 "github.com/uber/h3-go/v4"
)

// Resolutions of H3. A cell has seven parts of the next one.
const (
	Finest   = 8 // 0.74 km² on average
	Coarsest = 5 // 253 km²: a district
)

// An index of H3 has its resolution in bits 52 to 55. Below are its base cell, and a digit of three bits for
// each of 15 resolutions. Those finer than its own are 7.
const (
	orderBits = 52
	digitBits = 3
	digits    = 15
)

// A Point is a place on the earth, in degrees.
type Point struct{ Lat, Lng float64 }

// Valid reports whether the point is on the earth.
func (p Point) Valid() bool { return p.Lat >= -90 && p.Lat <= 90 && p.Lng >= -180 && p.Lng <= 180 }

// DistanceMetres returns the distance between two points.
func DistanceMetres(p, q Point) float64 { return h3.GreatCircleDistanceM(h3.LatLng(p), h3.LatLng(q)) }

// An Area is a cell of a resolution from Coarsest to Finest. Zero is none.
type Area uint64

// At returns the cell of a point, or 0 if the point is not finite.
func At(p Point, res int) Area {
	c, err := h3.LatLngToCell(h3.LatLng(p), res)
	if err != nil {
		return 0
	}
	return Area(c)
}

// Parse reads an area as H3 libraries write it. Its 60 bits do not fit into a number of JSON.
func Parse(s string) (Area, bool) {
	if n, err := strconv.ParseUint(s, 16, 64); err == nil && Area(n).Valid() {
		return Area(n), true
	}
	return 0, false
}

func (a Area) String() string { return strconv.FormatUint(uint64(a), 16) }

// Valid reports whether a number is an area. The other methods expect that.
func (a Area) Valid() bool { return h3.Cell(a).IsValid() && a.Res() >= Coarsest && a.Res() <= Finest }

// Res returns its resolution.
func (a Area) Res() int { return int(a >> orderBits & 15) }

// Parent returns the area of a resolution that contains a, or a itself if that is no finer.
func (a Area) Parent(res int) Area {
	if res >= a.Res() {
		return a
	}
	return a&^(15<<orderBits) | Area(res)<<orderBits | Area(unused(res))
}

// unused returns the bits of the digits that are finer than a resolution.
func unused(res int) uint64 { return 1<<(digitBits*(digits-res)) - 1 }

// District returns the number of the coarsest area that contains a. It has 52 bits, like that of any entity.
func (a Area) District() uint64 { return a.Parent(Coarsest).Order() }

// IsDistrict reports whether a number is that of a district.
func IsDistrict(number uint64) bool {
	const cell = 1 << 59 // The mode of an index.
	return number>>orderBits == 0 && Area(cell|Coarsest<<orderBits|number).Valid()
}

// Order is a key that sorts the parts of an area together, just before the area itself.
func (a Area) Order() uint64 { return uint64(a) & (1<<orderBits - 1) }

// Span returns the first and the last Order of all that lies in the area.
func (a Area) Span() (first, last uint64) { return a.Order() &^ unused(a.Res()), a.Order() }

// WithNeighbours returns the area and then its neighbours: six, or five for one of the twelve pentagons.
func (a Area) WithNeighbours() []Area {
	cells, _ := h3.Cell(a).GridDisk(1) // It fails only for what is no cell.
	around := append(make([]Area, 0, len(cells)), a)
	for _, c := range cells {
		if Area(c) != a {
			around = append(around, Area(c))
		}
	}
	return around
}

// Centre returns the middle of the area.
func (a Area) Centre() Point {
	p, _ := h3.Cell(a).LatLng() // It fails only for what is no cell.
	return Point(p)
}

// SquareKm returns the size of the area.
func (a Area) SquareKm() float64 {
	size, _ := h3.CellAreaKm2(h3.Cell(a)) // It fails only for what is no cell.
	return size
}

// radiusKm bounds the distance from the centre of an area to any point of its parts, which stick out of its own
// outline a little.
var radiusKm = [...]float64{5: 11.8, 6: 4.5, 7: 1.7, 8: .64}

// DistanceBand returns the first of 2, 5, 10, 25 and 50 km that the distance of two people in a and b cannot exceed.
// If there is none, they are not near.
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
