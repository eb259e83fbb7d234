package metering

import (
	"context"
	"slices"
	"strconv"

	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
)

// warningPercent is the use of a quota at which warnings start.
const warningPercent = 80

// quotaKeys lists the policy keys of the quotas.
var quotaKeys = [...]string{
	"tenant_users", "tenant_groups", "tenant_file_bytes", "tenant_messages_per_day", "tenant_requests_per_minute", "tenant_connections",
}

// warnings holds the date of the last warning about each of quotaKeys. Only Run uses it.
type warnings [len(quotaKeys)]string

// Usage returns a tenant's usage for the last days, without its plan. The counts of this node are current,
// and those of other nodes are up to a minute old.
func (s *Service) Usage(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if _, err := s.flush(ctx, t, s.Now()); err != nil {
		return nil, err
	}
	return s.read(ctx, t, days)
}

// warn logs each quota that is nearly used up, once a day.
func (s *Service) warn(ctx context.Context, t *tenancy.Tenant) error {
	if !slices.ContainsFunc(quotaKeys[:], func(key string) bool { return limitOf(t, key) > 0 }) {
		return nil
	}
	u, err := s.read(ctx, t, 1)
	for i, q := range u.GetQuotas() {
		if warned, today := s.warned.Of(t), u.Days[0].Date; q.Warning && warned[i] != today {
			warned[i] = today
			s.Log.Warn("tenant is near a quota", "tenant", t.Name, "quota", q.Name, "used", q.Used, "limit", q.Limit)
		}
	}
	return err
}

func (s *Service) read(ctx context.Context, t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error) {
	stored, err := invoke.Await[*pb.MeteringDaysResponse](ctx, s.start(t, &pb.MeteringDaysRequest{Days: days}))
	if err != nil {
		return nil, err
	}
	counts, err := invoke.Await[*pb.DirectoryCountsResponse](ctx, s.start(t, &pb.DirectoryCountsRequest{}))
	if err != nil {
		return nil, err
	}
	u := &pb.TenantUsage{Days: stored.Days, Users: uint64(counts.Users), Groups: uint64(counts.Groups + counts.Rooms)}
	if u.FileBytes, err = s.fileBytes(ctx, t); err != nil {
		return nil, err
	}
	requests := uint64(t.Meter().RequestRate(s.RateNow()))
	for i, used := range [len(quotaKeys)]uint64{u.Users, u.Groups, u.FileBytes, u.Days[days-1].Messages, requests, stored.Connections} {
		limit := limitOf(t, quotaKeys[i])
		warning := limit > 0 && used*100/limit >= warningPercent
		u.Quotas = append(u.Quotas, &pb.TenantQuota{Name: quotaKeys[i], Used: used, Limit: limit, Warning: warning})
	}
	return u, nil
}

// fileBytes sums the shards of the blob index. There is one for each hexadecimal digit.
func (s *Service) fileBytes(ctx context.Context, t *tenancy.Tenant) (sum uint64, err error) {
	for digit := range int64(16) {
		req := &pb.GetBlobRequest{Shard: pb.BlobIndexShard(strconv.FormatInt(digit, 16))}
		shard, err := invoke.Await[*pb.GetBlobResponse](ctx, s.start(t, req))
		if err != nil {
			return 0, err
		}
		sum += shard.Bytes
	}
	return sum, nil
}

func limitOf(t *tenancy.Tenant, key string) uint64 {
	return uint64(policy.KeyOf(key).Value(t.Policy).(int))
}
