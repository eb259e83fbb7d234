package user

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// DailyQuota is the number of times that a user may do something per day. Its state is one time in
// Unix milliseconds: when the recorded usage stops counting.
//
// One entity checks the quota and another stores it, so concurrent calls can exceed it. The excess
// is charged to the following days.
type DailyQuota int

// maxQuotaDebt limits how far into the future usage can be charged. A later timestamp must come from a
// wrong clock.
const maxQuotaDebt = 30 * day

// Exhausted reports whether one more use would exceed the quota. until is the stored state.
func (r DailyQuota) Exhausted(now time.Time, until int64) bool {
	return r.Use(now, until) > now.Add(day).UnixMilli()
}

// Remaining returns the number of uses that are currently available.
func (r DailyQuota) Remaining(now time.Time, until int64) int {
	step := day.Milliseconds() / int64(r)
	return int(min(int64(r), max(0, (now.Add(day).UnixMilli()-r.Use(now, until)+step)/step)))
}

// Use returns the state to store after one more use.
func (r DailyQuota) Use(now time.Time, until int64) int64 { return r.UseMany(now, until, 1) }

// UseMany is like Use for n uses. A negative n refunds uses.
func (r DailyQuota) UseMany(now time.Time, until int64, n int) int64 {
	latest := now.Add(maxQuotaDebt).UnixMilli()
	if until < now.UnixMilli() || until > latest {
		until = now.UnixMilli()
	}
	return min(until+day.Milliseconds()*int64(n)/int64(r), latest)
}

// SpendQuota charges n uses to the caller's named daily quota, and returns false if it was already
// exhausted. The call that crosses the limit still succeeds, and server keys and bots are exempt. It runs on a
// conversation.
func SpendQuota(tx *entity.Tx, name string, r DailyQuota, n int) (ok bool, err error) {
	if n == 0 || tx.Caller().Key() != "" || entity.IsBot(tx.Caller().User) {
		return true, nil
	}
	spent, err := entity.Ask[*pb.QuotaUsedResponse](tx, &pb.QuotaUsedRequest{Name: name})
	if err != nil || r.Exhausted(tx.Now(), spent.CountsUntil) {
		return false, err
	}
	tx.Tell(tx.Caller().Ref(), &pb.SpendQuotaRequest{Name: name, PerDay: uint32(r), Count: uint32(n)})
	return true, nil
}

var quotaUsage = entity.TableBy[pb.DailyQuotaKey]()

// QuotaUsage returns the stored state of the named daily quota. It runs on the user's entity.
func QuotaUsage(v entity.Viewer, name string) (until int64) {
	row, _ := quotaUsage.Get(v, pb.DailyQuotaKey{Name: name})
	return row.GetCountsUntil()
}

// RecordQuotaUsage charges n uses to the named daily quota. It runs on the user's entity.
func RecordQuotaUsage(tx *entity.Tx, name string, r DailyQuota, n int) {
	quotaUsage.Put(tx, pb.DailyQuotaKey{Name: name}, &pb.DailyQuota{CountsUntil: r.UseMany(tx.Now(), QuotaUsage(tx, name), n)})
}
