package geo

import (
	"math"
	"slices"
	"time"
)

const (
	// samePlace is the distance in meters within which two precise fixes are treated as the same place. At
	// 100 m, outliers would reveal a third of all homes; see TestStays_HidesHomeForSixtyNights.
	samePlace = 250
	// accuracyFactor converts a fix's reported accuracy to its assumed maximum error. A wide margin is
	// needed because one fix in three exceeds its reported accuracy, and a home produces hundreds of
	// fixes.
	accuracyFactor = 3
	// maxStickyMetres is the distance in meters within which a precise fix reuses the cell of an earlier
	// imprecise fix. At greater distances, a change of cell reveals little about how close the border is.
	maxStickyMetres = 1000
	// minStay is how long a phone must stay at a place before the place is remembered. It keeps a walk
	// from evicting the user's home.
	minStay = 5 * time.Minute
	// sameVisit is how long after the previous fix an imprecise fix still reports the same cell. After
	// that the user may have moved, so a coarser cell is reported.
	sameVisit = time.Hour
	// maxStays limits the number of remembered places. The least recently visited place is evicted first.
	maxStays = 200
	// stayTTL is how long a place is remembered after the last visit.
	stayTTL = 90 * 24 * time.Hour
)

// insideMetres is half the width of the smallest cell at each resolution. A fix with a larger error is
// reported at a coarser resolution.
var insideMetres = [...]float64{6: 2500, 7: 950, 8: 350}

// Fix is a location reading from the phone's operating system.
type Fix struct {
	Point
	Accuracy float64 // in meters
	At       time.Time
}

// Stays remembers the places where a phone has stayed, so that the phone always reports the same cell, or
// an ancestor of it, for the same place. Otherwise, GPS noise near a border would flip the cell, and an
// attacker could locate a home by counting the flips.
//
// Clients in other languages should implement the same algorithm and test it against testdata/stays.tsv.
// The zero value is ready to use.
type Stays struct {
	known    []stay // least recently visited first
	reported Area   // the cell returned for the previous fix
}

// stay is a remembered place. It holds the position of the first fix there and the time of the latest. If distance
// were measured from the latest fix, a whole walk with frequent fixes would count as one place.
type stay struct {
	Fix
	cell Area
	// fixes counts the fixes received after the phone had been here for minStay. While it is zero, the
	// stay is provisional: At is the time of the first fix, and moving elsewhere discards the stay.
	fixes int
}

// Report records a fix and returns the cell to send to the server.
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
		here = s.known[i]
		if s.stillAt(i, f) {
			res = max(res, s.reported.Res())
		}
		if here.fixes > 0 || f.At.Sub(here.At) >= minStay {
			here.At = f.At
			here.fixes = here.fixes + 1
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

// placeOf returns the index of the known place that matches f, or -1. An imprecise fix matches the current
// place if possible. Otherwise, places are ranked by distance divided by their number of fixes. Ranking by
// distance or recency alone would make imprecise fixes at home flip between nearby places.
func (s *Stays) placeOf(f Fix) int {
	found := -1
	least := math.Inf(1)
	for i, k := range s.known {
		d := DistanceMetres(k.Point, f.Point)
		switch score := d / float64(k.fixes+1); {
		// Too far away, or f is much more precise.
		case d > samePlaceRadius(k.Accuracy, f.Accuracy), samePlaceRadius(k.Accuracy, 0) > 2*samePlaceRadius(f.Accuracy, 0):
		case score <= least, samePlaceRadius(f.Accuracy, 0) > samePlace && s.stillAt(i, f):
			found = i
			least = score
		}
	}
	return found
}

// stillAt reports whether the previous fix was at place i and within sameVisit of f.
func (s *Stays) stillAt(i int, f Fix) bool {
	return i == len(s.known)-1 && f.At.Sub(s.known[i].At).Abs() <= sameVisit
}

// newCell returns the cell for a new place. Coarse cells are derived from the finest cell, because a
// direct lookup could return a different cell that overlaps it only in a sliver. If an imprecise fix has
// already reported a cell here, the result is that cell or a descendant, because a neighboring cell would
// reveal that the place is near the border.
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

// Contains reports whether f could be inside one of the zones. A zone's radius grows with the inaccuracy
// of both fixes.
func (p PrivacyZones) Contains(f Fix) bool {
	return slices.ContainsFunc(p, func(k Fix) bool { return DistanceMetres(k.Point, f.Point) <= samePlaceRadius(k.Accuracy, f.Accuracy) })
}

// samePlaceRadius returns the maximum distance in meters between two fixes of the same place, given their
// accuracies.
func samePlaceRadius(a, b float64) float64 { return max(samePlace, accuracyFactor*math.Hypot(a, b)) }
