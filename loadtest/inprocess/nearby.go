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

	"kith.example/actors/pb"
	"kith.example/geo"
	"kith.example/loadtest"
)

const (
	// FewSharers is the number of users in the baseline for nearby queries. All are in one city.
	FewSharers = 1000
	// MaxCities is the number of built-in city locations.
	MaxCities = len(cities)
	// cityMetres is the standard deviation of user positions around a city center, per axis.
	cityMetres = 3000
	// shortestTick is the delay before a move between the smallest areas becomes visible.
	shortestTick = 15 * time.Minute
	// nearbyPage is the page size of a nearby query.
	nearbyPage = 50
)

// cities holds the latitude and longitude of each city center.
var cities = [...][2]float64{
	{48.861, 2.336}, {35.68, 139.70}, {28.63, 77.22}, {31.23, 121.47}, {-23.55, -46.63}, {19.43, -99.13},
	{30.04, 31.24}, {19.07, 72.88}, {39.90, 116.40}, {23.76, 90.39},
	{34.69, 135.50}, {40.73, -73.99}, {24.89, 67.03}, {-34.61, -58.42}, {29.56, 106.55}, {41.02, 28.95},
	{22.57, 88.36}, {14.60, 121.00}, {6.50, 3.37}, {-22.91, -43.21},
	{39.13, 117.20}, {-4.35, 15.30}, {23.13, 113.26}, {34.05, -118.25}, {55.75, 37.62}, {22.55, 114.07},
	{31.55, 74.34}, {12.97, 77.59}, {4.62, -74.08}, {-6.20, 106.83},
	{13.07, 80.25}, {-12.06, -77.04}, {13.75, 100.52}, {37.56, 126.99}, {51.51, -0.12}, {35.70, 51.41},
	{41.88, -87.65}, {30.66, 104.07}, {10.79, 106.67}, {-8.84, 13.25},
	{3.14, 101.69}, {24.69, 46.72}, {33.32, 44.40}, {-33.45, -70.66}, {40.42, -3.70}, {43.68, -79.40},
	{-1.29, 36.82}, {-33.88, 151.20}, {52.52, 13.40}, {59.93, 30.33},
}

// nearbyLoad is a running nearby load. Users are identified by index.
type nearbyLoad struct {
	*server
	rand  *rand.Rand
	cells []geo.Area // each user's current cell
}

// Nearby measures nearby queries and location updates. The server runs in-process, which allows a million
// users without sockets and lets the clock skip ahead. The first FewSharers users are in one city, and the
// last Plan.Stadium users share a single cell there.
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
	if r.FindAmongFew, err = l.find(ctx, "baseline queries", 0, FewSharers); err != nil {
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
	if r.FindInCities, err = l.find(ctx, "city queries", 0, inCities); err != nil {
		return err
	}
	if r.FindInStadium, err = l.find(ctx, "stadium queries", inCities, p.Users); err != nil {
		return err
	}
	return l.move(ctx, r)
}

// fill adds users who share their location until the total reaches people. It returns the CPU time per
// added user in µs.
func (l *nearbyLoad) fill(ctx context.Context, people int) (float64, error) {
	had := len(l.cells)
	for i := had; i < people; i++ {
		city := cities[0]
		spread := float64(cityMetres)
		if i >= l.plan.Users-l.plan.Stadium {
			spread = 0
		} else if i >= FewSharers {
			city = cities[i%l.plan.Cities]
		}
		const metresPerDegree = 111_195
		north := l.rand.NormFloat64() * spread / metresPerDegree
		east := l.rand.NormFloat64() * spread / metresPerDegree
		l.cells = append(l.cells, geo.At(geo.Point{Lat: city[0] + north, Lng: city[1] + east/math.Cos(city[0]*math.Pi/180)}, geo.Finest))
	}
	used, err := l.cpuOf(ctx, func() error {
		return l.each(ctx, "adding users", callers, people-had, func(n int) error {
			_, err := l.call(had+n, &pb.GiveConsentRequest{Purpose: "nearby", Version: 1})
			if err == nil {
				_, err = l.call(had+n, &pb.DeclareAgeRequest{BirthDate: "1990-05-31"})
			}
			if err == nil {
				_, err = l.call(had+n, &pb.ShowNearbyRequest{Cell: l.cells[had+n].String()})
			}
			return err
		})
	})
	return loadtest.Micros(used) / float64(people-had), err
}

// find measures sequential first-page queries by random users in [from, to). It verifies the results
// afterward, outside the measurement.
func (l *nearbyLoad) find(ctx context.Context, what string, from, to int) (r FindReport, err error) {
	var viewers []int
	var pages [][]byte
	times := hdrhistogram.New(1, time.Minute.Microseconds(), 3)
	shown := l.plan.Progress.Stage(what, l.plan.Finds)
	before, err := loadtest.OwnUsage()
	for len(pages) < l.plan.Finds && err == nil && ctx.Err() == nil {
		viewer := from + l.rand.IntN(to-from)
		began := time.Now()
		reply, refused := l.call(viewer, &pb.FindNearbyRequest{})
		if refused != nil {
			return r, refused
		}
		_ = times.RecordValue(min(time.Since(began), time.Minute).Microseconds()) // The value is clamped to the range.
		var page []byte
		page, err = proto.Marshal(reply)
		viewers = append(viewers, viewer)
		pages = append(pages, page)
		shown(len(pages))
	}
	after, unknown := loadtest.OwnUsage()
	if err = errors.Join(err, unknown, ctx.Err()); err != nil {
		return r, err
	}
	for i, viewer := range viewers {
		page := &pb.FindNearbyResponse{}
		if err := proto.Unmarshal(pages[i], page); err != nil {
			return r, err
		}
		if err := l.check(viewer, page.People); err != nil {
			return r, err
		}
		r.People += float64(len(page.People))
	}
	r.People /= float64(len(pages))
	p50, p99 := loadtest.Quantiles(times)
	r.CPU = loadtest.Micros(after.CPU-before.CPU) / float64(len(pages))
	r.P50Ms = *p50
	r.P99Ms = *p99
	return r, nil
}

func (l *nearbyLoad) area(person int) geo.Area { return geo.World().PublicArea(l.cells[person]) }

// check verifies a first page against the users' known locations.
func (l *nearbyLoad) check(viewer int, page []*pb.NearbyPerson) error {
	seen := map[int]bool{viewer: true}
	from := l.area(viewer)
	for _, p := range page {
		other, err := strconv.Atoi(strings.TrimPrefix(p.UserId, loadtest.UserPrefix))
		if err != nil || other < 0 || other >= len(l.cells) || seen[other] {
			return fmt.Errorf("nearby results for %s contain unknown or duplicate user %s", loadtest.UserName(viewer), p.UserId)
		}
		if km, _ := geo.DistanceBand(from, l.area(other)); km != p.WithinKm {
			return fmt.Errorf("nearby results for %s show %s within %d km, expected %d", loadtest.UserName(viewer), p.UserId, p.WithinKm, km)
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
				return fmt.Errorf("nearby results for %s are missing %s although the page is not full", loadtest.UserName(viewer), loadtest.UserName(other))
			}
		}
	}
	return nil
}

// move measures three costs: reporting an unchanged cell, reporting an adjacent cell, and the tick that
// publishes the move. Each user reports once per phase, so the server must load the user each time, as it
// would for a phone that reports every 15 minutes.
func (l *nearbyLoad) move(ctx context.Context, r *NearbyReport) error {
	movers, next := l.movers()
	r.Moves = len(movers)
	if r.Moves == 0 {
		return errors.New("no user can move between two areas of the smallest size")
	}
	say := func() error {
		return l.each(ctx, "moving", callers, len(movers), func(n int) error {
			_, err := l.call(movers[n], &pb.MoveNearbyRequest{Cell: l.cells[movers[n]].String()})
			return err
		})
	}
	if err := errors.Join(say(), l.awaitIdle(ctx)); err != nil { // Warm the cache so that both phases are comparable.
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
	r.CPUPerIdleMove = loadtest.Micros(still) / float64(r.Moves)
	r.CPUPerMove = loadtest.Micros(moved) / float64(r.Moves)
	r.CPUPerTick = loadtest.Micros(ticked) / float64(r.Moves)
	return l.each(ctx, "checking moves", 1, len(movers), func(n int) error { return l.checkLocation(movers[n]) })
}

// movers picks random users who can move between two adjacent areas of the smallest size, and returns them
// with their destinations.
func (l *nearbyLoad) movers() (movers []int, next []geo.Area) {
	for _, person := range l.rand.Perm(len(l.cells)) {
		around := l.cells[person].WithNeighbours()
		if to := around[1+l.rand.IntN(len(around)-1)]; l.area(person) == around[0] && geo.World().PublicArea(to) == to {
			movers = append(movers, person)
			next = append(next, to)
		}
		if len(movers) == l.plan.Moves {
			break
		}
	}
	return movers, next
}

// checkLocation verifies that the district lists the user in the expected area. It relies on the caller
// being listed first.
func (l *nearbyLoad) checkLocation(person int) error {
	area := l.area(person)
	reply, err := l.call(person, &pb.AroundRequest{District: area.District(), Area: uint64(area), Limit: 1})
	if err == nil && !slices.Equal(reply.(*pb.AroundResponse).UserIds, []string{loadtest.UserName(person)}) {
		return fmt.Errorf("%s is not listed in the new area after the tick", loadtest.UserName(person))
	}
	return err
}

func (l *nearbyLoad) call(person int, req proto.Message) (proto.Message, error) {
	return l.callAs(loadtest.UserName(person), req)
}
