// Package signin decides who may sign in to an account. internal/service/signin verifies codes,
// passwords and signatures, and passes the verified proofs to this package.
//
// attempts.go and names.go run on the entity of a login name, such as an email address: they limit
// guesses and map the name to a user. The other files run on the user:
//
//   - login.go decides whether the proofs suffice, and risk.go whether a sign-in is unusual.
//   - trust.go restricts new devices; reminders.go and unrecognized_devices.go review them.
//   - credentials.go and numbers.go change credentials and the phone number.
//   - retention.go stores how each device signed in, and deletes those details when they are old.
//   - provider_session.go ends the sessions of a user whom a team's identity provider no longer confirms.
//   - reset.go resets a lost second password.
//   - anchor.go and reclaim.go let the owner recover a hijacked account, and restore.go lets staff do so.
//   - reset_link.go lets the operator replace all credentials with a one-time link.
package signin

import (
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature registers the Logins and Credentials handlers and their hooks.
var Feature = entity.Feature{Name: "signin", Parts: []entity.Part{
	entity.Command(begin),
	entity.Command(try),
	entity.Command(withdraw),

	entity.Query(holder),
	entity.Command(identify),
	entity.Command(claim),
	entity.Command(release),
	entity.Command(setFormerHolder),
	entity.Command(bar),

	entity.Query(getState),
	entity.Command(create),
	entity.Command(signInDevice),
	entity.Command(rotate),

	entity.Command(startProviderCheck),
	entity.Query(getProviderSession),
	entity.Command(finishProviderCheck),
	entity.ConsumedBy(entity.Consumer{Name: ProviderChecks, Events: []proto.Message{&pb.ProviderCheckDue{}}}),

	entity.Command(confirm),
	entity.Command(recognize),
	entity.Command(remind),
	entity.After(revokeTrustOnSignOut),
	entity.OnSweep(user.DeviceTTL, pb.Kind_USER, expireSignIns),
	entity.Before(beforeDeleteAccount),
	entity.Query(checkRequesterIdentity),
	entity.Before(beforeSignOutDevice),
	entity.Before(trusted[*pb.ExportRequest]),
	entity.Before(beforeDownloadExport),
	entity.Before(beforeWithdrawConsent),
	entity.Before(trusted[*pb.SetIdleDaysRequest]),
	entity.Before(trusted[*pb.OpenCalendarRequest]),

	entity.Query(list),
	entity.Command(storeCredential),
	entity.Command(remove),
	entity.Command(nameLost),
	entity.After(deleteEmailOnCredentialsChanged),
	entity.After(onAccountErased),
	entity.Before(beforeClaimName),
	entity.Before(beforeDropName),
	entity.Query(mayRename),

	entity.Command(askReset),
	entity.Command(setReset),
	entity.Command(endReset),
	entity.Command(stopNewNumber),
	entity.Command(takeNewNumber),
	entity.Query(usesNumber),
	entity.After(cancelNewNumberOnSignOut),
	entity.Command(finishReclaim),
	entity.Command(rejectReclaim),

	trust.DefineOutcome(pb.CaseDecision_RESTORE_ACCESS, restoreAccessOutcome()),
	entity.Query(hasLoginName),
	entity.Command(moveLoginName),
	entity.Command(restoreAccess),
	entity.Command(resetAccess),
	entity.Command(redeemResetLink),

	entity.Query(log),
}}

const day = 24 * time.Hour

// within reports whether at, in Unix milliseconds, is less than span in the past. It returns false for
// future times, which were stored while the clock was ahead.
func within(v entity.Viewer, at int64, span time.Duration) bool {
	ago := v.Now().Sub(time.UnixMilli(at))
	return ago >= 0 && ago < span
}

// log returns a page of the security log. The cursor is a timestamp, so entries with the same time are
// never split across pages.
func log(v *entity.View, req *pb.SecurityLogRequest) (*pb.SecurityLogResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	last, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	before := pb.SecurityEntryKey{Hour: math.MaxUint32}
	if last != 0 {
		before = pb.SecurityEntryKey{Hour: entity.Hour(time.UnixMilli(int64(last))), Number: last}
	}
	resp := &pb.SecurityLogResponse{}
	bytes := 0
	for key, e := range user.SecurityLog.ScanBefore(v, before) {
		bytes += entity.EncodedSize(e)
		if (len(resp.Entries) >= limit || bytes > entity.MaxPageBytes) && key.Number != last {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = key.Number
		resp.Entries = append(resp.Entries, e)
	}
	return resp, nil
}
