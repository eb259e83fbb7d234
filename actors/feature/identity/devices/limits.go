package devices

import (
	"cmp"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var (
	maxDevices = policy.NewInt("max_devices", 32, policy.Setting[int]{Unit: "devices", Min: 1, Max: 1000,
		Profiles: map[string]int{"bench": 1000},
		About:    "limits the number of devices per user."})
	maxPerPlatform = policy.NewInt("max_devices_per_platform", 0, policy.Setting[int]{Unit: "devices", Min: 0, Max: 1000,
		Profiles: map[string]int{"easemob": 4},
		About:    "limits how many of a user's devices can have the same operating system. Zero means that only max_devices applies."})
	refuseNewest = policy.NewBool("refuse_newest_device", false, policy.Setting[bool]{
		About: "rejects a new device that would exceed max_devices_per_platform. If false, the least recently connected device is signed out " +
			"instead."})
)

// evictForDevice evicts other devices until the caller's fits within the per-platform and total limits. A
// device that is not yet trusted may belong to an attacker, so it evicts nothing and is reported as extra
// instead.
func evictForDevice(tx *entity.Tx, os string) (extra bool, err error) {
	mine, listed := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device})
	kind := platform(cmp.Or(os, mine.GetOs()))
	placed := listed && !mine.Extra
	if most := maxPerPlatform.Of(tx); most != 0 && kind != "" && !(placed && kind == platform(mine.Os)) {
		for _, id := range evictionCandidates(tx, most, kind) {
			if refuseNewest.Of(tx) && kind != platform(mine.GetOs()) {
				return false, errTooManyDevices.With(most)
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

// forget removes a device from the list. A refresh token does not work without the device's row, so a
// device that has one is signed out.
func forget(tx *entity.Tx, id string) {
	key := pb.DeviceKey{Device: id}
	if d, _ := user.Devices.Get(tx, key); d.Login != nil {
		replace(tx, id)
		return
	}
	user.Devices.Delete(tx, key)
	tx.Emit(&pb.DeviceForgotten{DeviceId: id})
}

// platform returns the lowercase name of an operating system, without its version.
func platform(os string) string {
	name, _, _ := strings.Cut(strings.TrimSpace(os), " ")
	return strings.ToLower(name)
}

func replace(tx *entity.Tx, id string) {
	user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Replaced: true}, pb.SecurityEntry_SIGNED_OUT)
}

// evictionCandidates returns the least recently connected devices that must be evicted to make room for
// the caller's. It considers only the given platform, or all platforms if that is empty. Extra devices
// occupy no slot and are skipped.
func evictionCandidates(tx *entity.Tx, most int, of string) (ids []string) {
	connectedAt := map[string]int64{}
	for key, d := range user.Devices.Scan(tx, nil) {
		if key.Device == tx.Caller().Device || d.Extra || of != "" && platform(d.Os) != of {
			continue
		}
		ids = append(ids, key.Device)
		if d.ConnectedAt <= tx.Now().UnixMilli() { // A time in the future is unreliable, so such a device sorts first.
			connectedAt[key.Device] = d.ConnectedAt
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(connectedAt[a], connectedAt[b]) })
	return ids[:max(0, len(ids)+1-most)]
}
