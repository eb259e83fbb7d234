package accounts

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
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

// idleWarnings returns how long before the deletion each AccountIdle warning is sent. The first leaves time to reach
// the owner, and for an operator to notice a wrong clock. It never comes in the first half of the inactivity limit.
func idleWarnings(ttl time.Duration) []time.Duration {
	return []time.Duration{min(30*day, ttl/2), 7 * day, day}
}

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
func recordActivity[M proto.Message](tx *entity.Tx, _ M) error {
	account, ok := user.Accounts.Get(tx)
	if ok && account.CreatedAt != 0 && account.ErasedAt == 0 && tx.Now().UnixMilli()-account.UsedAt >= day.Milliseconds() {
		touch(tx, user.Accounts.Edit(tx))
	}
	return nil
}

// recordUse counts any authenticated use of the account. See package activity.
//
// A forgotten bot or calendar subscription therefore keeps an account forever.
func recordUse(tx *entity.Tx, req *pb.RecordUseRequest) (*pb.RecordUseResponse, error) {
	if tx.Caller().Device == "" {
		return &pb.RecordUseResponse{}, recordAutomatedUse(tx, req)
	}
	return &pb.RecordUseResponse{}, recordActivity(tx, req)
}

// recordAutomatedUse prevents the deletion of an account that only software uses, such as the app's backend. It
// leaves UsedAt unchanged, because such a call does not prove that the user still has their phone number.
func recordAutomatedUse[M proto.Message](tx *entity.Tx, _ M) error {
	account := user.Accounts.Edit(tx)
	today := tx.Now().Truncate(day).UnixMilli()
	if account.CreatedAt != 0 && account.ErasedAt == 0 && account.ActedAt != today {
		account.ActedAt, account.IdleSince = today, 0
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
	account.UsedAt = tx.Now().Truncate(day).UnixMilli()
	account.IdleSince = 0
	user.Accounts.Put(tx, account)
	if kept := idleTTL(tx, account); kept != policy.Unlimited {
		tx.TellAt(nil, tx.Now().Add(kept-idleWarnings(kept)[0]), &pb.ExpireIdleRequest{})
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

// expireIdle sends the next warning, or deletes the account after the last one. Each wait starts at the previous
// warning, so downtime postpones the deletion instead of skipping warnings. It recomputes the deadline, because the
// timer may fire early and the policy or clock may have changed.
func expireIdle(tx *entity.Tx, req *pb.ExpireIdleRequest) (*pb.ExpireIdleResponse, error) {
	resp := &pb.ExpireIdleResponse{}
	account := user.Accounts.Edit(tx)
	kept := idleTTL(tx, account)
	if account.CreatedAt == 0 || kept == policy.Unlimited {
		return resp, nil
	}
	now := tx.Now()
	warned := time.UnixMilli(account.IdleSince)
	left := append(idleWarnings(kept), 0) // The time left at each warning, and at the deletion.
	due := time.UnixMilli(max(account.UsedAt, account.ActedAt)).Add(kept - left[0])
	if now.Before(due) || account.IdleSince == 0 || warned.After(now) || warned.Before(tx.RestoredAt()) { // A restore may have lost recent activity.
		account.IdleSince = 0
		account.IdleWarnings = 0
	}
	sent := int(account.IdleWarnings)
	if sent > 0 {
		due = warned.Add(left[sent-1] - left[sent])
	}
	switch {
	case now.Before(due):
		user.Accounts.Put(tx, account)
		tx.TellAt(nil, due, req)
	case left[sent] > 0:
		account.IdleSince = now.UnixMilli()
		account.IdleWarnings++
		user.Accounts.Put(tx, account)
		tx.Emit(&pb.AccountIdle{ErasedAt: now.Add(left[sent]).UnixMilli()})
		tx.TellAt(nil, now.Add(left[sent]-left[sent+1]), req)
	default:
		scheduleErasure(tx)
	}
	return resp, nil
}
