package inprocess

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
	"kith/geo"
	"kith/loadtest"
)

const (
	// FewSharers is the number of people, all in one city, with which the cost of a list among many is compared.
	FewSharers = 1000
	// MaxCities is the number of cities that the load knows.
	MaxCities = len(cities)
	// cityMetres is how far from the centre most people of a city are, in each direction.
	cityMetres = 3000
	// shortestTick is the time after which others see a move between the smallest areas.
	shortestTick = 15 * time.Minute
	// nearbyPage is the number of people in a full page.
	nearbyPage = 50
)

// cities has latitudes and longitudes.
var cities = [...][2]float64{
	{48.861, 2.336}, {35.68, 139.70}, {28.63, 77.22}, {31.23, 121.47}, {-23.55, -46.63}, {19.43, -99.13}, {30.04, 31.24}, {19.07, 72.88}, {39.90, 116.40}, {23.76, 90.39},
	{34.69, 135.50}, {40.73, -73.99}, {24.89, 67.03}, {-34.61, -58.42}, {29.56, 106.55}, {41.02, 28.95}, {22.57, 88.36}, {14.60, 121.00}, {6.50, 3.37}, {-22.91, -43.21},
	{39.13, 117.20}, {-4.35, 15.30}, {23.13, 113.26}, {34.05, -118.25}, {55.75, 37.62}, {22.55, 114.07}, {31.55, 74.34}, {12.97, 77.59}, {4.62, -74.08}, {-6.20, 106.83},
	{13.07, 80.25}, {-12.06, -77.04}, {13.75, 100.52}, {37.56, 126.99}, {51.51, -0.12}, {35.70, 51.41}, {41.88, -87.65}, {30.66, 104.07}, {10.79, 106.67}, {-8.84, 13.25},
	{3.14, 101.69}, {24.69, 46.72}, {33.32, 44.40}, {-33.45, -70.66}, {40.42, -3.70}, {43.68, -79.40}, {-1.29, 36.82}, {-33.88, 151.20}, {52.52, 13.40}, {59.93, 30.33},
}

// nearbyLoad is a running nearby load. Users are identified by index.
type nearbyLoad struct {
	*server
	rand  *rand.Rand
	cells []geo.Area // in which they are
}

// Nearby measures lists and moves of people nearby. Its server runs in this process, because no machine has sockets
// for a million people, and because ticks would take too long on the real clock. The first FewSharers people are in one
// city, and the last ones in a stadium there.
func Nearby(ctx context.Context, p loadtest.Plan, version string) (*loadtest.Report, error) {
	return onServer(ctx, p, version, func(server *server, report *loadtest.Report) error {
		r := &NearbyReport{}
		report.Details = r
		c := &nearbyLoad{server: server, rand: rand.New(rand.NewPCG(1, 1))}
		return c.measure(ctx, r)
	})
}

func (l *nearbyLoad) measure(ctx context.Context, r *NearbyReport) (err error) {
	p := l.plan
	inCities := p.Users - p.Stadium
	if _, err = l.fill(ctx, FewSharers); err != nil {
		return err
	}
	if r.FindAmongFew, err = l.find(ctx, "lists among few", 0, FewSharers); err != nil {
		return err
	}
	if r.CPUPerShow, err = l.fill(ctx, p.Users); err != nil {
		return err
	}
	stop, err := profileSelf(p.Profile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	if r.FindInCities, err = l.find(ctx, "lists in cities", 0, inCities); err != nil {
		return err
	}
	if r.FindInStadium, err = l.find(ctx, "lists in stadium", inCities, p.Users); err != nil {
		return err
	}
	return l.move(ctx, r)
}

// fill lets more people agree and show themselves, until there are so many. It returns the CPU time for each, in µs.
func (l *nearbyLoad) fill(ctx context.Context, people int) (float64, error) {
	had := len(l.cells)
	for i := had; i < people; i++ {
		city, spread := cities[0], float64(cityMetres)
		if i >= l.plan.Users-l.plan.Stadium {
			spread = 0
		} else if i >= FewSharers {
			city = cities[i%l.plan.Cities]
		}
		const metresPerDegree = 111_195
		north, east := l.rand.NormFloat64()*spread/metresPerDegree, l.rand.NormFloat64()*spread/metresPerDegree
		l.cells = append(l.cells, geo.At(geo.Point{Lat: city[0] + north, Lng: city[1] + east/math.Cos(city[0]*math.Pi/180)}, geo.Finest))
	}
	used, err := l.cpuOf(ctx, func() error {
		return l.each(ctx, "showing people", callers, people-had, func(n int) error {
			_, err := l.call(had+n, &pb.GiveConsentRequest{Purpose: "nearby", Version: 1})
			if err == nil {
				_, err = l.call(had+n, &pb.ShowNearbyRequest{Cell: l.cells[had+n].String()})
			}
			return err
		})
	})
	return loadtest.Micros(used) / float64(people-had), err
}

// find asks for first pages, one at a time, as people of a range who are drawn by chance. It checks them afterwards, so
// that this does not count.
func (l *nearbyLoad) find(ctx context.Context, what string, from, to int) (r FindReport, err error) {
	var viewers []int
	var pages [][]byte
	times := hdrhistogram.New(1, time.Minute.Microseconds(), 3)
	shown := l.plan.Progress.Stage(what, l.plan.Finds)
	before, err := loadtest.OwnUsage()
	for len(pages) < l.plan.Finds && err == nil && ctx.Err() == nil {
		viewer, began := from+l.rand.IntN(to-from), time.Now()
		reply, refused := l.call(viewer, &pb.FindNearbyRequest{})
		if refused != nil {
			return r, refused
		}
		_ = times.RecordValue(min(time.Since(began), time.Minute).Microseconds()) // It is in the range.
		var page []byte
		page, err = reply.(*pb.FindNearbyResponse).MarshalVT()
		viewers, pages = append(viewers, viewer), append(pages, page)
		shown(len(pages))
	}
	after, unknown := loadtest.OwnUsage()
	if err = errors.Join(err, unknown, ctx.Err()); err != nil {
		return r, err
	}
	for i, viewer := range viewers {
		page := &pb.FindNearbyResponse{}
		if err := page.UnmarshalVT(pages[i]); err != nil {
			return r, err
		}
		if err := l.check(viewer, page.People); err != nil {
			return r, err
		}
		r.People += float64(len(page.People))
	}
	r.People /= float64(len(pages))
	p50, p99 := loadtest.Quantiles(times)
	r.CPU, r.P50Ms, r.P99Ms = loadtest.Micros(after.CPU-before.CPU)/float64(len(pages)), *p50, *p99
	return r, nil
}

func (l *nearbyLoad) area(person int) geo.Area { return geo.World().PublicArea(l.cells[person]) }

// check compares a first page with where the load has put people.
func (l *nearbyLoad) check(viewer int, page []*pb.NearbyPerson) error {
	seen, from := map[int]bool{viewer: true}, l.area(viewer)
	for _, p := range page {
		other, err := strconv.Atoi(strings.TrimPrefix(p.UserId, loadtest.UserPrefix))
		if err != nil || other < 0 || other >= len(l.cells) || seen[other] {
			return fmt.Errorf("the list of %s has %s, who does not exist, or is in it twice", loadtest.UserName(viewer), p.UserId)
		}
		if km, _ := geo.DistanceBand(from, l.area(other)); km != p.WithinKm {
			return fmt.Errorf("the list of %s has %s within %d km, and not %d", loadtest.UserName(viewer), p.UserId, p.WithinKm, km)
		}
		seen[other] = true
	}
	if len(page) == nearbyPage {
		return nil
	}
	districts := from.Parent(geo.Coarsest).WithNeighbours()
	for other, cell := range l.cells {
		if slices.Contains(districts, cell.Parent(geo.Coarsest)) && !seen[other] {
			if _, near := geo.DistanceBand(from, l.area(other)); near {
				return fmt.Errorf("the list of %s has room, and lacks %s", loadtest.UserName(viewer), loadtest.UserName(other))
			}
		}
	}
	return nil
}

// move lets people say the cell in which they are, and then one next to it. Each does so once, so that the server
// has to load them both times, as for a phone that calls once in 15 minutes. Then the clock goes to their tick.
func (l *nearbyLoad) move(ctx context.Context, r *NearbyReport) error {
	movers, next := l.movers()
	if r.Moves = len(movers); r.Moves == 0 {
		return errors.New("nobody can move between two of the smallest areas")
	}
	say := func() error {
		return l.each(ctx, "moving", callers, len(movers), func(n int) error {
			_, err := l.call(movers[n], &pb.MoveNearbyRequest{Cell: l.cells[movers[n]].String()})
			return err
		})
	}
	if err := errors.Join(say(), l.awaitIdle(ctx)); err != nil { // Otherwise only the first kind of move would have to read from the disk.
		return err
	}
	still, err := l.cpuOf(ctx, say)
	if err != nil {
		return err
	}
	for n, person := range movers {
		l.cells[person] = next[n]
	}
	moved, err := l.cpuOf(ctx, say)
	if err != nil {
		return err
	}
	ticked, err := l.cpuOf(ctx, func() error { return l.skip(ctx, shortestTick) })
	if err != nil {
		return err
	}
	r.CPUPerIdleMove, r.CPUPerMove, r.CPUPerTick = loadtest.Micros(still)/float64(r.Moves), loadtest.Micros(moved)/float64(r.Moves), loadtest.Micros(ticked)/float64(r.Moves)
	return l.each(ctx, "checking moves", 1, len(movers), func(n int) error { return l.checkLocation(movers[n]) })
}

// movers draws people who can go from one of the smallest areas to the next, and returns these.
func (l *nearbyLoad) movers() (movers []int, next []geo.Area) {
	for _, person := range l.rand.Perm(len(l.cells)) {
		around := l.cells[person].WithNeighbours()
		if to := around[1+l.rand.IntN(len(around)-1)]; l.area(person) == around[0] && geo.World().PublicArea(to) == to {
			movers, next = append(movers, person), append(next, to)
		}
		if len(movers) == l.plan.Moves {
			break
		}
	}
	return movers, next
}

// checkLocation checks that the district has somebody in their area. It names the caller first.
func (l *nearbyLoad) checkLocation(person int) error {
	area := l.area(person)
	reply, err := l.call(person, &pb.AroundRequest{District: area.District(), Area: uint64(area), Limit: 1})
	if err == nil && !slices.Equal(reply.(*pb.AroundResponse).UserIds, []string{loadtest.UserName(person)}) {
		return fmt.Errorf("after their tick %s is not in the area to which they have moved", loadtest.UserName(person))
	}
	return err
}

func (l *nearbyLoad) call(person int, req proto.Message) (proto.Message, error) {
	return l.callAs(loadtest.UserName(person), req)
}
