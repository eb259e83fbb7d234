package user

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Credentials has how the user signs in; the feature signin writes it. Log writes SecurityLog.
var (
	Credentials = entity.OneRow[pb.OwnCredentials]()
	SecurityLog = entity.TableBy[pb.SecurityEntryKey]()
)

const day = 24 * time.Hour

// MaxProbation bounds unusual_sign_in_delay. A wait that ends later began while the clock was ahead.
const MaxProbation = 7 * day

// This key is used by the table SecurityLog, whose rows go up to eight hours later.
var _ = policy.NewDuration("security_log_ttl", 180*day, policy.Setting[time.Duration]{Min: 30 * day, Max: 1094 * day,
	Profiles: map[string]time.Duration{"baba": 89 * day},
	Promised: map[string][2]time.Duration{
		"kaliu": {180 * day, 1094 * day}, "baba": {30 * day, 89 * day}, "chatters": {30 * day, 364 * day},
	},
	About: "is how long people can see their sign-ins, their earlier usernames, and what server keys have done in their name. 180 d; baba promises less than 90 d."})

// LogSecurityEvent adds an entry to the user's security log, unless it has the same one. Without a time, it
// has happened now.
func LogSecurityEvent(tx *entity.Tx, e *pb.SecurityEntry) {
	now := e.At == 0
	e.At, e.ServerKey = cmp.Or(e.At, tx.Now().UnixMilli()), tx.Caller().Key()
	key := pb.SecurityEntryKey{Hour: entity.Hour(time.UnixMilli(e.At)), Number: uint64(e.At)}
	if now { // The entries of one millisecond stay in their order.
		for earlier, same := range SecurityLog.ScanRange(tx, key, pb.SecurityEntryKey{Hour: key.Hour, Number: key.Number + 1}) {
			if key.Small = earlier.Small + 1; proto.Equal(same, e) {
				return
			}
		}
	} else {
		key.Small = crc32.ChecksumIEEE(fmt.Append(nil, e.What, e.Method, e.Detail, " ", e.ServerKey))
	}
	if !SecurityLog.Has(tx, key) {
		SecurityLog.Put(tx, key, e)
	}
}

// Credential returns the user's first credential of a kind, or nil.
func Credential(v entity.Viewer, way pb.Credential_Method) *pb.Credential {
	own, _ := Credentials.Get(v)
	return pb.FindCredential(own.GetCredentials(), way, "")
}

// OnProbation reports whether a device is not trusted yet, after an unusual sign-in. It may be nil.
func OnProbation(v entity.Viewer, device *pb.KnownDevice) bool {
	left := time.UnixMilli(device.GetTrustedAt()).Sub(v.Now())
	return left > 0 && left <= MaxProbation
}

// DeviceOnProbation is OnProbation for the id of a device.
func DeviceOnProbation(v entity.Viewer, id string) bool {
	device, _ := KnownDevices.Get(v, pb.KnownDeviceKey{Device: id})
	return OnProbation(v, device)
}

// KnownDevices has what is known of how each device has signed in.
var KnownDevices = entity.TableBy[pb.KnownDeviceKey]()

// FormatTime returns a time in Unix milliseconds as a refusal says it.
func FormatTime(at int64) string { return time.UnixMilli(at).UTC().Format("2006-01-02 15:04 UTC") }
