package features_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/geo"
	"kith.example/test/mutant"
	"kith.example/test/mutant/mutanttest"
)

var longAttack = flag.Bool("attack", false, "attack people nearby with more accounts, and in more worlds")

var louvre = geo.Point{Lat: 48.861, Lng: 2.336}

func cellAt(p geo.Point) string { return geo.At(p, geo.Finest).String() }

func (s *server) showNearby(user, cell string, minutes uint32) {
	s.T.Helper()
	do[*pb.GiveConsentResponse](s, caller(1, user), "Consents.Give", &pb.GiveConsentRequest{Purpose: "nearby", Version: 1})
	do[*pb.DeclareAgeResponse](s, caller(1, user), "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "1990-05-31"})
	do[*pb.ShowNearbyResponse](s, caller(1, user), "Nearby.Show", &pb.ShowNearbyRequest{Cell: cell, Minutes: minutes})
}

func (s *server) findNearby(user, cursor string) *pb.FindNearbyResponse {
	s.T.Helper()
	return do[*pb.FindNearbyResponse](s, caller(1, user), "Nearby.Find", &pb.FindNearbyRequest{Cursor: cursor})
}

// withAndWithout runs an attack on the correct code, and on a mutant against which it must succeed.
func withAndWithout(t *testing.T, id mutant.ID, attack func(*testing.T, mutant.ID)) {
	attack(t, mutant.None)
	t.Run(string(id), func(t *testing.T) {
		mutanttest.Require(t)
		attack(t, id)
	})
}

// spyOn returns the replies to an attacker who has accounts all around a point and queries from each every minute.
// target gives the victim's location at each minute.
func spyOn(t *testing.T, id mutant.ID, around geo.Point, minutes int, target func(minute int) geo.Point) (answers []string) {
	s := newServer(t)
	reach := 1
	s.Mutant = id
	if *longAttack {
		reach = 3
	}
	var spies []string
	for i := -reach; i <= reach; i++ {
		for j := -reach; j <= reach; j++ {
			spies = append(spies, fmt.Sprint("spy", len(spies)))
			s.showNearby(spies[len(spies)-1], cellAt(geo.Point{Lat: around.Lat + float64(i)*.012, Lng: around.Lng + float64(j)*.025}), 600)
		}
	}
	for i, spy := range spies { // Some accounts have no interests.
		s.setInterests(spy, []string{"chess", "go"}[:i%3]...)
	}
	s.setInterests("target", "chess", "tea")
	s.showNearby("target", cellAt(target(0)), 600)
	for minute := range minutes {
		next := s.Now().Add(time.Minute)
		do[*pb.MoveNearbyResponse](s, caller(1, "target"), "Nearby.Move", &pb.MoveNearbyRequest{Cell: cellAt(target(minute))})
		for _, spy := range spies {
			b, _ := proto.Marshal(s.findNearby(spy, ""))
			answers = append(answers, string(b))
			if !bytes.Contains(b, []byte("target")) {
				t.Fatalf("%s does not see the target, so the attack proves nothing", spy)
			}
		}
		s.Wait(next.Sub(s.Now()))
	}
	return answers
}

func TestNearby_AttackFindsNoPositionWithinArea(t *testing.T) {
	t.Parallel()
	south := geo.Point{Lat: 69.633, Lng: 18.91} // Far north, in an area from which a town's cells are excluded.
	area := geo.World().PublicArea(geo.At(south, geo.Finest))
	var inside []geo.Point
	for i := range 25 * 25 {
		p := geo.Point{Lat: south.Lat + float64(i/25-12)*.001, Lng: south.Lng + float64(i%25-12)*.003}
		if geo.World().PublicArea(geo.At(p, geo.Finest)) == area {
			inside = append(inside, p)
		}
	}
	minutes := 20
	if *longAttack {
		minutes = len(inside)
	}
	withAndWithout(t, "cell-shown", func(t *testing.T, id mutant.ID) {
		stands := spyOn(t, id, south, minutes, func(int) geo.Point { return inside[0] })
		walks := spyOn(t, id, south, minutes, func(minute int) geo.Point { return inside[(minute*37+80)%len(inside)] })
		differ := 0
		for i := range stands {
			if stands[i] != walks[i] {
				differ++
			}
		}
		fmt.Printf("| place | %s | %d | %d |\n", cmp.Or(id, "none"), len(stands), differ)
		if (differ > 0) != (id != mutant.None) {
			t.Errorf("with the mutant %q, %d answers say where in the area somebody is", id, differ)
		}
	})
}

func TestNearby_AttackFindsNoMinuteOfCrossing(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const minutes, ticks = 31, 3 // ticks is the number of area updates that cover these minutes.
	beyond := geo.Point{Lat: 48.861, Lng: 2.352}
	step := 6
	if *longAttack {
		step = 1
	}
	withAndWithout(t, "move-shown-at-once", func(t *testing.T, id mutant.ID) {
		worlds := 0
		apart := map[string]bool{}
		for crosses := 1; crosses < minutes; crosses += step {
			worlds++
			apart[strings.Join(spyOn(t, id, louvre, minutes+15, func(minute int) geo.Point {
				if minute >= crosses {
					return beyond
				}
				return louvre
			}), "\n")] = true
		}
		fmt.Printf("| minute | %s | %d | %d |\n", cmp.Or(id, "none"), worlds, len(apart))
		if len(apart) < 2 || (len(apart) > ticks) != (id != mutant.None) {
			t.Errorf("with the mutant %q, %d of %d minutes can be told apart", id, len(apart), worlds)
		}
	})
}

// The timer that publishes a move can be late. A newer move must not replace the overdue one, or other users would
// learn the minute in which the newer move happened.
func TestNearby_DueMoveSurvivesNextMove(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	s.showNearby(ann, cellAt(louvre), 0)
	first := do[*pb.MoveNearbyResponse](s, me, "Nearby.Move", &pb.MoveNearbyRequest{Cell: cellAt(geo.Point{Lat: 48.861, Lng: 2.352})})
	s.Wait(time.UnixMilli(first.From).Sub(s.Now()) - time.Millisecond) // The next call is after the tick, and before the timer.
	do[*pb.MoveNearbyResponse](s, me, "Nearby.Move", &pb.MoveNearbyRequest{Cell: cellAt(geo.Point{Lat: 48.87, Lng: 2.3})})
	if got := do[*pb.NearbyStateResponse](s, me, "Nearby.State", &pb.NearbyStateRequest{}); got.Area != first.Area {
		t.Errorf("she is shown in %s, want %s", got.Area, first.Area)
	}
}

func TestNearby_FindMatchesFullScan(t *testing.T) {
	t.Parallel()
	const people = 20
	r := rand.New(rand.NewPCG(1, 9))
	s := newServer(t)
	compared := 0
	anybody := func() string { return fmt.Sprint("u", r.IntN(people)) }
	cell := func() string {
		return geo.At(geo.Point{Lat: 48.86 + r.NormFloat64()*.08, Lng: 2.35 + r.NormFloat64()*.12}, min(geo.Finest, geo.Coarsest+r.IntN(9))).String()
	}
	scan := func() map[string]geo.Area {
		where := map[string]geo.Area{}
		for i := range people {
			who := fmt.Sprint("u", i)
			if a, shown := geo.Parse(do[*pb.NearbyStateResponse](s, caller(1, who), "Nearby.State", &pb.NearbyStateRequest{}).Area); shown {
				where[who] = a
			}
		}
		return where
	}
	for range 100 {
		s.showNearby(anybody(), cell(), 1+r.Uint32N(600))
		s.showNearby(anybody(), cell(), 1+r.Uint32N(600))
		s.Try(caller(1, anybody()), "Nearby.Hide", &pb.HideNearbyRequest{})
		for range 8 {
			s.Try(caller(1, anybody()), "Nearby.Move", &pb.MoveNearbyRequest{Cell: cell()})
		}
		s.Wait(time.Duration(r.IntN(1500)) * time.Second)
		where := scan()
		me := anybody()
		got := map[string]uint32{}
		want := map[string]uint32{}
		s.Wait(0)
		reply, _ := s.Try(caller(1, me), "Nearby.Find", &pb.FindNearbyRequest{})
		if where[me] == 0 || !maps.Equal(where, scan()) { // Calls advance the clock, so an area may have just changed.
			continue
		}
		for _, p := range reply.(*pb.FindNearbyResponse).People {
			got[p.UserId] += p.WithinKm
		}
		for who, a := range where {
			km, near := geo.DistanceBand(where[me], a)
			if near && who != me &&
				slices.Contains(where[me].Parent(geo.Coarsest).WithNeighbours(), a.Parent(geo.Coarsest)) {
				want[who] = km
			}
		}
		compared += len(want)
		if !maps.Equal(got, want) {
			t.Fatalf("%s finds %v, want %v", me, got, want)
		}
	}
	if compared < 100 {
		t.Errorf("only %d people were found", compared)
	}
}

func TestNearby_PagesListVisibleUsersOnce(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	next := cellAt(geo.Point{Lat: 48.861, Lng: 2.352})
	s.showNearby(ann, cellAt(louvre), 0)
	s.showNearby("bob", cellAt(louvre), 0)
	for i := range 230 {
		s.showNearby(fmt.Sprint("fan", i), next, 0)
	}
	pages := func(who string) (all []string) {
		for page := s.findNearby(who, ""); ; page = s.findNearby(who, page.Cursor) {
			for _, p := range page.People {
				all = append(all, p.UserId)
			}
			if page.Cursor == "" {
				return all
			}
		}
	}
	before := pages(ann)
	if different := slices.Compact(slices.Sorted(slices.Values(before))); len(before) != 200 || len(different) != 200 || before[0] != "bob" {
		t.Errorf("she finds %d people, %d different ones, and first %s", len(before), len(different), before[0])
	}
	if bobs := pages("bob"); slices.Equal(slices.Sorted(slices.Values(bobs[1:50])), slices.Sorted(slices.Values(before[1:50]))) {
		t.Error("everybody sees the same part of a crowd")
	}
	for i := range 70 {
		shy := fmt.Sprint("shy", i)
		s.showNearby(shy, []string{next, cellAt(louvre)}[i%2], 0)
		do[*pb.SetPrivacyResponse](s, caller(1, shy), "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_NEARBY, Audience: pb.Audience_FRIENDS})
	}
	if !slices.Equal(pages(ann), before) {
		t.Error("people whom she may not see change her list")
	}
	first := s.findNearby(ann, "")
	do[*pb.BlockResponse](s, caller(1, before[60]), "Privacy.Block", &pb.BlockRequest{UserId: ann})
	if second := s.findNearby(ann, first.Cursor); strings.Contains(fmt.Sprint(second), `"`+before[60]+`"`) {
		t.Error("the second page has somebody who has blocked her since the first")
	}
}

// This test checks only rows. The next purge removes deleted rows from the files: see TestNearby_HidingLeavesNoResidue.
func TestNearby_NoRowKeepsPastLocation(t *testing.T) {
	t.Parallel()
	cells := []geo.Area{geo.At(louvre, geo.Finest), geo.At(geo.Point{Lat: 41.378, Lng: 2.192}, geo.Finest)}
	for name, ends := range map[string]func(*server){
		"hidden":       func(s *server) { s.Try(caller(1, ann), "Nearby.Hide", &pb.HideNearbyRequest{}) },
		"time is over": func(s *server) { s.Wait(3 * time.Hour) },
		"erased":       func(s *server) { s.Try(caller(1, ann), "Accounts.Delete", &pb.DeleteAccountRequest{UserId: ann}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			knows := func(a geo.Area) (found bool) {
				district := binary.BigEndian.AppendUint64(nil, a.District())
				_ = s.Rows().Scan(nil, nil, false, func(key, val []byte) bool { // In-memory scans never fail.
					found = bytes.Contains(key, district) || bytes.Contains(val, []byte(a.String())) ||
						bytes.Contains(val, binary.LittleEndian.AppendUint64(nil, uint64(a)))
					return !found
				})
				return found
			}
			s.showNearby(ann, cells[0].String(), 0)
			do[*pb.MoveNearbyResponse](s, caller(1, ann), "Nearby.Move", &pb.MoveNearbyRequest{Cell: cells[1].String()})
			s.Wait(15 * time.Minute)
			if knows(cells[0]) || !knows(cells[1]) {
				t.Errorf("after her move the rows know the first area: %v, and the second: %v", knows(cells[0]), knows(cells[1]))
			}
			ends(s)
			if knows(cells[1]) {
				t.Error("the rows still know her area")
			}
		})
	}
}
