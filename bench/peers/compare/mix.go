package compare

import (
	"fmt"
	"slices"

	"kith.example/bench/peers/servers"
	"kith.example/loadtest"
	"kith.example/loadtest/plot"
	"kith.example/loadtest/result"
)

const (
	mixKey = "mix"
	// mixMembers and mixInFlight are the defaults of `kith load day`.
	mixMembers, mixInFlight = 200, 8
	// minMixUsers is enough for each user to have four direct conversations.
	minMixUsers = 6

	// A server fell behind if it acknowledged less than minRateShare of the scheduled rate, or if its median
	// delivery took more than maxMedianMs.
	minRateShare, maxMedianMs = 0.95, 1000

	// floorRatio names the metric that addFloorRatios adds.
	floorRatio = "cpu_to_floor"
)

var (
	mixCPU    = column{"cpu_per_message", "CPU per message", result.Lower, "CPU per message, mix"}
	mixMemory = column{"memory", "memory", result.Lower, "Memory, mix"}
)

// MixSVG renders the CPU and memory of the mix as a small chart. It returns nil if the mix was not run.
func (c *Comparison) MixSVG() []byte {
	i := slices.IndexFunc(c.Loads, func(l Load) bool { return l.Key == mixKey })
	if i < 0 {
		return nil
	}
	l := c.Loads[i]
	cpu := c.bars(l, mixCPU)
	cpu.Title = "Server CPU per message"
	memory := c.bars(l, mixMemory)
	memory.Title = "Server memory"
	return plot.Bars{
		Title:  l.Title,
		Note:   fmt.Sprintf("Direct chats and groups of up to %d members. Every delivery is verified.", l.plan.Members),
		Groups: []plot.Group{cpu, memory},
		Footer: "The floor only appends messages to a file, fsyncs it, and writes to the members' sockets. " +
			"Its memory is mostly the load testing program that hosts it.",
	}.SVG(plotWidth)
}

// mix returns the message traffic of `kith load day`.
func (s Sizes) mix() Load {
	p := loadtest.Plan{
		Kind: mixKey, Users: s.MixUsers, Members: min(mixMembers, s.MixUsers), Rate: s.MixRate, InFlight: mixInFlight,
		Size: s.Size, Duration: s.MixDuration, Warmup: s.MixWarmup,
	}
	title := fmt.Sprintf("Chat mix of %s users, %s messages per second", result.Number(float64(p.Users)), result.Number(float64(p.Rate)))
	return Load{
		Key: mixKey, Title: title, Plan: p.String(), Rounds: s.Rounds, plan: p, run: loadtest.Mix, columns: []column{
			mixCPU, {floorRatio, "ratio to floor", result.Lower, ""}, mixMemory, {"rate", "messages", result.Higher, ""},
			{"p50", "p50", result.Lower, ""}, {"p99", "p99", result.Lower, ""}, {"ack_p99", "ack p99", result.Lower, ""},
		},
	}
}

// describeLag explains how a server fell behind the schedule of the mix. It returns "" if the server kept up.
func describeLag(l Load, r *loadtest.Report) string {
	switch {
	case l.Key != mixKey:
		return ""
	case *r.Rate < minRateShare*float64(l.plan.Rate):
		return fmt.Sprintf("it acknowledged %.0f of %d messages per second", *r.Rate, l.plan.Rate)
	case *r.E2EP50Ms > maxMedianMs:
		return "the median delivery took " + result.Milliseconds.Format(*r.E2EP50Ms)
	case r.Schedule.Unsent > 0:
		return fmt.Sprintf("%d scheduled messages could not be sent", r.Schedule.Unsent)
	}
	return ""
}

// addFloorRatios divides each server's CPU per message by the floor's in the same round. It does nothing unless
// the floor kept up in all rounds.
func (c *Comparison) addFloorRatios(l Load) {
	i := slices.IndexFunc(c.Entries, func(e *Entry) bool { return e.Key == servers.FloorKey })
	if i < 0 || c.Entries[i].failed(l) || c.Entries[i].fellBehind(l) {
		return
	}
	floor := c.Entries[i].Outcomes[l.Key]
	for _, e := range c.Entries {
		o := e.Outcomes[l.Key]
		if o == nil || e.failed(l) {
			continue
		}
		for round := range o.Rounds {
			base, _ := floor.Rounds[round].Find(mixCPU.figure) // Row omits a division by zero.
			if own, ok := o.Rounds[round].Find(mixCPU.figure); ok {
				o.Rounds[round].Row(own.Row, result.Ratio(floorRatio, "ratio to floor", own.Value, base.Value))
			}
		}
		o.Medians = medians(o.Rounds)
	}
}
