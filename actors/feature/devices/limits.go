package devices

import (
	"cmp"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var (
	maxDevices = policy.NewInt("max_devices", 32, policy.Setting[int]{Unit: "devices", Min: 1, Max: 1000,
		Profiles: map[string]int{"bench": 1000},
		About:    "bounds the number of devices in a user's list."})
	maxPerPlatform = policy.NewInt("max_devices_per_platform", 0, policy.Setting[int]{Unit: "devices", Min: 0, Max: 1000,
		Profiles: map[string]int{"easemob": 4},
		About:    "bounds the devices of a user that name the same operating system; 0: only max_devices applies. easemob: 4, as in Easemob."})
	refuseNewest = policy.NewBool("refuse_newest_device", false, policy.Setting[bool]{
		About: "refuses a device above max_devices_per_platform. false: the one that has not connected for the longest time is signed out."})
)

// evictForDevice makes room for the caller's device, among those with its operating system and in the whole list.
// A device that waits for trust may be a thief's. It takes nobody's place yet, and is extra if it needs one.
func evictForDevice(tx *entity.Tx, os string) (extra bool, err error) {
	mine, listed := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	kind, placed := platform(cmp.Or(os, mine.GetOs())), listed && !mine.Extra
	if most := maxPerPlatform.Of(tx); most != 0 && kind != "" && !(placed && kind == platform(mine.Os)) {
		for _, id := range evictionCandidates(tx, most, kind) {
			if refuseNewest.Of(tx) && kind != platform(mine.GetOs()) {
				return false, entity.Errorf(entity.Denied, "you are signed in on too many devices of this kind (at most %d); sign one of them out first", most)
			}
			if user.DeviceOnProbation(tx, tx.Caller().Device) {
				return true, nil
			}
			replace(tx, id)
		}
	}
	if placed {
		return false, nil
	}
	for _, id := range evictionCandidates(tx, maxDevices.Of(tx), "") {
		if user.DeviceOnProbation(tx, tx.Caller().Device) {
			return true, nil
		}
		forget(tx, id)
	}
	return false, nil
}

// forget deletes a device from the list. One with a refresh token cannot come back, so it is signed out.
func forget(tx *entity.Tx, id string) {
	key := pb.DeviceKey{Device: id}
	if d, _ := user.Devices.Get(tx, key); d.Login != nil {
		replace(tx, id)
		return
	}
	user.Devices.Delete(tx, key)
	tx.Emit(&pb.DeviceForgotten{DeviceId: id})
}

// platform returns an operating system without its version.
func platform(os string) string {
	name, _, _ := strings.Cut(strings.TrimSpace(os), " ")
	return strings.ToLower(name)
}

func replace(tx *entity.Tx, id string) {
	user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Replaced: true}, pb.SecurityEntry_SIGNED_OUT)
}

// evictionCandidates returns the devices of a platform ("": of all) that have to go so that the caller's fits: those
// that have not connected for the longest time. Extra ones have no place that they could give.
func evictionCandidates(tx *entity.Tx, most int, of string) (ids []string) {
	connectedAt := map[string]int64{}
	for key, d := range user.Devices.Scan(tx, nil) {
		if key.Device == tx.Caller().Device || d.Extra || of != "" && platform(d.Os) != of {
			continue
		}
		ids = append(ids, key.Device)
		if d.ConnectedAt <= tx.Now().UnixMilli() { // Otherwise the clock was ahead, so the real time is not known.
			connectedAt[key.Device] = d.ConnectedAt
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(connectedAt[a], connectedAt[b]) })
	return ids[:max(0, len(ids)+1-most)]
}
