package bench

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/geo"
	"kith.example/geo/meeting"
)

var crowd = flag.Int("crowd", 20_000, "how many people are in the stadium of BenchmarkNearby")

// BenchmarkNearby measures one page of people nearby as a city fills with users, through the real host and store. It
// always requests the same page. `kith load nearby` measures the pages of many users, and location updates.
func BenchmarkNearby(b *testing.B) {
	w := newLoginServer(b, 0)
	r := rand.New(rand.NewPCG(1, 1))
	centre := geo.Point{Lat: 48.861, Lng: 2.336}
	number, _ := w.host.Tenant(tenant)
	person := func(i int) entity.Caller {
		who, _, _ := verifier(number).Verify(fmt.Sprint("walker", i), netip.Addr{})
		return who
	}
	stadium := geo.At(centre, geo.Finest).String()
	shown := 0
	fill := func(people int, cell func() string) {
		var all sync.WaitGroup
		for room := make(chan struct{}, 256); shown < people; shown++ {
			who := person(shown)
			show := &pb.ShowNearbyRequest{Cell: cell()}
			room <- struct{}{}
			all.Go(func() {
				w.call(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "nearby", Version: 1})
				w.call(who, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "1990-05-31"})
				w.call(who, "Nearby.Show", show)
				<-room
			})
		}
		all.Wait()
	}
	measure := func(name string, call func(i int)) {
		b.Run(name, func(b *testing.B) {
			began := cpuOf(b, syscall.RUSAGE_SELF)
			for i := 0; b.Loop(); i++ {
				call(i)
			}
			b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
		})
	}
	me := person(0)
	find := func(int) { w.call(me, "Nearby.Find", &pb.FindNearbyRequest{}) }
	fill(2, func() string { return stadium })
	measure("Find among 2", find)
	fill(1000, func() string {
		return geo.At(geo.Point{Lat: centre.Lat + r.NormFloat64()*.02, Lng: centre.Lng + r.NormFloat64()*.03}, geo.Finest).String()
	})
	measure("Find in a city of 1000", find)
	fill(*crowd, func() string { return stadium })
	measure(fmt.Sprint("Find in a stadium of ", *crowd), find)
	fan := person(1)
	w.call(fan, "Consents.Give", &pb.GiveConsentRequest{Purpose: "interests", Version: 1})
	w.call(fan, "Interests.Set", &pb.SetInterestsRequest{Tags: strings.Split("abcdefghijklmnopqrst", "")})
	measure("Find there by interests", func(int) { w.call(fan, "Nearby.Find", &pb.FindNearbyRequest{}) })
}

// BenchmarkEncounter measures the first encounter of two users: both report the same secret token, and the server
// processes the reports up to the point where the users wait to be notified.
func BenchmarkEncounter(b *testing.B) {
	w := newLoginServer(b, 0)
	number, _ := w.host.Tenant(tenant)
	all := func(do func(i int, who entity.Caller)) {
		var done sync.WaitGroup
		for i, room := 0, make(chan struct{}, 256); i < 2*b.N; i++ {
			who, _, _ := verifier(number).Verify(fmt.Sprint("walker", i), netip.Addr{})
			room <- struct{}{}
			done.Go(func() {
				do(i, who)
				<-room
			})
		}
		for done.Wait(); !w.host.Settled(); {
			time.Sleep(time.Millisecond)
		}
	}
	all(func(_ int, who entity.Caller) {
		w.call(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "encounters", Version: 1})
	})
	part := uint32(meeting.PartOf(w.host.Now()))
	began := cpuOf(b, syscall.RUSAGE_SELF)
	b.ResetTimer()
	all(func(i int, who entity.Caller) {
		word := fmt.Appendf([]byte{byte(i / 2)}, "%015d", i/2)
		w.call(who, "Encounters.Report", &pb.ReportMeetingsRequest{Part: part, Words: [][]byte{word}})
	})
	b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/op")
}
