package geo

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var homes = flag.Int("homes", 300, "how many homes the attacker looks for")

// An attacker sees the cell that a phone reports for eight fixes a night, for 60 nights. The attacker knows the
// algorithm and the error distribution, and computes the smallest area that contains the home with 90% probability.
func TestStays_HidesHomeForSixtyNights(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	r := rand.New(rand.NewPCG(5, 6))
	cell := At(louvre, Finest)
	w := newAttacker(r, cell.Centre())
	for _, c := range []struct {
		fixes string
		rough float64
	}{{"exact", 0}, {"half rough", .5}, {"all rough", 1}} {
		for _, rule := range []string{"Kith: remembers visited places", "mutant: reports the cell of each fix"} {
			isMutant := rule[0] == 'm'
			var found []float64
			for len(found) < *homes {
				if home := moved(cell.Centre(), (r.Float64()-.5)*1200, (r.Float64()-.5)*1200); At(home, Finest) == cell {
					found = append(found, w.finds(home, nights(r, home, c.rough, !isMutant)))
				}
			}
			slices.Sort(found)
			small, _ := slices.BinarySearch(found, .1)
			worst := found[len(found)/100]
			fmt.Printf("| %s | %s | %d | %.1f %% | %.3f km² | %.2f km² |\n",
				c.fixes, rule, len(found), 100*float64(small)/float64(len(found)), worst, found[len(found)/2])
			if red := worst < .5; red != isMutant {
				t.Errorf("%s, with fixes that are %s: the worst 1 %% of the homes are found within %.3f km²", rule, c.fixes, worst)
			}
		}
	}
}

func moved(p Point, east, north float64) Point {
	const metresPerDegree = 111_195
	return Point{p.Lat + north/metresPerDegree, p.Lng + east/metresPerDegree/math.Cos(p.Lat*math.Pi/180)}
}

// Most fixes are off by about usualError meters in each direction. One in ten is off by rareError, without reporting a
// worse accuracy.
const usualError, rareError = 12, 50

// A rough fix reports its poor accuracy. Two thirds of such fixes are within that radius, which is how Android defines
// accuracy.
const roughError, roughAccuracy = 265, 400

func jitter(r *rand.Rand, p Point, by float64) Point {
	return moved(p, r.NormFloat64()*by, r.NormFloat64()*by)
}

// fixAt returns a fix near p. The fix is rough with the given probability.
func fixAt(r *rand.Rand, p Point, rough float64, now time.Time) Fix {
	switch {
	case r.Float64() < rough:
		return Fix{jitter(r, p, roughError), roughAccuracy, now}
	case r.IntN(10) == 0:
		return Fix{jitter(r, p, rareError), 20, now}
	}
	return Fix{jitter(r, p, usualError), 20, now}
}

// nights counts how often the phone reports each cell from home. If the phone remembers places, a report is not counted
// when its cell contains the last counted cell, or repeats the cell reported on the way home.
func nights(r *rand.Rand, home Point, rough float64, remembers bool) map[Area]int {
	var phone Stays
	news := map[Area]int{}
	last := Area(0)
	now := time.Unix(0, 0)
	for range 60 {
		now = now.Add(16 * time.Hour)
		way := phone.Report(fixAt(r, jitter(r, home, 3000), rough, now))
		for range 8 {
			now = now.Add(time.Hour)
			fix := fixAt(r, home, rough, now)
			if !remembers {
				news[new(Stays).Report(fix)]++
			} else if cell := phone.Report(fix); cell != way && last.Parent(cell.Res()) != cell {
				news[cell]++
				last, way = cell, 0
			}
		}
	}
	return news
}

// attacker holds, for each grid point, the probability that a first fix there yields each cell: a
// fine cell for an accurate fix, and a coarse one otherwise.
type attacker []gridPoint

type gridPoint struct {
	Point
	chance map[Area]float64
}

const gridMetres = 40

func newAttacker(r *rand.Rand, centre Point) (w attacker) {
	const reach, samples, roughSamples = 1520, 60, 150 // The cell and its neighbors.
	for east := -reach; east <= reach; east += gridMetres {
		for north := -reach; north <= reach; north += gridMetres {
			p := moved(centre, float64(east), float64(north))
			chance := map[Area]float64{}
			for range samples {
				chance[At(jitter(r, p, usualError), Finest)] += .9 / samples
				chance[At(jitter(r, p, rareError), Finest)] += .1 / samples
			}
			// Use the same samples for all points, so that their probabilities are comparable.
			same := rand.New(rand.NewPCG(1, 1))
			for range roughSamples {
				chance[new(Stays).Report(fixAt(same, p, 1, time.Time{}))] += 1.0 / roughSamples
			}
			w = append(w, gridPoint{p, chance})
		}
	}
	return w
}

// finds returns the area, in km², to which the attacker can narrow down the home. A phone that remembers places picks
// one cell per place, so only the first report of each cell is informative. The attacker also tries counting all
// reports, and uses that area if it is smaller and contains the home.
func (w attacker) finds(home Point, news map[Area]int) float64 {
	once := w.narrows(news, 1)
	if all := w.narrows(news, math.MaxInt); len(all) < len(once) &&
		slices.ContainsFunc(all, func(i int) bool { return DistanceMetres(w[i].Point, home) <= gridMetres }) {
		once = all
	}
	return float64(len(once)) * gridMetres * gridMetres / 1e6
}

// narrows returns the smallest set of points that contains the home with 90% probability. The parameter most limits how
// many reports of each cell are counted.
func (w attacker) narrows(news map[Area]int, most int) (points []int) {
	const unseen = 1e-5 // The probability of a cell that no sample produced.
	odds := make([]float64, len(w))
	sum := 0.0
	for cell, times := range news {
		for i, s := range w {
			odds[i] += float64(min(times, most)) * math.Log(s.chance[cell]+unseen)
		}
	}
	best := slices.Max(odds)
	for i := range odds {
		odds[i] = math.Exp(odds[i] - best)
		sum += odds[i]
		if odds[i] > unseen {
			points = append(points, i)
		}
	}
	slices.SortFunc(points, func(a, b int) int { return cmp.Compare(odds[b], odds[a]) })
	n := 0
	for held := 0.0; held < .9*sum; n++ {
		held += odds[points[n]]
	}
	return points[:n]
}
