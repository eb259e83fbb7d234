package geo

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var homes = flag.Int("homes", 300, "how many homes the attacker looks for")

// An attacker sees the cell of somebody's phone at each of eight fixes a night, for 60 nights. They know the rule and
// how fixes err, and compute the smallest area that holds 90 % of where the home may be.
func TestNoHomeIsFoundAfterSixtyNights(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	cell := At(louvre, Finest)
	w := newWatcher(r, cell.Centre())
	for _, rule := range []string{"Kith: the phone remembers where it stays", "planted: the cell of each fix"} {
		planted := rule[0] == 'p'
		var found []float64
		for len(found) < *homes {
			if home := moved(cell.Centre(), (r.Float64()-.5)*1200, (r.Float64()-.5)*1200); At(home, Finest) == cell {
				found = append(found, w.narrows(nights(r, home, !planted), planted))
			}
		}
		slices.Sort(found)
		small, _ := slices.BinarySearch(found, .1)
		worst := found[len(found)/100]
		fmt.Printf("| %s | %d | %.1f %% | %.3f km² | %.2f km² |\n", rule, len(found), 100*float64(small)/float64(len(found)), worst, found[len(found)/2])
		if red := worst < .5; red != planted {
			t.Errorf("%s: the worst 1 %% of the homes are found within %.3f km²", rule, worst)
		}
	}
}

func moved(p Point, east, north float64) Point {
	const metresPerDegree = 111_195
	return Point{p.Lat + north/metresPerDegree, p.Lng + east/metresPerDegree/math.Cos(p.Lat*math.Pi/180)}
}

// Most fixes err by about usualError metres in each direction. One in ten errs by rareError, and does not say so.
const usualError, rareError = 12, 50

func wobbled(r *rand.Rand, p Point, by float64) Point {
	return moved(p, r.NormFloat64()*by, r.NormFloat64()*by)
}

// nights returns how often each cell was said at home.
func nights(r *rand.Rand, home Point, remembers bool) map[Area]int {
	var phone Stays
	said, now := map[Area]int{}, time.Unix(0, 0)
	for range 60 {
		now = now.Add(16 * time.Hour)
		phone.Say(Fix{wobbled(r, home, 3000), 20, now}) // On the way.
		for range 8 {
			now = now.Add(time.Hour)
			fix := wobbled(r, home, usualError)
			if r.IntN(10) == 0 {
				fix = wobbled(r, home, rareError)
			}
			if remembers {
				said[phone.Say(Fix{fix, 20, now})]++
			} else {
				said[At(fix, Finest)]++
			}
		}
	}
	return said
}

// A watcher has, for each point of a grid, the chance that a fix there lies in each cell.
type watcher []map[Area]float64

const gridMetres = 40

func newWatcher(r *rand.Rand, centre Point) (w watcher) {
	const reach, samples = 1520, 60 // The cell and its neighbours.
	for east := -reach; east <= reach; east += gridMetres {
		for north := -reach; north <= reach; north += gridMetres {
			p, chance := moved(centre, float64(east), float64(north)), map[Area]float64{}
			for range samples {
				chance[At(wobbled(r, p, usualError), Finest)] += .9 / samples
				chance[At(wobbled(r, p, rareError), Finest)] += .1 / samples
			}
			w = append(w, chance)
		}
	}
	return w
}

// narrows returns the km² in which the home is. If the phone repeats itself, only the first time of each cell says something.
func (w watcher) narrows(said map[Area]int, eachCounts bool) float64 {
	const unseen = 1e-5 // The chance of what no sample has shown.
	odds, sum := make([]float64, len(w)), 0.0
	for i, chance := range w {
		for cell, times := range said {
			if !eachCounts {
				times = 1
			}
			odds[i] += float64(times) * math.Log(chance[cell]+unseen)
		}
	}
	best := slices.Max(odds)
	for i := range odds {
		odds[i] = math.Exp(odds[i] - best)
		sum += odds[i]
	}
	slices.Sort(odds)
	points := 0
	for held := 0.0; held < .9*sum; points++ {
		held += odds[len(odds)-1-points]
	}
	return float64(points) * gridMetres * gridMetres / 1e6
}
