package inprocess

import (
	"fmt"
	"slices"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

const (
	// growthGoal is the target CPU per message on a large server, relative to the baseline.
	growthGoal = 1.2
	// busyAllowance is the factor by which entity memory may briefly exceed its limit. Entities with calls
	// in progress cannot be evicted, and eviction only runs after a commit.
	busyAllowance = 1.25
	// unevenAbove is the max/min ratio of the baseline measurements above which the report warns about
	// noise.
	unevenAbove = 1.15
)

// virtualCosts holds the results of the virtual workload. Each slice contains the CPU per message in µs,
// one value per measurement.
type virtualCosts struct {
	plan VirtualPlan

	young, few, fewRotating        []float64 // baseline
	busy, many, manyRotating, full []float64

	mostLoaded   int64 // peak entity memory in bytes, as estimated by the server
	estimated    int64 // estimated entity memory after the rotating round
	entitiesHeap int64 // measured entity memory after the rotating round
	sessionsHeap int64 // the rest of the heap
}

// report adds the metrics to r. It returns an error if entity memory exceeded its limit.
func (c *virtualCosts) report(r *loadtest.Report) error {
	p := c.plan
	number := func(n int) string { return result.Number(float64(n)) }
	compare := func(name, row, few string, small, large []float64) {
		if len(large) > 0 {
			r.More.Row(row, result.CPU(name+"_cpu", "CPU per message", mean(large)), result.CPU(name+"_base_cpu", "with "+few, mean(small)),
				result.Ratio(name+"_ratio", "ratio", mean(large), mean(small)).WithGoal(growthGoal).AsHeadline(row))
		}
	}
	r.More.Row("baseline", result.CPU("cpu_per_message", "CPU per message", mean(c.few)),
		result.Fact("small_spread", "max/min", slices.Max(c.few)/slices.Min(c.few), result.Times))
	compare("senders", number(p.Senders)+" active senders", number(p.FewSenders), c.few, c.busy)
	compare("users", number(p.Users)+" users, "+number(p.FewSenders)+" active", number(p.FewUsers), c.few, c.many)
	compare("wandering", number(p.Users)+" rotating users", number(p.FewUsers), c.fewRotating, c.manyRotating)
	compare("store", number(p.Stored)+" stored messages", number(p.FewStored), c.young, c.full)
	r.More.Row("entity memory", result.Cost("entities_most", "peak", float64(c.mostLoaded), result.Bytes),
		result.Fact("entities_bound", "limit", float64(p.EntityBytes), result.Bytes))
	if p.Users > 0 {
		r.More.Row("entity memory after rotation", result.Fact("entities_estimate", "estimate", float64(c.estimated), result.Bytes),
			result.Cost("entities_heap", "heap", float64(c.entitiesHeap), result.Bytes))
		r.More.Row("other heap", result.Cost("heap_per_user", "per signed-in user", float64(c.sessionsHeap)/float64(p.Users), result.Bytes))
	}
	r.Checked = append(r.Checked, "Every message was delivered exactly once and in order, and the sampled histories matched.")
	if slices.Max(c.few) > unevenAbove*slices.Min(c.few) {
		r.Warnings = append(r.Warnings, "The baseline varied during the run, so the ratios are unreliable. Other programs may have been using the machine.")
	}
	return c.checkBound(r)
}

func (c *virtualCosts) checkBound(r *loadtest.Report) error {
	bound := float64(c.plan.EntityBytes)
	most := float64(max(c.mostLoaded, c.entitiesHeap))
	switch {
	case most > busyAllowance*bound:
		return exit.Errorf(exit.Missed, "entity memory reached %s, exceeding the limit of %s", result.Bytes.Format(most), result.Bytes.Format(bound))
	case busyAllowance*float64(c.mostLoaded) < bound:
		r.Warnings = append(r.Warnings, "Entity memory stayed well below its limit, so eviction was not tested. Lower --entities.")
	default:
		r.Checked = append(r.Checked, fmt.Sprintf("Entity memory reached its limit and peaked at %.2f times the limit.", most/bound))
	}
	return nil
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}
