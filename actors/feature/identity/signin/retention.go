package signin

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// storeSignIn records when and how the caller's device has signed in. The device must be registered.
func storeSignIn(tx *entity.Tx, first *pb.Credential) {
	key := pb.DeviceKey(thisDevice(tx))
	device := user.Devices.Edit(tx, key)
	device.SignedIn = &pb.DeviceSignIn{
		At:     tx.Now().UnixMilli(),
		Method: pb.DeviceSignIn_Method(pb.DeviceSignIn_Method_value[first.Method.String()]),
	}
	if first.Method == pb.Credential_PROVIDER {
		device.SignedIn.Provider = first.Label
	}
	user.Devices.Put(tx, key, device)
}

// expireSignIns deletes the time, method and place of each sign-in after device_ttl, even if the device is still in use.
// It returns the next expiry, or zero.
//
// It runs in the sweep, because a timer per device would cost two more rows. A later sign-in from an expired
// network counts as coming from a new one.
func expireSignIns(tx *entity.Tx) time.Time {
	ttl := &ttlChecker{tx: tx}
	ranks := ttl.rankOldDevices()
	for key, old := range user.KnownDevices.Scan(tx, nil) {
		d := proto.CloneOf(old)
		if rank, ok := ranks[d.AddedAt]; ok {
			d.AddedAt = rank
		}
		if ttl.isExpired(d.ConfirmedAt) {
			d.ConfirmedAt = min(d.ConfirmedAt, 1) // Zero would mean that the device never authenticated.
		}
		ttl.clear(&d.SeenAt, &d.NumberConfirmedAt, &d.TrustedAt)
		if d.SeenAt == 0 {
			d.Network = ""
			d.Region = nil
		}
		d.Unusual, d.Reminder = ttl.trimWarning(d.Unusual), ttl.trimWarning(d.Reminder)
		if !proto.Equal(d, old) {
			user.KnownDevices.Put(tx, key, d)
		}
	}
	for key, old := range user.Devices.Scan(tx, nil) {
		d := old.CloneVT()
		if known, _ := user.KnownDevices.Get(tx, pb.KnownDeviceKey(key)); known.GetSeenAt() == 0 {
			d.City = ""
		}
		ttl.clear(&d.AddedAt)
		if ttl.isExpired(d.SignedIn.GetAt()) {
			d.SignedIn = nil
		}
		if !proto.Equal(d, old) {
			user.Devices.Put(tx, key, d)
		}
	}
	return ttl.next
}

// A ttlChecker compares timestamps, in Unix milliseconds, with device_ttl.
type ttlChecker struct {
	tx   *entity.Tx
	next time.Time // when the first of the unexpired timestamps expires
}

func (ttl *ttlChecker) isExpired(at int64) bool {
	end := ttl.tx.CorrectedTime(at).Add(user.DeviceTTL.Of(ttl.tx))
	if at == 0 || !end.After(ttl.tx.Now()) {
		return true
	}
	if ttl.next.IsZero() || end.Before(ttl.next) {
		ttl.next = end
	}
	return false
}

func (ttl *ttlChecker) clear(times ...*int64) {
	for _, at := range times {
		if ttl.isExpired(*at) {
			*at = 0
		}
	}
}

// rankOldDevices maps each expired KnownDevice.AddedAt to the smallest value that keeps its order among the devices
// and credentials. That order decides which device can review another, and which credentials a review removes.
func (ttl *ttlChecker) rankOldDevices() map[int64]int64 {
	var times []int64
	for _, d := range user.KnownDevices.Scan(ttl.tx, nil) {
		if d.AddedAt != 0 && ttl.isExpired(d.AddedAt) {
			times = append(times, d.AddedAt)
		}
	}
	slices.Sort(times)
	ranks := map[int64]int64{}
	rank := int64(0)
	for _, at := range slices.Compact(times) {
		rank++
		for _, c := range listed(ttl.tx) {
			if c.AddedAt <= at {
				rank = max(rank, c.AddedAt)
			}
		}
		ranks[at] = rank
	}
	return ranks
}

// trimWarning removes the details from an expired warning. Deleting the warning would approve the device.
func (ttl *ttlChecker) trimWarning(w *pb.SecurityEntry) *pb.SecurityEntry {
	if w == nil || !ttl.isExpired(w.At) {
		return w
	}
	return &pb.SecurityEntry{What: w.What, Method: w.Method}
}

// describeWarning returns w, or the device's current name and last use if the details of w have expired.
func describeWarning(v entity.Viewer, key pb.KnownDeviceKey, w *pb.SecurityEntry) *pb.SecurityEntry {
	if w.At != 0 {
		return w
	}
	known, _ := user.KnownDevices.Get(v, key)
	d, _ := user.Devices.Get(v, pb.DeviceKey(key))
	return &pb.SecurityEntry{What: w.What, Method: w.Method, At: known.GetUsedAt(), Detail: entity.DeviceName(d.GetModel(), d.GetOs())}
}
