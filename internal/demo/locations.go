package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"time"

	"kith.example/actors/pb"
	"kith.example/geo"
	"kith.example/internal/demo/phone"
)

// The town follows its visitors: when a visitor turns on People Nearby, the residents and places move to
// that area. The town also simulates every user's phone, because browsers cannot detect encounters over
// Bluetooth.

const (
	// townKm is the town's radius in kilometers.
	townKm = 4
	// moveEvery and encounterEvery are the intervals, in server time, between resident moves and between
	// staged encounters.
	moveEvery, encounterEvery = 15 * time.Minute, time.Hour
	// sameTableSignal is the Bluetooth signal strength of a phone at the same table, in dBm.
	sameTableSignal = -60
)

// onServer converts a duration on the server's clock to a delay for Town.after.
func (t *Town) onServer(d time.Duration) time.Duration {
	return time.Duration(float64(d) * t.Pace / t.Clock)
}

// giveConsent consents to every purpose on a resident's behalf and sets their age and interests. It
// skips visitors.
func (t *Town) giveConsent(ctx context.Context, p *Person) error {
	asked := &pb.ListConsentsResponse{}
	if err := t.call(ctx, p.ID, "Consents.List", &pb.ListConsentsRequest{}, asked); err != nil || p.Visitor {
		return err
	}
	for _, c := range asked.Consents {
		if !c.Given {
			if err := t.call(
				ctx,
				p.ID,
				"Consents.Give",
				&pb.GiveConsentRequest{Purpose: c.Purpose, Version: c.Version},
				&pb.GiveConsentResponse{},
			); err != nil {
				return err
			}
		}
		if c.Purpose == "nearby" {
			if err := t.call(ctx, p.ID, "Ages.Declare", adultAge(), &pb.DeclareAgeResponse{}); err != nil {
				return err
			}
		}
		if c.Purpose == "interests" {
			if err := t.call(ctx, p.ID, "Interests.Set", &pb.SetInterestsRequest{Tags: p.Likes}, &pb.SetInterestsResponse{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// follow moves the town to a visitor who is visible in People Nearby, unless a visible visitor is already
// close to it.
func (t *Town) follow(ctx context.Context) error {
	defer t.after(rotateEvery, t.follow)
	var far *geo.Point
	for _, id := range t.visitors() {
		state := &pb.NearbyStateResponse{}
		if err := t.callHTTP(ctx, t.people[id], "Nearby.State", &pb.NearbyStateRequest{}, state); err != nil {
			return err
		}
		area, shown := geo.Parse(state.Area)
		if !shown {
			continue
		}
		middle := area.Centre()
		if t.center != nil && geo.DistanceMetres(*t.center, middle) < 2*townKm*1000 {
			return nil
		}
		far = &middle
	}
	if far == nil {
		return nil
	}
	t.center = far
	errs := []error{t.moveTribes(ctx)}
	for _, p := range t.residents() {
		errs = append(errs, t.callHTTP(ctx, p, "Nearby.Show", &pb.ShowNearbyRequest{Cell: t.placeRandomly(p), Minutes: shownMinutes}, &pb.ShowNearbyResponse{}))
	}
	for _, c := range t.chats {
		if at := t.randomPoint(); c.Chat != nil && c.Place && c.id != 0 {
			req := &pb.PutPlaceRequest{RequestId: rand.Text(), ConversationId: c.id, Latitude: at.Lat, Longitude: at.Lng}
			errs = append(errs, t.callHTTP(ctx, t.people[c.With[0]], "Places.Put", req, &pb.PutPlaceResponse{}))
		}
	}
	return errors.Join(errs...)
}

// shownMinutes is how long residents stay visible in People Nearby.
const shownMinutes = 24 * 60

func (t *Town) residents() (all []*resident) {
	for _, p := range t.Script.People {
		if !p.Visitor {
			all = append(all, t.people[p.ID])
		}
	}
	return all
}

// randomPoint returns a random point in the town, biased toward the center.
func (t *Town) randomPoint() geo.Point {
	const kmPerDegree = 111
	degrees := townKm * math.Pow(t.rng.Float64(), 2) / kmPerDegree
	north, east := math.Sincos(2 * math.Pi * t.rng.Float64())
	return geo.Point{Lat: t.center.Lat + degrees*north, Lng: t.center.Lng + degrees*east/math.Cos(t.center.Lat*math.Pi/180)}
}

// placeRandomly moves a resident to a random point and returns the cell that their phone reports.
func (t *Town) placeRandomly(p *resident) string {
	cell, _ := p.Move(geo.Fix{Point: t.randomPoint(), Accuracy: 20, At: t.Now()}) // Residents have no private places.
	return cell.String()
}

// moveResident moves a random resident, and renews their visibility if more than half of its duration has
// passed.
func (t *Town) moveResident(ctx context.Context) error {
	defer t.after(t.onServer(moveEvery), t.moveResident)
	if t.center == nil {
		return nil
	}
	all := t.residents()
	state := &pb.NearbyStateResponse{}
	p := all[t.rng.IntN(len(all))]
	if err := t.callHTTP(ctx, p, "Nearby.State", &pb.NearbyStateRequest{}, state); err != nil {
		return err
	}
	if time.UnixMilli(state.Until).Sub(t.Now()) < shownMinutes*time.Minute/2 {
		return t.callHTTP(ctx, p, "Nearby.Show", &pb.ShowNearbyRequest{Cell: t.placeRandomly(p), Minutes: shownMinutes}, &pb.ShowNearbyResponse{})
	}
	return t.callHTTP(ctx, p, "Nearby.Move", &pb.MoveNearbyRequest{Cell: t.placeRandomly(p)}, &pb.MoveNearbyResponse{})
}

// stageEncounter simulates the visitors sitting at a table with one resident. Only users who have turned
// on encounters take part. Residents wave at every visitor they have met.
func (t *Town) stageEncounter(ctx context.Context) error {
	defer t.after(t.onServer(encounterEvery), t.stageEncounter)
	residents := t.residents()
	host := residents[t.encounters/6%len(residents)] // Rotate every 6 hours, so visitors do not meet everyone too soon.
	t.encounters++
	var table []*resident
	for _, id := range append(t.visitors(), host.ID) {
		met := &pb.ListEncountersResponse{}
		if err := t.callHTTP(ctx, t.people[id], "Encounters.List", &pb.ListEncountersRequest{}, met); err != nil {
			return err
		}
		if met.On {
			table = append(table, t.people[id])
		}
		for _, other := range met.People {
			if r := t.people[other.UserId]; r != nil && !r.Visitor && t.isVisitor(id) && !other.Both {
				t.report(ctx, t.callHTTP(ctx, r, "Encounters.Wave", &pb.WaveRequest{UserId: id}, &pb.WaveResponse{}))
			}
		}
	}
	return errors.Join(exchangeSightings(table, t.Now()), t.reportWords(ctx, table))
}

// exchangeSightings makes each pair of phones discover each other twice, far enough apart to count as an
// encounter.
func exchangeSightings(table []*resident, now time.Time) error {
	for _, at := range []time.Time{now.Add(-phone.MinContactTime), now} {
		for i, a := range table {
			for _, b := range table[:i] {
				radio := phone.SimulatedRadio(&b.Phone, phone.Sighting{Address: a.ID, Signal: sameTableSignal, At: at})
				if err := a.Discover(phone.Sighting{Address: b.ID, Signal: sameTableSignal, At: at}, radio); err != nil {
					return fmt.Errorf("simulate encounter between %s and %s: %w", a.ID, b.ID, err)
				}
			}
		}
	}
	return nil
}

func (t *Town) reportWords(ctx context.Context, table []*resident) error {
	var errs []error
	for _, p := range table {
		for part, words := range p.Words() {
			req := &pb.ReportMeetingsRequest{Part: uint32(part)}
			for _, word := range words {
				req.Words = append(req.Words, word[:])
			}
			errs = append(errs, t.callHTTP(ctx, p, "Encounters.Report", req, &pb.ReportMeetingsResponse{}))
		}
	}
	return errors.Join(errs...)
}
