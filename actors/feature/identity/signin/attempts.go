package signin

import (
	"encoding/binary"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// All unknown devices share one attempt limit per login name, so an attacker gains nothing from using more
// devices. Each known device has its own limit, so an attacker cannot lock the owner out.
//
// When the shared limit is reached, unknown devices share one 16-digit code. It is too long to guess, so
// it needs no guess limit that an attacker could exhaust. Only the owner receives it, regardless of who
// requested it.
//
// Allowing more short codes for known networks instead would reveal who has an account.

var (
	codesPerDay = policy.NewInt("codes_per_day", 5, policy.Setting[int]{Unit: "codes", Min: 1, Max: 100,
		Profiles: map[string]int{"dev": 100, "bench": 100},
		About: "limits the daily verification codes for one email address or phone number. Unknown devices share one limit, and each known " +
			"device has its own. With the default, the chance of guessing a code is 1 in 40,000 per day."})
	codeResendDelay = policy.NewDuration("code_resend_delay", time.Minute, policy.Setting[time.Duration]{Min: 0, Max: 10 * time.Minute,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About: "is how long a device must wait before requesting a second verification code. The delay is twice as long for the third code, " +
			"and five times as long after that."})
)

const (
	// maxTries limits the wrong guesses per code.
	maxTries = 5
	// maxGuesses limits wrong passwords per hour, and wrong second passwords per day.
	maxGuesses = 10
	// LongCodeTTL is how long one long code is reused, so an attacker can trigger only four a day.
	LongCodeTTL = 6 * time.Hour
	// maxLongCodes is the number of long codes per day before longCodePause applies. Getting more than
	// four requires redeeming them.
	maxLongCodes = 6
	// longCodePause is the delay between long codes beyond maxLongCodes. It is also how long an attacker
	// who redeemed them all can lock the owner out.
	longCodePause = time.Hour
	// maxAttempts limits the size of an Attempts row. Beyond it, known devices share the limit of unknown
	// ones.
	maxAttempts = 500
)

var attempts = entity.OneRow[pb.Attempts]()

// attemptLimits returns a method's attempt limit, the window it applies to, and the initial resend delay.
func attemptLimits(tx *entity.Tx, way pb.Credential_Method) (most int, window, pause time.Duration) {
	switch way {
	case pb.Credential_PASSWORD:
		return maxGuesses, time.Hour, 0
	case pb.Credential_SECOND_PASSWORD:
		return maxGuesses, day, 0
	}
	return codesPerDay.Of(tx), day, codeResendDelay.Of(tx)
}

// codeBackoff returns the resend delay after the given number of unredeemed codes.
func codeBackoff(unanswered int, pause time.Duration) time.Duration {
	return pause * []time.Duration{0, 1, 2, 5}[min(unanswered, 3)]
}

func begin(tx *entity.Tx, req *pb.BeginAttemptRequest) (*pb.BeginAttemptResponse, error) {
	most, window, pause := attemptLimits(tx, req.Method)
	row := attempts.Edit(tx)
	me := binary.BigEndian.Uint64(tx.KeyedHash("attempt", req.Name, tx.Caller().Device))
	row.Attempts = slices.DeleteFunc(row.Attempts, func(a *pb.Attempts_Attempt) bool { return !within(tx, a.At, window) })
	isKnown := req.Known && len(row.Attempts) < maxAttempts
	counted := 0
	unanswered := 0
	last := int64(0)
	for _, a := range row.Attempts {
		if a.LongCode {
			continue
		}
		if a.Known == isKnown && (!a.Known || a.Device == me) {
			counted++
		}
		if a.Device == me {
			unanswered = unanswered + 1
			last = a.At
			if a.Answered {
				unanswered = 0
			}
		}
	}
	switch wait := codeBackoff(unanswered, pause); {
	case counted >= most && !isKnown && req.Method.Leads():
		return beginLong(tx, row, req.Id)
	case counted >= most:
		return nil, errTooManySignInAttempts
	case within(tx, last, wait):
		return nil, errCodeResendTooSoon.With(int(time.UnixMilli(last).Add(wait).Sub(tx.Now()).Round(time.Second).Seconds()))
	}
	row.Attempts = append(row.Attempts, &pb.Attempts_Attempt{Id: req.Id, Device: me, At: tx.Now().UnixMilli(), Known: isKnown})
	row.Until = tx.Now().Add(window).UnixMilli()
	attempts.Put(tx, row)
	return &pb.BeginAttemptResponse{RetryIn: uint32(codeBackoff(unanswered+1, pause) / time.Second)}, nil
}

// beginLong returns the ID of the current long code, creating one if needed.
func beginLong(tx *entity.Tx, row *pb.Attempts, id uint64) (*pb.BeginAttemptResponse, error) {
	sent := 0
	last := int64(0)
	for _, a := range row.Attempts {
		if a.LongCode && !a.Answered && within(tx, a.At, LongCodeTTL) {
			return &pb.BeginAttemptResponse{LongId: a.Id}, nil
		}
		if a.LongCode {
			sent = sent + 1
			last = a.At
		}
	}
	if sent >= maxLongCodes && within(tx, last, longCodePause) {
		return nil, errTooManySignInAttempts
	}
	row.Attempts = append(row.Attempts, &pb.Attempts_Attempt{Id: id, At: tx.Now().UnixMilli(), LongCode: true})
	row.Until = tx.Now().Add(day).UnixMilli()
	attempts.Put(tx, row)
	return &pb.BeginAttemptResponse{LongId: id}, nil
}

// try records a guess. A wrong guess is not an error, because a failed command could not store it.
func try(tx *entity.Tx, req *pb.TryCodeRequest) (*pb.TryCodeResponse, error) {
	row := attempts.Edit(tx)
	resp := &pb.TryCodeResponse{}
	switch i := slices.IndexFunc(row.Attempts, func(a *pb.Attempts_Attempt) bool { return a.Id == req.Id }); {
	case i < 0 || row.Attempts[i].WrongTries >= maxTries:
		return nil, errCodeExpired
	case req.Right:
		resp.First = !row.Attempts[i].Answered
		row.Attempts[i].Answered = true
		if row.Attempts[i].LongCode { // Flag the sign-in as unusual, because a reused code skips the SIM swap check.
			resp.WrongTries = manyTries
		}
	case row.Attempts[i].LongCode:
		return resp, nil
	default:
		row.Attempts[i].WrongTries++
	}
	for _, a := range row.Attempts {
		resp.WrongTries += a.WrongTries
	}
	attempts.Put(tx, row)
	return resp, nil
}

func withdraw(tx *entity.Tx, req *pb.WithdrawAttemptRequest) (*pb.WithdrawAttemptResponse, error) {
	row := attempts.Edit(tx)
	row.Attempts = slices.DeleteFunc(row.Attempts, func(a *pb.Attempts_Attempt) bool { return a.Id == req.Id })
	if len(row.Attempts) == 0 {
		attempts.Delete(tx)
	} else {
		attempts.Put(tx, row)
	}
	return &pb.WithdrawAttemptResponse{Others: uint32(len(row.Attempts))}, nil
}
