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
	About: "is how long an account is kept that nobody uses, unless its owner chooses another time. Then it is deleted as if they had done it. " +
		"chatters: 6 months."})

// People can choose from minIdleDays to maxIdleDays, as in Telegram.
const (
	minIdleDays = 30
	maxIdleDays = 730
)

// idleNotice is the time between AccountIdle and the deletion. 14 d: an app can write to the owner,
// and an operator has noticed if the clock was set wrong.
const idleNotice = 14 * day

func get(v *entity.View, _ *pb.GetAccountRequest) (*pb.GetAccountResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	account, _ := user.Accounts.Get(v)
	return &pb.GetAccountResponse{
		CreatedAt: account.GetCreatedAt(), IdleDays: inDays(idleLife(v, account)), DefaultIdleDays: inDays(defaultIdleTTL.Of(v)),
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
		return nil, entity.Errorf(entity.Invalid, "choose from %d to %d days", minIdleDays, maxIdleDays)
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

// idleLife returns how long the account is kept without use.
func idleLife(v entity.Viewer, account *pb.Account) time.Duration {
	if account.GetIdleDays() != 0 {
		return time.Duration(account.IdleDays) * day
	}
	return defaultIdleTTL.Of(v)
}

// recordActivity notes once a day that the account is used.
func recordActivity[M entity.Message](tx *entity.Tx, _ M) error {
	account, ok := user.Accounts.Get(tx)
	if ok && account.CreatedAt != 0 && account.ErasedAt == 0 && tx.Now().UnixMilli()-account.UsedAt >= day.Milliseconds() {
		touch(tx, user.Accounts.Edit(tx))
	}
	return nil
}

// beforeActAsUser keeps a user whom only the back end of an app uses. It does not say that the person is still here.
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

// touch stores that the account is used now, and sets the timer that deletes it.
func touch(tx *entity.Tx, account *pb.Account) {
	account.UsedAt, account.IdleSince = tx.Now().Truncate(day).UnixMilli(), 0
	user.Accounts.Put(tx, account)
	if kept := idleLife(tx, account); kept != policy.Unlimited {
		tx.TellAt(nil, tx.Now().Add(kept-idleNotice), &pb.ExpireIdleRequest{})
	} else {
		tx.CancelTimer(nil, &pb.ExpireIdleRequest{})
	}
}

// applyIdlePolicy applies another idle_account_ttl to somebody who may never connect again.
func applyIdlePolicy(tx *entity.Tx) {
	if account, _ := user.Accounts.Get(tx); account.GetCreatedAt() != 0 {
		tx.TellAt(nil, tx.Now(), &pb.ExpireIdleRequest{})
	}
}

// expireIdle runs twice: to warn, and to delete. It may run early, and the policy or the clock may have
// changed since the timer was set.
func expireIdle(tx *entity.Tx, req *pb.ExpireIdleRequest) (*pb.ExpireIdleResponse, error) {
	resp, account := &pb.ExpireIdleResponse{}, user.Accounts.Edit(tx)
	kept := idleLife(tx, account)
	if account.CreatedAt == 0 || kept == policy.Unlimited {
		return resp, nil
	}
	warnAt, warned := time.UnixMilli(max(account.UsedAt, account.ActedAt)).Add(kept-idleNotice), time.UnixMilli(account.IdleSince)
	switch now := tx.Now(); {
	case now.Before(warnAt):
		account.IdleSince = 0
		user.Accounts.Put(tx, account)
		tx.TellAt(nil, warnAt, req)
	case account.IdleSince == 0 || warned.After(now) || warned.Before(tx.RestoredAt()): // They may have come back after the backup.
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
