package easemob

import (
	"maps"
	"slices"
	"time"

	"kith.example/actors/pb"
	"kith.example/internal/service/webhooks"
)

// bucketLayout is the format of a "date key", in UTC.
const bucketLayout = "200601021504"

func callbackRoutes() []route {
	return []route{
		{pattern: "GET callbacks/storage/info", serve: listCallbackBacklog},
		{pattern: "POST callbacks/storage/retry", serve: retryCallbacks},
	}
}

func listCallbackBacklog(r *request) (any, error) {
	if p := r.x.RequireScope(pb.Op_READ); p != nil {
		return nil, p.Err
	}
	callbacks, err := r.CallbackStatus(r.tenant.Number)
	sizes, replays := map[int64]int{}, map[int64]int{}
	for _, c := range callbacks {
		for bucket, events := range c.Pending {
			sizes[bucket] += events
			replays[bucket] = max(replays[bucket], c.Replays[bucket])
		}
	}
	data := []object{}
	for _, bucket := range slices.Sorted(maps.Keys(sizes)) {
		data = append(data, object{"date": time.Unix(bucket, 0).UTC().Format(bucketLayout), "size": sizes[bucket], "retry": replays[bucket]})
	}
	return &response{Path: "/callbacks", Data: data}, err
}

// retryCallbacks also succeeds for an empty bucket, because an automatic retry may have just emptied it.
func retryCallbacks(r *request) (any, error) {
	for _, scope := range []pb.Op_Scope{pb.Op_READ, pb.Op_SYSTEM} { // targetUrl receives message content.
		if p := r.x.RequireScope(scope); p != nil {
			return nil, p.Err
		}
	}
	var in struct {
		Date      text `json:"date"`
		TargetURL text `json:"targetUrl"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	at, err := time.Parse(bucketLayout, string(in.Date))
	if err != nil {
		return nil, illegalArgument("date must be a date key from callbacks/storage/info, such as 202109091440")
	}
	_, err = r.ReplayCallbacks(webhooks.Replay{Tenant: r.tenant.Number, Bucket: at.Truncate(webhooks.BucketSize), TargetURL: string(in.TargetURL)})
	return &response{Path: "/callbacks", Data: "success"}, err
}
