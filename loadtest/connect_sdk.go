package loadtest

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/gateway/client/transport"
	"kith.example/loadtest/result"
)

// sdkReturnGoal is the target for the CPU time of a return with MaxDialogs chats, relative to one without chats.
const sdkReturnGoal = 1.5

// sdkReturns implements loginClients with clients that return as the SDKs do: with lazy_channels, an incremental
// Dialogs.Sync, and a TLS ticket.
type sdkReturns struct {
	*load
	phones           []*phone
	returns, resumed atomic.Int64
}

// measureSDKReturns repeats the rounds of Connect with sdkReturns, and adds the results to r.
func (pop *population) measureSDKReturns(ctx context.Context, r *Report) error {
	if err := pop.logOut(ctx); err != nil {
		return err
	}
	s := &sdkReturns{load: pop.load}
	for _, host := range pop.hosts {
		p, err := newPhone(pop.server, host.Name)
		if err != nil {
			return err
		}
		s.phones = append(s.phones, p)
	}
	defer s.logOut(ctx)
	if err := s.forEach(ctx, "first sync", len(s.phones), s.firstStart); err != nil {
		return err
	}
	cold, warm, err := pop.runRounds(ctx, s)
	if err != nil {
		return err
	}
	r.More.Row("SDK returns", result.Count("sdk_returns", "measured", s.returns.Load()))
	if s.server.TLS {
		r.More.Row("SDK returns", resumedShare(int(s.resumed.Load()), int(s.returns.Load())))
	}
	s.addCPU(r, "SDK return, cold cache", "", cold)
	s.addCPU(r, "SDK return, warm cache", "_again", warm)
	if s.plan.Profile == "" {
		return nil
	}
	extra := [2]loginStats{{took: cold[0].took, profile: s.plan.Profile + ".sdk-return"}}
	if err := pop.logAllIn(ctx, s, &extra, s.server.Restart); err != nil {
		return err
	}
	extra = [2]loginStats{{took: warm[0].took, profile: s.plan.Profile + ".sdk-return-again"}}
	return pop.logAllIn(ctx, s, &extra, nil)
}

// firstStart gives the nth phone a sync token and a TLS ticket.
func (s *sdkReturns) firstStart(ctx context.Context, n int) error {
	p := s.phones[n]
	if err := p.connect(ctx, s.server, transport.Config{}); err != nil {
		return err
	}
	chats := 0
	if n < s.plan.Users {
		chats = s.plan.Dialogs
	}
	_, err := p.firstSync(ctx, chats)
	return err
}

func (s *sdkReturns) logOut(context.Context) error {
	for _, p := range s.phones {
		p.disconnect()
	}
	return nil
}

func (s *sdkReturns) logIn(ctx context.Context, first int, _ *hdrhistogram.Histogram) error {
	return s.forEach(ctx, "returning", s.plan.Users, func(ctx context.Context, n int) error {
		p := s.phones[first+n]
		if err := p.connect(ctx, s.server, transport.Config{}); err != nil {
			return err
		}
		s.returns.Add(1)
		if p.resumed {
			s.resumed.Add(1)
		}
		changes, err := p.sync(ctx)
		for _, change := range changes {
			if len(change.Events) > 0 {
				return fmt.Errorf("%s synced events of conversation %d, which has not changed", p.name, change.Dialog.GetConversationId())
			}
		}
		return err
	})
}

func (s *sdkReturns) addCPU(r *Report, row, suffix string, halves [2]loginStats) {
	with := Micros(halves[0].cpu / time.Duration(halves[0].count))
	without := Micros(halves[1].cpu / time.Duration(halves[1].count))
	if with == 0 { // CPU usage is unknown without the internal listener.
		return
	}
	ratio := result.Ratio("sdk_return_ratio"+suffix, "ratio", with, without)
	if s.plan.Dialogs == MaxDialogs {
		ratio = ratio.WithGoal(sdkReturnGoal)
	}
	r.More.Row(row,
		result.CPU("cpu_per_sdk_return"+suffix, fmt.Sprintf("with %d chats", s.plan.Dialogs), with),
		result.CPU("cpu_per_empty_sdk_return"+suffix, "with none", without), ratio)
}
