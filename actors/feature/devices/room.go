package devices

import (
	"cmp"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

var (
	maxDevices = entity.NewCount("max_devices", 32, entity.Setting[int]{Unit: "devices", Least: 1, Most: 1000,
		In:    map[string]int{"bench": 1000},
		About: "bounds the number of devices in a user's list."})
	maxPerPlatform = entity.NewCount("max_devices_per_platform", 0, entity.Setting[int]{Unit: "devices", Least: 0, Most: 1000,
		In:    map[string]int{"easemob": 4},
		About: "bounds the devices of a user that name the same operating system; 0: only max_devices applies. easemob: 4, as in Easemob."})
	refuseNewest = entity.NewSwitch("refuse_newest_device", false, entity.Setting[bool]{
		About: "refuses a device above max_devices_per_platform. false: the one that has not connected for the longest time is signed out."})
)

// makeRoom deletes the devices that have not connected for the longest time, so that the
// list has room for one more. One with a refresh token cannot come back, so it is signed out.
func makeRoom(tx *entity.Tx) {
	for _, id := range surplus(tx, maxDevices.Of(tx), "") {
		key := pb.DeviceKey{Device: id}
		if d, _ := user.Devices.Get(tx, key); d.Login != nil {
			replace(tx, id)
			continue
		}
		user.Devices.Delete(tx, key)
		tx.Emit(&pb.DeviceForgotten{DeviceId: id})
	}
}

// roomOnPlatform makes room for the caller's device among those with its operating system.
func roomOnPlatform(tx *entity.Tx, os string) error {
	most := maxPerPlatform.Of(tx)
	if most == 0 || platform(os) == "" {
		return nil
	}
	if mine, _ := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device}); platform(mine.GetOs()) == platform(os) {
		return nil
	}
	for _, id := range surplus(tx, most, platform(os)) {
		if refuseNewest.Of(tx) {
			return entity.Errorf(entity.Denied, "you are signed in on too many devices of this kind (at most %d); sign one of them out first", most)
		}
		replace(tx, id)
	}
	return nil
}

// platform returns an operating system without its version.
func platform(os string) string {
	name, _, _ := strings.Cut(strings.TrimSpace(os), " ")
	return strings.ToLower(name)
}

func replace(tx *entity.Tx, id string) {
	user.SignOut(tx, &pb.DeviceSignedOut{DeviceId: id, Replaced: true}, pb.SecurityEntry_SIGNED_OUT)
}

// surplus returns the devices of a platform ("": of all) that have to go so that one more fits.
func surplus(tx *entity.Tx, most int, of string) (ids []string) {
	connectedAt := map[string]int64{}
	for key, d := range user.Devices.Scan(tx, nil) {
		if of != "" && platform(d.Os) != of {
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
