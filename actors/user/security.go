package user

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// NumberHolders stores the owner of a phone number, on the number's entity. Only the contacts feature writes to it.
var NumberHolders = entity.OneRow[pb.NumberHolder]()

// Credentials is written by the signin feature, and SecurityLog by LogSecurityEvent.
var (
	Credentials = entity.OneRow[pb.OwnCredentials]()
	SecurityLog = entity.TableBy[pb.SecurityEntryKey]()
)

// Emails stores the encrypted address for security notices. The signin feature writes it.
var Emails = entity.OneRow[pb.EmailAddress]()

const day = 24 * time.Hour

// MaxProbation is the maximum of unusual_sign_in_delay. A probation that ends later must have started
// while the clock was ahead.
const MaxProbation = 7 * day

// SecurityLogTTL is the retention period of the security log and of closed cases. Log rows are deleted up to
// 8 hours after they expire.
var SecurityLogTTL = policy.NewDuration("security_log_ttl", 180*day, policy.Setting[time.Duration]{Min: 30 * day, Max: 1094 * day,
	Profiles: map[string]time.Duration{"baba": 89 * day},
	Promised: map[string][2]time.Duration{
		"kaliu": {180 * day, 1094 * day}, "baba": {30 * day, 89 * day}, "chatters": {30 * day, 364 * day},
	},
	About: "is how long users can see their sign-ins, previous usernames and actions that server keys performed on their " +
		"behalf. The baba profile promises less than 90 days."})

// LogSecurityEvent appends e to the user's security log, unless it is a duplicate. e.At defaults to the
// current time.
func LogSecurityEvent(tx *entity.Tx, e *pb.SecurityEntry) {
	now := e.At == 0
	e.At = cmp.Or(e.At, tx.Now().UnixMilli())
	e.ServerKey = tx.Caller().Key()
	key := pb.SecurityEntryKey{Hour: entity.Hour(time.UnixMilli(e.At)), Number: uint64(e.At)}
	if now { // Preserve the order of entries within a millisecond.
		for earlier, same := range SecurityLog.ScanRange(tx, key, pb.SecurityEntryKey{Hour: key.Hour, Number: key.Number + 1}) {
			key.Small = earlier.Small + 1
			if proto.Equal(same, e) {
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

// Credential returns the user's first credential with the given method, or nil.
func Credential(v entity.Viewer, way pb.Credential_Method) *pb.Credential {
	own, _ := Credentials.Get(v)
	return pb.FindCredential(own.GetCredentials(), way, "")
}

// ProviderSession returns the limit that a team's identity provider puts on the user's sessions, or nil.
func ProviderSession(v entity.Viewer) *pb.ProviderSession {
	own, _ := Credentials.Get(v)
	return own.GetProviderSession()
}

// ProviderSessionEnded reports whether the user has no access until their identity provider confirms them again.
func ProviderSessionEnded(v entity.Viewer) bool {
	session := ProviderSession(v)
	return session != nil && session.Until <= v.Now().UnixMilli()
}

// OnProbation reports whether device is still untrusted after an unusual sign-in. device may be nil.
func OnProbation(v entity.Viewer, device *pb.KnownDevice) bool {
	left := time.UnixMilli(device.GetTrustedAt()).Sub(v.Now())
	return left > 0 && left <= MaxProbation
}

// DeviceOnProbation is like OnProbation, but looks up the device by ID.
func DeviceOnProbation(v entity.Viewer, id string) bool {
	device, _ := KnownDevices.Get(v, pb.KnownDeviceKey{Device: id})
	return OnProbation(v, device)
}

// KnownDevices records how each device signed in.
var KnownDevices = entity.TableBy[pb.KnownDeviceKey]()

// TimeLabel returns a time in Unix milliseconds as an error parameter, whose value is in RFC 3339 form.
func TimeLabel(at int64) entity.Label {
	t := time.UnixMilli(at).UTC()
	return entity.Label{Value: t.Format(time.RFC3339), Text: t.Format("2006-01-02 15:04 UTC")}
}
