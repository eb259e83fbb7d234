package geo

import (
	"math"
	"slices"
	"time"
)

const (
	// samePlace is the distance in metres within which two exact fixes are of one place. With 100, the rare fixes that are
	// far off betray a third of all homes: see TestStays_HidesHomeForSixtyNights.
	samePlace = 250
	// accuracyFactor is how many times its accuracy a fix may be off. One in three is further off than it says, and the same home has hundreds.
	accuracyFactor = 3
	// maxStickyMetres is the distance in metres up to which an exact fix keeps to the cell of a rough one. If that was further
	// off, it says little about a border.
	maxStickyMetres = 1000
	// minStay is how long a phone has to be at a place to remember it. So a walk does not push out the home.
	minStay = 5 * time.Minute
	// sameVisit is how long after the last fix a rough one changes nothing. Later it must not name the small area of a
	// place at which its user may not be.
	sameVisit = time.Hour
	// maxStays bounds the places that a phone remembers. Those that it has not seen for longest go first.
	maxStays = 200
	// stayTTL is how long it remembers a place without a visit.
	stayTTL = 90 * 24 * time.Hour
)

// insideMetres is half the width of the smallest cell of a resolution. A fix that is less exact needs a coarser one.
var insideMetres = [...]float64{6: 2500, 7: 950, 8: 350}

// A Fix is where a phone's system says that it is.
type Fix struct {
	Point
	Accuracy float64 // in metres
	At       time.Time
}

// Stays is what a phone remembers, so that at one place it only ever says one cell, or larger ones that contain it.
// Fixes wobble: near a border their cell flips, and whoever counts that finds the home. Clients in other languages
// do the same, and test it with testdata/stays.tsv. The zero value remembers nothing.
type Stays struct {
	known    []stay // the one that was visited last comes last
	reported Area   // for the last fix
}

// A stay is a place, by its first fix and the time of its last one.
type stay struct {
	Fix
	cell Area
	// fixes counts those since the phone has been there for minStay. While it is 0, At is that of the first fix, and the
	// next place makes the phone forget this one.
	fixes int
}

// Report returns the cell to tell the server.
func (s *Stays) Report(f Fix) Area {
	res := Finest
	for res > Coarsest && f.Accuracy > insideMetres[res] {
		res--
	}
	s.known = slices.DeleteFunc(s.known, func(k stay) bool { return f.At.Sub(k.At) > stayTTL })
	var here stay
	if i := s.placeOf(f); i < 0 {
		here = stay{Fix: f, cell: s.newCell(f, res)}
	} else {
		if here = s.known[i]; s.stillAt(i, f) {
			res = max(res, s.reported.Res())
		}
		if here.fixes > 0 || f.At.Sub(here.At) >= minStay {
			here.At, here.fixes = f.At, here.fixes+1
		}
		s.known = slices.Delete(s.known, i, i+1)
	}
	s.known = append(slices.DeleteFunc(s.known, func(k stay) bool { return k.fixes == 0 }), here)
	if here.fixes > 0 {
		s.known = s.known[max(0, len(s.known)-maxStays):]
	}
	s.reported = here.cell.Parent(res)
	return s.reported
}

// placeOf returns the index of the place at which a fix is, or -1. A rough fix stays where the last one was, if it can.
// Otherwise near places and those with many fixes come first. By distance alone, or by the last visit alone, rough
// fixes at home flip between the places around it.
func (s *Stays) placeOf(f Fix) int {
	found, least := -1, math.Inf(1)
	for i, k := range s.known {
		d := DistanceMetres(k.Point, f.Point)
		switch score := d / float64(k.fixes+1); {
		case d > samePlaceRadius(k.Accuracy, f.Accuracy), samePlaceRadius(k.Accuracy, 0) > 2*samePlaceRadius(f.Accuracy, 0): // Or the fix knows much better.
		case score <= least, samePlaceRadius(f.Accuracy, 0) > samePlace && s.stillAt(i, f):
			found, least = i, score
		}
	}
	return found
}

// stillAt reports whether the fix before f was at a place, and not long ago.
func (s *Stays) stillAt(i int, f Fix) bool {
	return i == len(s.known)-1 && f.At.Sub(s.known[i].At).Abs() <= sameVisit
}

// newCell returns the cell of a new place. A coarse one is the parent of the fine one: the coarse cell of the point
// may be another, and share only a sliver with it. If a rougher fix has named a cell here, it is a part of that
// cell, or else that cell itself: one across its border would say that the place is near the border.
func (s *Stays) newCell(f Fix, res int) Area {
	cell := At(f.Point, Finest).Parent(res)
	for _, k := range slices.Backward(s.known) {
		if DistanceMetres(k.Point, f.Point) <= min(samePlaceRadius(k.Accuracy, f.Accuracy), maxStickyMetres) && cell.Parent(k.cell.Res()) != k.cell {
			return k.cell
		}
	}
	return cell
}

// PrivacyZones lists the places where a user wants to be neither shown nor encountered. Each is the
// fix at which it was marked. The list never leaves the phone.
type PrivacyZones []Fix

// Contains reports whether a fix can be at one of the places. So a rough fix, or a rough place, reaches further.
func (p PrivacyZones) Contains(f Fix) bool {
	return slices.ContainsFunc(p, func(k Fix) bool { return DistanceMetres(k.Point, f.Point) <= samePlaceRadius(k.Accuracy, f.Accuracy) })
}

// samePlaceRadius returns how many metres apart two fixes of one place can be, by their accuracies.
func samePlaceRadius(a, b float64) float64 { return max(samePlace, accuracyFactor*math.Hypot(a, b)) }
