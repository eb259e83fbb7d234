package geo

import (
	"slices"
	"time"
)

const (
	// samePlace is the distance in metres within which two fixes are of one place. With 100, the rare fixes that are
	// far off betray a third of all homes: see TestNoHomeIsFoundAfterSixtyNights.
	samePlace = 250
	// leastStay is how long a phone has to be at a place to remember it. So a walk does not push out the home.
	leastStay = 5 * time.Minute
	// maxStays bounds the places that a phone remembers. Those that it has not seen for longest go first.
	maxStays = 200
	// stayLife is how long it remembers a place without a visit.
	stayLife = 90 * 24 * time.Hour
)

// insideMetres is half the width of the smallest cell of a resolution. A fix that is less exact needs a coarser one.
var insideMetres = [...]float64{6: 2500, 7: 950, 8: 350}

// A Fix is where a phone's system says that it is.
type Fix struct {
	Point
	Accuracy float64 // in metres
	At       time.Time
}

// Stays is what a phone remembers, so that it says the same cell each time that its user is at the same place.
// Fixes wobble: near a border their cell flips, and whoever counts that finds the home. Clients in other languages
// do the same, and test it with testdata/stays.tsv. The zero value remembers nothing.
type Stays struct {
	known []stay // the one that was visited last comes last
	last  stay   // the first fix at a place that is not known yet
}

type stay struct {
	Fix
	cell Area
}

// Say returns the cell to tell the server.
func (s *Stays) Say(f Fix) Area {
	res := Finest
	for res > Coarsest && f.Accuracy > insideMetres[res] {
		res--
	}
	s.known = slices.DeleteFunc(s.known, func(k stay) bool { return f.At.Sub(k.At) > stayLife })
	now, nearest := stay{f, At(f.Point, res)}, s.nearest(f)
	if nearest >= 0 {
		visited := s.known[nearest]
		visited.At, now.cell = f.At, visited.cell.In(res)
		s.known = append(slices.Delete(s.known, nearest, nearest+1), visited)
	}
	switch {
	case res < Finest: // It is not exact enough to remember a place by.
	case nearest >= 0:
		s.last = stay{}
	case s.last.cell == 0 || Metres(s.last.Point, f.Point) > samePlace:
		s.last = now
	default:
		if now.cell = s.last.cell; f.At.Sub(s.last.At) >= leastStay {
			s.last.At = f.At
			s.known, s.last = append(s.known[max(0, len(s.known)+1-maxStays):], s.last), stay{}
		}
	}
	return now.cell
}

// nearest returns the index of the place at which a fix is, or -1.
func (s *Stays) nearest(f Fix) int {
	found, least := -1, max(samePlace, f.Accuracy)
	for i, k := range s.known {
		if d := Metres(k.Point, f.Point); d <= least {
			found, least = i, d
		}
	}
	return found
}
