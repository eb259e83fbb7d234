package signin

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// expireSignIns deletes the time and place of each sign-in after device_ttl, even if the device is still in use.
// It returns the next expiry, or zero.
func expireSignIns(tx *entity.Tx) time.Time {
	e := &expiry{tx: tx}
	ranks := e.rankOldDevices()
	for key, old := range user.KnownDevices.Scan(tx, nil) {
		d := old.CloneVT()
		if rank, ok := ranks[d.AddedAt]; ok {
			d.AddedAt = rank
		}
		if e.isOver(d.ConfirmedAt) {
			d.ConfirmedAt = min(d.ConfirmedAt, 1) // Zero would mean that the device never authenticated.
		}
		if e.clear(&d.SeenAt, &d.NumberConfirmedAt, &d.TrustedAt); d.SeenAt == 0 {
			d.Network, d.Region = "", nil
		}
		d.Unusual, d.Reminder = e.trimWarning(d.Unusual), e.trimWarning(d.Reminder)
		if !proto.Equal(d, old) {
			user.KnownDevices.Put(tx, key, d)
		}
	}
	for key, old := range user.Devices.Scan(tx, nil) {
		d := old.CloneVT()
		if known, _ := user.KnownDevices.Get(tx, pb.KnownDeviceKey(key)); known.GetSeenAt() == 0 {
			d.City = ""
		}
		if e.clear(&d.AddedAt); !proto.Equal(d, old) {
			user.Devices.Put(tx, key, d)
		}
	}
	return e.next
}

// An expiry compares timestamps, in Unix milliseconds, with device_ttl.
type expiry struct {
	tx   *entity.Tx
	next time.Time // when the first of the unexpired timestamps expires
}

func (e *expiry) isOver(at int64) bool {
	end := e.tx.CorrectedTime(at).Add(user.DeviceTTL.Of(e.tx))
	if at == 0 || !end.After(e.tx.Now()) {
		return true
	}
	if e.next.IsZero() || end.Before(e.next) {
		e.next = end
	}
	return false
}

func (e *expiry) clear(times ...*int64) {
	for _, at := range times {
		if e.isOver(*at) {
			*at = 0
		}
	}
}

// rankOldDevices maps each expired KnownDevice.AddedAt to the smallest value that keeps its order among the devices
// and credentials. That order decides which device can review another, and which credentials a review removes.
func (e *expiry) rankOldDevices() map[int64]int64 {
	var times []int64
	for _, d := range user.KnownDevices.Scan(e.tx, nil) {
		if d.AddedAt != 0 && e.isOver(d.AddedAt) {
			times = append(times, d.AddedAt)
		}
	}
	slices.Sort(times)
	ranks, rank := map[int64]int64{}, int64(0)
	for _, at := range slices.Compact(times) {
		rank++
		for _, c := range listed(e.tx) {
			if c.AddedAt <= at {
				rank = max(rank, c.AddedAt)
			}
		}
		ranks[at] = rank
	}
	return ranks
}

// trimWarning removes the details from an expired warning. Deleting the warning would approve the device.
func (e *expiry) trimWarning(w *pb.SecurityEntry) *pb.SecurityEntry {
	if w == nil || !e.isOver(w.At) {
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
