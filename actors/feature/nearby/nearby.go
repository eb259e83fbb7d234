// Package nearby lists users in the same part of the map. It reveals only a user's coarse area. An
// attacker with enough accounts can list every visible user's area, but nothing more precise: see
// geo/ATTACK.md.
//
// The user's row holds their area (nearby.go). A district entity indexes candidates, and each query
// rechecks their rows (find.go). Shared interests affect only the order of the results
// (interests.go).
package nearby

import (
	"cmp"
	"time"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
	"kith/geo"
)

// Feature is people nearby.
var Feature = entity.Feature{Name: "nearby", Parts: []entity.Part{
	entity.Command(show),
	entity.Command(move),
	entity.Command(hide),
	entity.Command(tick),
	entity.Query(state),
	entity.After(hideOnConsentWithdrawn),
	entity.After(onDeviceSignedOut),
	entity.After(hideOnAgeChanged),
	entity.After(hideOnEvent[*pb.UserRestricted]),
	entity.After(hideOnEvent[*pb.AccountErased]),

	entity.Kind(pb.Kind_CELL, entity.WithoutLog(nil)),
	entity.Command(updateDistrict),
	entity.Query(around),
	entity.Query(getArea),
	entity.Query(find),

	entity.Command(setInterests),
	entity.Command(pauseInterests),
	entity.Query(getInterests),
	entity.After(dropInterestsOnConsentWithdrawn),
	entity.After(dropInterestsOnAgeChanged),
}, SimHints: entity.SimHints{
	Values: map[string][]string{"cell": {"881fb4675bfffff", "8808ed351bfffff"}, "minutes": {"0", "5"}},
}}

var (
	enabled = policy.NewBool("nearby", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "chatters": true, "dev": true, "bench": true},
		About:    "lets adults show themselves to people nearby, who then know in which area they are."})
	maxDuration = policy.NewDuration("nearby_max_duration", 24*time.Hour, policy.Setting[time.Duration]{Min: 30 * time.Minute, Max: 24 * time.Hour,
		About: "bounds how long somebody is shown to people nearby before they have to ask for it again. 24 h: the areas of home and work together say much about who somebody is."})
	maxShows = policy.NewInt("nearby_shows_per_day", 24, policy.Setting[int]{Unit: "times", Min: 1, Max: 1000,
		About: "bounds how often somebody can show themselves to people nearby, and so from how many places one account looks around."})

	purpose = policy.NewPurpose("nearby", 1, "to show people nearby in which area you are, for as long as you choose", enabled)
)

const (
	// tickInterval is how often others can see a change between the smallest areas: a walker crosses one in that time. It
	// doubles with each size. It is no setting, because a tenant must not weaken the promise.
	tickInterval = 15 * time.Minute
	// defaultDuration is how long somebody is shown who does not say.
	defaultDuration = 3 * time.Hour
)

var (
	shown = entity.OneRow[pb.NearbyPosition]()
	shows = entity.OneRow[pb.NearbyQuota]()
)

func show(tx *entity.Tx, req *pb.ShowNearbyRequest) (*pb.ShowNearbyResponse, error) {
	if err := cmp.Or(user.Claim(tx, tx.Caller().User), requireAllowed(tx)); err != nil {
		return nil, err
	}
	most := maxDuration.Of(tx)
	if int64(req.Minutes) > int64(most/time.Minute) {
		return nil, entity.Errorf(entity.TooLarge, "you can show yourself for at most %d minutes at a time", most/time.Minute)
	}
	row := currentRow(tx)
	if row == nil || req.Cell != "" {
		area, err := areaOf(tx, req.Cell)
		if err := cmp.Or(err, countShow(tx)); err != nil {
			return nil, err
		}
		row = &pb.NearbyPosition{Area: area.String(), Device: tx.Caller().Device}
	}
	row.Until = tx.Now().Add(cmp.Or(time.Duration(req.Minutes)*time.Minute, min(defaultDuration, most))).UnixMilli()
	putRow(tx, row)
	tx.Emit(&pb.NearbyChanged{})
	return &pb.ShowNearbyResponse{Area: row.Area, Until: row.Until}, nil
}

// requireAllowed returns an error if the user cannot be shown.
func requireAllowed(v entity.Viewer) error {
	err := requireAdult(v)
	if err == nil && !user.Consented(v, purpose) {
		return entity.Errorf(entity.Denied, "agree first that your area is shown to people nearby (Consents.Give)")
	}
	return err
}

// requireAdult returns an error if no consent can let the user take part.
func requireAdult(v entity.Viewer) error {
	switch unmet := user.RequireMet(v); {
	case !enabled.Of(v):
		return entity.Errorf(entity.Unsupported, "people nearby are not offered here")
	case user.IsMinor(v):
		return entity.Errorf(entity.Denied, "people nearby are only for adults")
	case unmet != nil:
		return unmet
	}
	return nil
}

// areaOf returns the area that others are told for a cell. No error repeats the cell: errors are logged.
func areaOf(tx *entity.Tx, text string) (geo.Area, error) {
	cell, ok := geo.Parse(text)
	switch own, _ := tx.Policy().Areas.(*geo.Map); {
	case !ok:
		return 0, entity.Errorf(entity.Invalid, "cell must be an H3 cell of resolution %d to %d", geo.Coarsest, geo.Finest)
	case tx.Mutant(mutant.CellShown):
		return cell, nil
	case own != nil:
		return own.PublicArea(cell), nil
	}
	return geo.World().PublicArea(cell), nil
}

func countShow(tx *entity.Tx) error {
	quota, row := user.DailyQuota(maxShows.Of(tx)), shows.Edit(tx)
	if quota.Exhausted(tx.Now(), row.CountsUntil) {
		return entity.Errorf(entity.TooLarge, "you can show yourself at most %d times a day", quota)
	}
	row.CountsUntil = quota.Use(tx.Now(), row.CountsUntil)
	shows.Put(tx, row)
	return nil
}

func move(tx *entity.Tx, req *pb.MoveNearbyRequest) (*pb.MoveNearbyResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	row := currentRow(tx)
	to, err := areaOf(tx, req.Cell)
	switch {
	case err != nil:
		return nil, err
	case row == nil:
		return nil, entity.Errorf(entity.NotFound, "you are not shown to people nearby")
	case row.Device != tx.Caller().Device:
		return nil, entity.Errorf(entity.Denied, "another of your devices says where you are")
	case to.String() == cmp.Or(row.NextArea, row.Area): // Nothing changes, so nothing is written.
	case to.String() == row.Area:
		row.NextArea, row.NextAt = "", 0
		putRow(tx, row)
	default:
		row.NextArea, row.NextAt = to.String(), nextTick(tx, parseArea(row.Area), to).UnixMilli()
		putRow(tx, row)
	}
	return &pb.MoveNearbyResponse{Area: to.String(), From: row.NextAt}, nil
}

// nextTick depends on the user and on the two areas, and not on when they went from one to the other. Each user
// has a phase of their own, so that the world does not move at once.
func nextTick(tx *entity.Tx, from, to geo.Area) time.Time {
	if tx.Mutant(mutant.MoveShownAtOnce) {
		return tx.Now()
	}
	every := int64(tickInterval/time.Second) << (geo.Finest - min(from.Res(), to.Res()))
	phase := int64(tx.Self().ID) % every
	return time.Unix((tx.Now().Unix()-phase)/every*every+every+phase, 0)
}

func hide(tx *entity.Tx, _ *pb.HideNearbyRequest) (*pb.HideNearbyResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	end(tx)
	return &pb.HideNearbyResponse{}, nil
}

// tick may run early.
func tick(tx *entity.Tx, _ *pb.TickNearbyRequest) (*pb.TickNearbyResponse, error) {
	if row := currentRow(tx); row != nil {
		putRow(tx, row)
	} else {
		end(tx)
	}
	return &pb.TickNearbyResponse{}, nil
}

func state(v *entity.View, _ *pb.NearbyStateRequest) (*pb.NearbyStateResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	if !enabled.Of(v) || user.IsMinor(v) {
		return &pb.NearbyStateResponse{}, nil
	}
	row := currentRow(v)
	return &pb.NearbyStateResponse{
		Offered: true, Area: row.GetArea(), Until: row.GetUntil(), Here: row != nil && row.Device == v.Caller().Device, NextAt: row.GetNextAt(),
		MaxMinutes: uint32(maxDuration.Of(v) / time.Minute),
	}, nil
}

// currentRow returns a copy of the user's row as it is if no timer is late, or nil if they are hidden. A row that would last
// longer than any may was written by a clock that was ahead, or under another policy.
func currentRow(v entity.Viewer) *pb.NearbyPosition {
	row, ok := shown.Get(v)
	if left := time.UnixMilli(row.GetUntil()).Sub(v.Now()); !ok || left <= 0 || left > maxDuration.Of(v)+tickInterval || !enabled.Of(v) {
		return nil
	}
	if row.NextArea != "" && row.NextAt <= v.Now().UnixMilli() {
		return &pb.NearbyPosition{Area: row.NextArea, Until: row.Until, Device: row.Device}
	}
	return row.CloneVT()
}

// putRow stores the user's row, tells the districts if its area is new, and sets the timer.
func putRow(tx *entity.Tx, row *pb.NearbyPosition) {
	if old, was := shown.Get(tx); old.GetArea() != row.Area {
		if was {
			tellDistrict(tx, old.Area, "")
		}
		tellDistrict(tx, row.Area, user.Accounts.Edit(tx).UserId)
	}
	shown.Put(tx, row)
	tx.TellAt(nil, time.UnixMilli(min(cmp.Or(row.NextAt, row.Until), row.Until)), &pb.TickNearbyRequest{})
}

// end hides the user. No trace leads to the district, because traces would be a trail: it is told now or never.
func end(tx *entity.Tx) {
	if row, ok := shown.Get(tx); ok {
		tellDistrict(tx, row.Area, "")
		shown.Delete(tx)
		tx.CancelTimer(nil, &pb.TickNearbyRequest{})
		tx.Emit(&pb.NearbyChanged{})
	}
}

func tellDistrict(tx *entity.Tx, text, userID string) {
	area := parseArea(text)
	tx.Tell(entity.Cell(tx.Self().Tenant, area.District()), &pb.UpdateDistrictRequest{Area: uint64(area), User: tx.Self().ID, UserId: userID})
}

// parseArea returns the area of a row. It is text there, so that people can use the copy of their data.
func parseArea(text string) geo.Area {
	area, _ := geo.Parse(text)
	return area
}

func hideOnEvent[E entity.Message](tx *entity.Tx, _ E) error {
	end(tx)
	return nil
}

func hideOnConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose == purpose.Name {
		end(tx)
	}
	return nil
}

// onDeviceSignedOut hides a user whose device can no longer say where they are. It may have been a thief's.
func onDeviceSignedOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	if row, ok := shown.Get(tx); ok && (row.Device == out.DeviceId || out.DeviceId == "" && row.Device != out.KeptDeviceId) {
		end(tx)
	}
	return nil
}

func hideOnAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if user.IsMinor(tx) {
		end(tx)
	}
	return nil
}
