package accounts

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var defaultIdleTTL = policy.NewDuration("idle_account_ttl", policy.Unlimited, policy.Setting[time.Duration]{Min: 30 * day, Max: policy.Unlimited,
	Profiles: map[string]time.Duration{"chatters": 183 * day},
	Promised: map[string][2]time.Duration{"chatters": {183 * day, 730 * day}},
	About:    "is how long an account may be inactive before it is deleted automatically, unless its owner chooses a different period."})

// The range of inactivity limits that a user can choose, as in Telegram.
const (
	minIdleDays = 30
	maxIdleDays = 730
)

// idleNotice is the time between the AccountIdle warning and the deletion. It is long enough for an app to
// contact the owner, and for an operator to notice a wrong clock.
const idleNotice = 14 * day

func get(v *entity.View, _ *pb.GetAccountRequest) (*pb.GetAccountResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	account, _ := user.Accounts.Get(v)
	return &pb.GetAccountResponse{
		CreatedAt: account.GetCreatedAt(), IdleDays: inDays(idleTTL(v, account)), DefaultIdleDays: inDays(defaultIdleTTL.Of(v)),
	}, nil
}

func inDays(life time.Duration) uint32 {
	if life == policy.Unlimited {
		return 0
	}
	return uint32(life / day)
}

func setIdleDays(tx *entity.Tx, req *pb.SetIdleDaysRequest) (*pb.SetIdleDaysResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if req.Days != 0 && (req.Days < minIdleDays || req.Days > maxIdleDays) {
		return nil, errInvalidIdleDays.With(minIdleDays, maxIdleDays)
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	account := user.Accounts.Edit(tx)
	if account.IdleDays != req.Days {
		account.IdleDays = req.Days
		touch(tx, account)
	}
	return &pb.SetIdleDaysResponse{}, nil
}

// idleTTL returns how long the account may be inactive before it is deleted.
func idleTTL(v entity.Viewer, account *pb.Account) time.Duration {
	if account.GetIdleDays() != 0 {
		return time.Duration(account.IdleDays) * day
	}
	return defaultIdleTTL.Of(v)
}

// recordActivity updates the account's last-used time, at most once a day.
func recordActivity[M entity.Message](tx *entity.Tx, _ M) error {
	account, ok := user.Accounts.Get(tx)
	if ok && account.CreatedAt != 0 && account.ErasedAt == 0 && tx.Now().UnixMilli()-account.UsedAt >= day.Milliseconds() {
		touch(tx, user.Accounts.Edit(tx))
	}
	return nil
}

// beforeActAsUser prevents the deletion of an account that only the app's backend uses. It leaves UsedAt
// unchanged, because a backend call does not prove that the user is active.
func beforeActAsUser(tx *entity.Tx, _ *pb.ActAsUserRequest) error {
	if account, today := user.Accounts.Edit(tx), tx.Now().Truncate(day).UnixMilli(); account.ActedAt != today {
		account.ActedAt = today
		user.Accounts.Put(tx, account)
	}
	return nil
}

func onUserCreated(tx *entity.Tx, _ *pb.UserCreated) error {
	touch(tx, user.Accounts.Edit(tx))
	return nil
}

// touch marks the account as used today and resets its inactivity timer.
func touch(tx *entity.Tx, account *pb.Account) {
	account.UsedAt, account.IdleSince = tx.Now().Truncate(day).UnixMilli(), 0
	user.Accounts.Put(tx, account)
	if kept := idleTTL(tx, account); kept != policy.Unlimited {
		tx.TellAt(nil, tx.Now().Add(kept-idleNotice), &pb.ExpireIdleRequest{})
	} else {
		tx.CancelTimer(nil, &pb.ExpireIdleRequest{})
	}
}

// applyIdlePolicy applies a changed idle_account_ttl without waiting for the user to connect.
func applyIdlePolicy(tx *entity.Tx) {
	if account, _ := user.Accounts.Get(tx); account.GetCreatedAt() != 0 {
		tx.TellAt(nil, tx.Now(), &pb.ExpireIdleRequest{})
	}
}

// expireIdle warns the user on its first run, and deletes the account on its second. It recomputes both
// deadlines, because the timer may fire early and the policy or clock may have changed.
func expireIdle(tx *entity.Tx, req *pb.ExpireIdleRequest) (*pb.ExpireIdleResponse, error) {
	resp, account := &pb.ExpireIdleResponse{}, user.Accounts.Edit(tx)
	kept := idleTTL(tx, account)
	if account.CreatedAt == 0 || kept == policy.Unlimited {
		return resp, nil
	}
	warnAt, warned := time.UnixMilli(max(account.UsedAt, account.ActedAt)).Add(kept-idleNotice), time.UnixMilli(account.IdleSince)
	switch now := tx.Now(); {
	case now.Before(warnAt):
		account.IdleSince = 0
		user.Accounts.Put(tx, account)
		tx.TellAt(nil, warnAt, req)
	case account.IdleSince == 0 || warned.After(now) || warned.Before(tx.RestoredAt()): // A restore may have lost recent activity, so warn again.
		account.IdleSince = now.UnixMilli()
		user.Accounts.Put(tx, account)
		tx.Emit(&pb.AccountIdle{ErasedAt: now.Add(idleNotice).UnixMilli()})
		tx.TellAt(nil, now.Add(idleNotice), req)
	case now.Before(warned.Add(idleNotice)):
		tx.TellAt(nil, warned.Add(idleNotice), req)
	default:
		scheduleErasure(tx)
	}
	return resp, nil
}
