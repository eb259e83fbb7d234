package inprocess

import (
	"fmt"
	"slices"

	"kith/loadtest"
	"kith/loadtest/exit"
	"kith/loadtest/result"
)

const (
	// growthGoal is how many times its cost on the small server a message may cost on a large one.
	growthGoal = 1.2
	// busyAllowance is how many times their bound the entities may take for a moment: those with calls in progress cannot be unloaded,
	// and the others only after a commit.
	busyAllowance = 1.25
	// unevenAbove is the ratio of the small server's highest and lowest cost from which the other ratios are in doubt.
	unevenAbove = 1.15
)

// virtualCosts is what a virtual load has found. The lists have the CPU time of a message in µs, for each measurement.
type virtualCosts struct {
	plan VirtualPlan

	young, few, fewRotating        []float64 // on the small server
	busy, many, manyRotating, full []float64

	mostLoaded   int64 // bytes of entities by the server's estimate, at any time
	estimated    int64 // the same after the wandering
	entitiesHeap int64 // what they really took then
	sessionsHeap int64 // the rest of the heap
}

// report adds the figures. It returns an error if the bound on the entities has not held.
func (c *virtualCosts) report(r *loadtest.Report) error {
	p, number := c.plan, func(n int) string { return result.Number(float64(n)) }
	compare := func(name, row, few string, small, large []float64) {
		if len(large) > 0 {
			r.More.Row(row, result.CPU(name+"_cpu", "CPU per message", mean(large)), result.CPU(name+"_base_cpu", "with "+few, mean(small)),
				result.Ratio(name+"_ratio", "ratio", mean(large), mean(small)).WithGoal(growthGoal).AsHeadline(row))
		}
	}
	r.More.Row("small server", result.CPU("cpu_per_message", "CPU per message", mean(c.few)),
		result.Fact("small_spread", "highest to lowest", slices.Max(c.few)/slices.Min(c.few), result.Times))
	compare("senders", number(p.Senders)+" active senders", number(p.FewSenders), c.few, c.busy)
	compare("users", number(p.Users)+" users, the same "+number(p.FewSenders)+" active", number(p.FewUsers), c.few, c.many)
	compare("wandering", number(p.Users)+" users who take turns", number(p.FewUsers), c.fewRotating, c.manyRotating)
	compare("store", number(p.Stored)+" stored messages", number(p.FewStored), c.young, c.full)
	r.More.Row("entities", result.Cost("entities_most", "at most", float64(c.mostLoaded), result.Bytes),
		result.Fact("entities_bound", "bound", float64(p.EntityBytes), result.Bytes))
	if p.Users > 0 {
		r.More.Row("entities after the turns", result.Fact("entities_estimate", "estimate", float64(c.estimated), result.Bytes),
			result.Cost("entities_heap", "heap", float64(c.entitiesHeap), result.Bytes))
		r.More.Row("other heap", result.Cost("heap_per_user", "per signed-in user", float64(c.sessionsHeap)/float64(p.Users), result.Bytes))
	}
	r.Checked = append(r.Checked, "Each message arrived once and in order, and the histories that were read back have them.")
	if slices.Max(c.few) > unevenAbove*slices.Min(c.few) {
		r.Warnings = append(r.Warnings, "The small server's cost has changed during the run, so the ratios are uncertain. Something else may have used the machine.")
	}
	return c.checkBound(r)
}

func (c *virtualCosts) checkBound(r *loadtest.Report) error {
	bound, most := float64(c.plan.EntityBytes), float64(max(c.mostLoaded, c.entitiesHeap))
	switch {
	case most > busyAllowance*bound:
		return exit.Errorf(exit.Missed, "the entities took %s, although their bound is %s", result.Bytes.Format(most), result.Bytes.Format(bound))
	case busyAllowance*float64(c.mostLoaded) < bound:
		r.Warnings = append(r.Warnings, "The entities never came near their bound, so it was not tested. Lower --entities.")
	default:
		r.Checked = append(r.Checked, fmt.Sprintf("The entities reached their bound, and never took more than %.2f times as much.", most/bound))
	}
	return nil
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}
