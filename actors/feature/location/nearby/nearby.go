// Package nearby lists users in the same part of the map. It reveals only a user's coarse area. An
// attacker with enough accounts can list every visible user's area, but nothing more precise: see
// geo/ATTACK.md.
//
// The user's row holds their area (nearby.go). A district entity indexes candidates, and each query
// rechecks their rows (find.go). Shared interests order the results (interests.go), and the caller's
// filters narrow them (filters.go).
package nearby

import (
	"cmp"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
	"kith.example/geo"
)

// Feature registers the Nearby and Interests services and the district entities.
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
	entity.After(hideOnEvent[*pb.AccountLimitChanged]),
	entity.After(hideOnEvent[*pb.AccountErased]),

	entity.Kind(pb.Kind_CELL, entity.WithoutLog(nil)),
	entity.Command(updateDistrict),
	entity.Query(around),
	entity.Query(getArea),
	entity.Query(find),
	entity.Query(recheck),

	entity.Command(setFilters),
	entity.Query(getFilters),
	entity.After(dropFiltersOnConsentWithdrawn),
	entity.After(dropFiltersOnAgeChanged),

	entity.Command(setInterests),
	entity.Command(pauseInterests),
	entity.Query(getInterests),
	entity.After(dropInterestsOnConsentWithdrawn),
	entity.After(dropInterestsOnAgeChanged),
}}

var (
	maxDuration = policy.NewDuration("nearby_max_duration", 24*time.Hour, policy.Setting[time.Duration]{Min: 30 * time.Minute, Max: 24 * time.Hour,
		About: "limits how long a user stays visible to people nearby before having to opt in again. The limit is short because home and work areas together can identify a user."})
	maxShows = policy.NewInt("nearby_shows_per_day", 24, policy.Setting[int]{Unit: "times", Min: 1, Max: 1000,
		About: "limits how often per day a user can become visible to people nearby, and therefore how many locations one account can search from."})

	purpose = policy.NewPurpose("nearby", 1, "to show your approximate area to people nearby for as long as you choose", user.NearbyEnabled)
)

const (
	// tickInterval is how often moves between the smallest areas are published, about the time needed to
	// walk across one. It doubles for each coarser resolution. It is not configurable, so that a tenant
	// cannot weaken the privacy guarantee.
	tickInterval = 15 * time.Minute
	// defaultDuration is how long a user stays visible if Show specifies no duration.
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
	if age, _ := user.Ages.Get(tx); age.GetBand() == pb.AgeBand_AGE_UNKNOWN {
		return nil, errNearbyAgeRequired
	}
	most := maxDuration.Of(tx)
	if int64(req.Minutes) > int64(most/time.Minute) {
		return nil, errNearbyDurationTooLong.With(int(most.Minutes()))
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

// requireAllowed returns an error unless the user is eligible and has consented to being visible.
func requireAllowed(v entity.Viewer) error {
	if user.IsLimited(v) {
		return trust.ErrAccountLimited
	}
	err := requireAdult(v)
	if err == nil && !user.Consented(v, purpose) {
		return errNearbyConsentRequired
	}
	return err
}

// requireAdult returns an error unless the feature is enabled and the user is an adult who meets all
// account requirements.
func requireAdult(v entity.Viewer) error {
	switch unmet := user.RequireMet(v); {
	case !user.NearbyEnabled.Of(v):
		return errNearbyDisabled
	case user.IsMinor(v):
		return errNearbyAdultsOnly
	case unmet != nil:
		return unmet
	}
	return nil
}

// areaOf returns the public area for a reported cell. Errors never include the cell, because errors are
// logged. Show and Move have no request ID, because the cell could be guessed from the stored hash.
func areaOf(tx *entity.Tx, text string) (geo.Area, error) {
	cell, ok := geo.Parse(text)
	switch own, _ := tx.Policy().Areas.(*geo.Map); {
	case !ok:
		return 0, entity.ErrFieldInvalid.With("cell", fmt.Sprintf("must be an H3 cell of resolution %d to %d", geo.Coarsest, geo.Finest))
	case own != nil:
		return own.PublicArea(cell), nil
	}
	return geo.World().PublicArea(cell), nil
}

func countShow(tx *entity.Tx) error {
	quota := user.DailyQuota(maxShows.Of(tx))
	row := shows.Edit(tx)
	if quota.Exhausted(tx.Now(), row.CountsUntil) {
		return errNearbyDailyLimit.With(quota)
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
		return nil, errNearbySharingEnded
	case row.Device != tx.Caller().Device:
		return nil, user.ErrLocationOnOtherDevice
	case to.String() == cmp.Or(row.NextArea, row.Area): // Nothing changes, so nothing is written.
	case to.String() == row.Area:
		row.NextArea = ""
		row.NextAt = 0
		putRow(tx, row)
	default:
		row.NextArea = to.String()
		row.NextAt = nextTick(tx, parseArea(row.Area), to).UnixMilli()
		putRow(tx, row)
	}
	return &pb.MoveNearbyResponse{Area: to.String(), From: row.NextAt}, nil
}

// nextTick returns when to publish a move. The schedule depends only on the user and the two areas, so it
// hides the actual time of the move. A per-user phase staggers the updates.
func nextTick(tx *entity.Tx, from, to geo.Area) time.Time {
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

// tick applies a pending move or ends visibility. If it fires early, putRow sets the timer again.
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
	if !user.NearbyEnabled.Of(v) || user.IsMinor(v) {
		return &pb.NearbyStateResponse{}, nil
	}
	row := currentRow(v)
	return &pb.NearbyStateResponse{
		Offered: true, Area: row.GetArea(), Until: row.GetUntil(), Here: row != nil && row.Device == v.Caller().Device, NextAt: row.GetNextAt(),
		MaxMinutes: uint32(maxDuration.Of(v) / time.Minute),
	}, nil
}

// currentRow returns a copy of the user's position with any overdue move applied, or nil if the user is
// hidden. A row that would exceed the maximum duration counts as hidden: it was written under a wrong
// clock or an earlier policy.
func currentRow(v entity.Viewer) *pb.NearbyPosition {
	row, ok := shown.Get(v)
	if left := time.UnixMilli(row.GetUntil()).Sub(v.Now()); !ok || left <= 0 || left > maxDuration.Of(v)+tickInterval || !user.NearbyEnabled.Of(v) {
		return nil
	}
	if row.NextArea != "" && row.NextAt <= v.Now().UnixMilli() {
		return &pb.NearbyPosition{Area: row.NextArea, Until: row.Until, Device: row.Device}
	}
	return proto.CloneOf(row)
}

// putRow stores the user's position, updates the district indexes if the area changed, and sets the timer. A move
// within a district also sends two tells, so that there is only one code path for leaving an area.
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

// end hides the user. It must notify the district now: no reference to the district is kept for later
// cleanup, because such references would form a location history.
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

// parseArea parses a stored area. Areas are stored as text so that data exports are readable.
func parseArea(text string) geo.Area {
	area, _ := geo.Parse(text)
	return area
}

func hideOnEvent[E proto.Message](tx *entity.Tx, _ E) error {
	end(tx)
	return nil
}

func hideOnConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose == purpose.Name {
		end(tx)
	}
	return nil
}

// onDeviceSignedOut hides the user if the reporting device is signed out. That device can no longer send
// updates and may have been stolen.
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
