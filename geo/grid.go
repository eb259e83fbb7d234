package geo

import (
	"math"
	"slices"

	h3 "github.com/uber/h3-go/v4"
)

const earthMetres = 6_371_007.2 // The Earth's radius as defined by H3.

// square is one cell of a census grid. Its orientation depends on the projection, and its residents may
// all live in one corner, so they are only assumed to live within its circumscribed circle.
type square struct {
	people float64
	centre Point
}

// squareRadius returns the radius of a square's circumscribed circle in meters.
func (c *Census) squareRadius() float64 { return c.side / math.Sqrt2 }

// enclosingCell returns the smallest cell whose descendants cover a circle. It returns false if the circle
// crosses a district boundary.
func enclosingCell(centre Point, metres float64) (Area, bool) {
	at := toVector(centre)
	touched := []Area{At(centre, Finest)}
	all := touched[0]
	if all.fromOutline(at) > metres {
		return all, true
	}
	for i := 0; i < len(touched); i++ {
		for _, next := range touched[i].WithNeighbours()[1:] {
			if slices.Contains(touched, next) || next.fromOutline(at) > metres {
				continue
			}
			for touched = append(touched, next); next.Parent(all.Res()) != all; all = all.Parent(all.Res() - 1) {
				if all.Res() == Coarsest {
					return 0, false
				}
			}
		}
	}
	return all, true
}

// fromOutline returns the distance in meters from a point to the cell's boundary, minus 1 meter to allow
// for the Earth's curvature.
func (a Area) fromOutline(at vector) float64 {
	corners, _ := h3.Cell(a).Boundary() // Fails only for invalid cells.
	least := math.Inf(1)
	from := toVector(Point(corners[len(corners)-1]))
	for _, corner := range corners {
		to := toVector(Point(corner))
		edge := to.plus(-1, from)
		way := at.plus(-1, from)
		least = min(least, way.plus(-min(1, max(0, way.dot(edge)/edge.dot(edge))), edge).length())
		from = to
	}
	return least - 1
}

// publicAreaOfCircle returns the public area that contains an entire circle, or false if the circle spans
// several areas. To cross-check enclosingCell with a different method, it samples points on concentric
// rings, most densely on the outermost ring.
func (m *Map) publicAreaOfCircle(centre Point, metres float64) (Area, bool) {
	const betweenRings, onTheRim = 200, 25 // sample spacing in meters
	sinLat, cosLat := math.Sincos(centre.Lat * math.Pi / 180)
	sinLng, cosLng := math.Sincos(centre.Lng * math.Pi / 180)
	at := toVector(centre)
	north := vector{-sinLat * cosLng, -sinLat * sinLng, cosLat}
	east := vector{-sinLng, cosLng, 0}
	a := m.PublicArea(At(centre, Finest))
	for far, step := metres, float64(onTheRim); far > 0; far, step = far-betweenRings, betweenRings {
		points := math.Ceil(2 * math.Pi * far / step)
		for i := 0.0; i < points; i++ {
			sin, cos := math.Sincos(2 * math.Pi * i / points)
			if m.PublicArea(At(at.plus(far*cos, north).plus(far*sin, east).point(), Finest)) != a {
				return 0, false
			}
		}
	}
	return a, true
}

// isolatedPopulation returns the total population of squares that have no adjacent square.
func (c *Census) isolatedPopulation() (people float64) {
	next := 1.2 * c.side // Allow for rounded coordinates.
	boxOf := func(v vector) [3]int32 {
		return [3]int32{int32(math.Floor(v[0] / next)), int32(math.Floor(v[1] / next)), int32(math.Floor(v[2] / next))}
	}
	boxes := map[[3]int32][]vector{}
	for _, s := range c.squares {
		at := toVector(s.centre)
		boxes[boxOf(at)] = append(boxes[boxOf(at)], at)
	}
	for _, s := range c.squares {
		at := toVector(s.centre)
		found := false
		for i, box := int32(0), boxOf(at); i < 27 && !found; i++ {
			found = slices.ContainsFunc(boxes[[3]int32{box[0] + i%3 - 1, box[1] + i/3%3 - 1, box[2] + i/9 - 1}], func(other vector) bool {
				return other != at && other.plus(-1, at).length() <= next
			})
		}
		if !found {
			people += s.people
		}
	}
	return people
}

// vector is an Earth-centered position in meters. It avoids special cases at the poles and the date line.
type vector [3]float64

func toVector(p Point) vector {
	sinLat, cosLat := math.Sincos(p.Lat * math.Pi / 180)
	sinLng, cosLng := math.Sincos(p.Lng * math.Pi / 180)
	return vector{earthMetres * cosLat * cosLng, earthMetres * cosLat * sinLng, earthMetres * sinLat}
}

func (v vector) point() Point {
	return Point{math.Atan2(v[2], math.Hypot(v[0], v[1])) * 180 / math.Pi, math.Atan2(v[1], v[0]) * 180 / math.Pi}
}

func (v vector) plus(times float64, w vector) vector {
	return vector{v[0] + times*w[0], v[1] + times*w[1], v[2] + times*w[2]}
}

func (v vector) dot(w vector) float64 { return v[0]*w[0] + v[1]*w[1] + v[2]*w[2] }

func (v vector) length() float64 { return math.Sqrt(v.dot(v)) }
