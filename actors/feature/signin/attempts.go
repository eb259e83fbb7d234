package signin

import (
	"encoding/binary"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// All unknown devices share the attempts of a name, so that more devices are not more guesses. Each
// known device has its own, so that a stranger cannot lock anybody out.
//
// When the shared codes are used up, unknown devices share a long one. Nobody can guess it, so its tries need no
// limit that strangers could use up; and whoever has asked for it, only the owner has got it.

var (
	codesPerDay = policy.NewInt("codes_per_day", 5, policy.Setting[int]{Unit: "codes", Min: 1, Max: 100,
		Profiles: map[string]int{"dev": 100, "bench": 100},
		About:    "bounds the codes for one address or number that unknown devices ask for together, and each known one alone. 5: the chance to guess one is 1 in 40,000 a day."})
	codeResendDelay = policy.NewDuration("code_resend_delay", time.Minute, policy.Setting[time.Duration]{Min: 0, Max: 10 * time.Minute,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About:    "is how long a device waits for a second code. It waits twice as long for the third, and five times as long for later ones."})
)

const (
	// maxTries bounds the wrong guesses at one code.
	maxTries = 5
	// maxGuesses bounds the wrong passwords of an hour, and the wrong second passwords of a day.
	maxGuesses = 10
	// longCodeTTL is how long all who ask get the same long code. 6 h: strangers cause four more a day.
	longCodeTTL = 6 * time.Hour
	// maxLongCodes bounds those of a day that come without a pause. Only somebody who answers them can get more than four.
	maxLongCodes = 6
	// longCodePause is the time between later ones. 1 h: so long a thief who has answered them all keeps the owner out.
	longCodePause = time.Hour
	// maxAttempts bounds the room of a name's known devices, whatever their number. Then they count as unknown.
	maxAttempts = 500
)

var attempts = entity.OneRow[pb.Attempts]()

// attemptLimits returns how many attempts are allowed in which time, and the first pause between them.
func attemptLimits(tx *entity.Tx, way pb.Credential_Method) (most int, window, pause time.Duration) {
	switch way {
	case pb.Credential_PASSWORD:
		return maxGuesses, time.Hour, 0
	case pb.Credential_SECOND_PASSWORD:
		return maxGuesses, day, 0
	}
	return codesPerDay.Of(tx), day, codeResendDelay.Of(tx)
}

// codeBackoff returns the pause after a number of codes that were not answered.
func codeBackoff(unanswered int, pause time.Duration) time.Duration {
	return pause * []time.Duration{0, 1, 2, 5}[min(unanswered, 3)]
}

func begin(tx *entity.Tx, req *pb.BeginAttemptRequest) (*pb.BeginAttemptResponse, error) {
	most, window, pause := attemptLimits(tx, req.Method)
	row, me := attempts.Edit(tx), binary.BigEndian.Uint64(tx.KeyedHash("attempt", req.Name, tx.Caller().Device))
	row.Attempts = slices.DeleteFunc(row.Attempts, func(a *pb.Attempts_Attempt) bool { return !within(tx, a.At, window) })
	isKnown := req.Known && len(row.Attempts) < maxAttempts
	counted, unanswered, last := 0, 0, int64(0)
	for _, a := range row.Attempts {
		if a.LongCode {
			continue
		}
		if a.Known == isKnown && (!a.Known || a.Device == me) {
			counted++
		}
		if a.Device == me {
			if unanswered, last = unanswered+1, a.At; a.Answered {
				unanswered = 0
			}
		}
	}
	switch wait := codeBackoff(unanswered, pause); {
	case counted >= most && !isKnown && req.Method.Leads():
		return beginLong(tx, row, req.Id)
	case counted >= most:
		return nil, errTooMany()
	case within(tx, last, wait):
		return nil, entity.Errorf(entity.Exhausted, "a code is on its way; you can ask for another one in %.0f seconds", time.UnixMilli(last).Add(wait).Sub(tx.Now()).Seconds())
	}
	row.Attempts = append(row.Attempts, &pb.Attempts_Attempt{Id: req.Id, Device: me, At: tx.Now().UnixMilli(), Known: isKnown})
	row.Until = tx.Now().Add(window).UnixMilli()
	attempts.Put(tx, row)
	return &pb.BeginAttemptResponse{RetryIn: uint32(codeBackoff(unanswered+1, pause) / time.Second)}, nil
}

// beginLong returns the long code that is valid now, or begins one.
func beginLong(tx *entity.Tx, row *pb.Attempts, id uint64) (*pb.BeginAttemptResponse, error) {
	sent, last := 0, int64(0)
	for _, a := range row.Attempts {
		if a.LongCode && !a.Answered && within(tx, a.At, longCodeTTL) {
			return &pb.BeginAttemptResponse{LongId: a.Id}, nil
		}
		if a.LongCode {
			sent, last = sent+1, a.At
		}
	}
	if sent >= maxLongCodes && within(tx, last, longCodePause) {
		return nil, errTooMany()
	}
	row.Attempts = append(row.Attempts, &pb.Attempts_Attempt{Id: id, At: tx.Now().UnixMilli(), LongCode: true})
	row.Until = tx.Now().Add(day).UnixMilli()
	attempts.Put(tx, row)
	return &pb.BeginAttemptResponse{LongId: id}, nil
}

func errTooMany() error {
	return entity.Errorf(entity.Exhausted, "there were too many attempts; try again later, or on a device on which you have signed in before")
}

// try does not refuse a wrong guess, because a refused command would not count it.
func try(tx *entity.Tx, req *pb.TryCodeRequest) (*pb.TryCodeResponse, error) {
	row, resp := attempts.Edit(tx), &pb.TryCodeResponse{}
	switch i := slices.IndexFunc(row.Attempts, func(a *pb.Attempts_Attempt) bool { return a.Id == req.Id }); {
	case i < 0 || row.Attempts[i].WrongTries >= maxTries:
		return nil, entity.Errorf(entity.Expired, "this code does not work any more; ask for a new one")
	case req.Right:
		resp.First, row.Attempts[i].Answered = !row.Attempts[i].Answered, true
		if row.Attempts[i].LongCode { // It is unusual, and no carrier was asked just now about a new SIM card.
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
