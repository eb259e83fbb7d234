package features

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
	"kith.example/loadtest"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// noisyTenant is the name of the tenant that exceeds its quota.
	noisyTenant = "noisy"
	// overloadFactor is the noisy tenant's request rate as a multiple of its limit.
	overloadFactor = 100
	// floodBatch limits the noisy tenant's requests per frame.
	floodBatch = 10
	// floodTick is the interval between the noisy tenant's bursts of requests.
	floodTick = 10 * time.Millisecond
	// neighborGoal is the percentage of its rate that the neighbor should keep.
	neighborGoal = 80
)

// A TenantsReport holds the results of the tenants workload. All rates are per second.
type TenantsReport struct {
	Alone    float64 `json:"neighbor_rate_alone"`
	Flooded  float64 `json:"neighbor_rate_flooded"`
	Limit    int     `json:"noisy_limit"`
	Offered  float64 `json:"noisy_offered"`
	Accepted float64 `json:"noisy_accepted"`
}

// Checked implements loadtest.Details.
func (*TenantsReport) Checked() string {
	return "Each of the neighbor's messages arrived exactly once and in order."
}

// Figures implements loadtest.Details.
func (r *TenantsReport) Figures(all *result.Figures) {
	all.Row("noisy tenant, per second", result.Count("noisy_limit", "limit", r.Limit),
		result.Fact("noisy_offered", "sent", r.Offered, result.Things), result.Fact("noisy_accepted", "accepted", r.Accepted, result.Things))
	all.Row("neighbor, per second", result.Count("rate_alone", "alone", int(r.Alone)), result.Count("rate_flooded", "during the flood", int(r.Flooded)),
		result.Gain("rate_kept", "kept", 100*r.Flooded/max(r.Alone, 1), result.Percent).WithGoal(neighborGoal).AsHeadline("rate that the neighbor keeps"))
}

// NoisyTenantSettings returns the server settings that Tenants needs. limit is in requests per second.
func NoisyTenantSettings(limit int) []string {
	return []string{"tenants." + noisyTenant + ".profile=bench", fmt.Sprint("tenants."+noisyTenant+".policy.tenant_requests_per_minute=", 60*limit)}
}

// Tenants measures the message rate of p.Users users: alone, and while another tenant sends 100 times its
// limit of p.Rate requests per second. It measures alone before and after the flood, so that drift cancels out.
func Tenants(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (_ *loadtest.Report, err error) {
	noisy := *s
	f := new(flood)
	if noisy.Token, err = s.TokensOf(noisyTenant); err != nil {
		return nil, err
	}
	defer f.close()
	if err := f.connect(ctx, &noisy, 0); err != nil {
		return nil, err
	}
	r := &TenantsReport{Limit: p.Rate}
	neighbor := p
	neighbor.Kind = "direct"
	neighbor.Rate = 0
	neighbor.InFlight = 1
	neighbor.Size = 100
	neighbor.Codec = simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	measure := func(mean *float64) error {
		report, err := loadtest.Direct(ctx, s, neighbor)
		if err == nil {
			*mean += *report.Rate / 2
		}
		return err
	}
	if err := measure(&r.Alone); err != nil {
		return nil, err
	}
	if err := f.during(ctx, s.URL, r, func() error { return errors.Join(measure(&r.Flooded), measure(&r.Flooded)) }); err != nil {
		return nil, err
	}
	if err := measure(&r.Alone); err != nil {
		return nil, err
	}
	return p.Report(ctx, s, r)
}

// A flood sends the noisy tenant's messages without waiting for replies. It writes and counts raw frames,
// because a full client would take more CPU time from the shared machine than the server's rejections do.
type flood struct {
	userPair
	conn               *websocket.Conn
	pinged             atomic.Bool // a pong is due
	accepted, rejected atomic.Int64
}

// during floods the server at url while measure runs, and sets the noisy tenant's rates in r.
func (f *flood) during(ctx context.Context, url string, r *TenantsReport, measure func() error) (err error) {
	if f.conn, _, err = websocket.DefaultDialer.DialContext(ctx, url, nil); err != nil {
		return fmt.Errorf("connect as the noisy tenant: %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer f.conn.Close() //nolint:errcheck // This only ends the goroutines.
	defer cancel(nil)
	if err := f.conn.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, `{"id":1,"connect":{"token":%q}}`, f.tokens[0])); err != nil {
		return err
	}
	if _, _, err := f.conn.ReadMessage(); err != nil {
		return err
	}
	wg.Go(func() { cancel(f.countReplies()) })
	wg.Go(func() { cancel(f.sendAt(ctx, overloadFactor*r.Limit)) })
	for f.rejected.Load() == 0 && ctx.Err() == nil { // Wait until the quota's burst is used up.
		time.Sleep(floodTick)
	}
	f.accepted.Store(0)
	f.rejected.Store(0)
	began := time.Now()
	err = measure()
	seconds := time.Since(began).Seconds()
	r.Offered = float64(f.accepted.Load()+f.rejected.Load()) / seconds
	r.Accepted = float64(f.accepted.Load()) / seconds
	return cmp.Or(context.Cause(ctx), err)
}

// sendAt sends rate requests per second until ctx ends. Requests that are due together share a frame.
func (f *flood) sendAt(ctx context.Context, rate int) error {
	const request = `{"id":%d,"rpc":{"method":"Messages.Send","data":{"conversation_id":%d,"content":{"text":{"text":"flood"}}}}}` + "\n"
	var frame []byte
	for began, sent := time.Now(), 0; ctx.Err() == nil; time.Sleep(floodTick) {
		for due := int(time.Since(began).Seconds() * float64(rate)); sent < due; frame = frame[:0] {
			for range min(due-sent, floodBatch) {
				sent++
				frame = fmt.Appendf(frame, request, sent+1, f.conversation)
			}
			if f.pinged.Swap(false) {
				frame = append(frame, "{}"...)
			}
			if err := f.conn.WriteMessage(websocket.TextMessage, frame); err != nil {
				return fmt.Errorf("send as the noisy tenant: %w", err)
			}
		}
	}
	return nil
}

// countReplies counts the accepted and rejected requests until the connection closes.
func (f *flood) countReplies() error {
	for {
		_, frame, err := f.conn.ReadMessage()
		switch {
		case err != nil:
			return fmt.Errorf("read as the noisy tenant: %w", err)
		case string(frame) == "{}":
			f.pinged.Store(true)
		case bytes.Contains(frame, []byte(ratelimit.ErrTenantRateLimited.Reason)):
			f.rejected.Add(1)
		case bytes.Contains(frame, []byte(`"rpc":`)):
			f.accepted.Add(1)
		}
	}
}
