package monitor

import "fmt"

// A Notice is something that needs the operator.
type Notice struct {
	What string `json:"what"`
	Why  string `json:"why"`
	Page string `json:"page,omitempty"` // of the console, where there is more about it
}

const (
	// BudgetMs is how long 99 of 100 messages may take until they are durable.
	BudgetMs = 50
	// hangsMs is the time after which a commit is not merely slow.
	hangsMs = 2000
	// commitsOfSend: a message waits for the commit that is running, and then for its own. The buckets of
	// two histograms can double the ratio.
	commitsOfSend = 2 * 2
	// busyCores is the share of the cores above which calls wait for one.
	busyCores = 0.85
)

// notices says whether messages are slow, and why.
func (f Figures) notices() (all []Notice) {
	took := fmt.Sprintf("The slowest in a hundred take %.0f ms. ", f[SendMs])
	switch {
	case f[DiskHangsMs] > hangsMs:
		all = append(all, Notice{"The disk does not answer", fmt.Sprintf("A write has been waiting for %.0f s. Nothing is acknowledged until it ends.", f[DiskHangsMs]/1000), "storage"})
	case f[SendMs] <= BudgetMs:
	case f[Stalls] > 0:
		all = append(all, Notice{"Messages are slow: the store cannot keep up", took + "Writes wait while it sorts its files. A faster disk or a larger storage.mem_table_bytes helps.", "storage"})
	case f[CoresUsed] > busyCores*f[Cores] && f[Cores] > 0: // Then commits seem slow, too.
		all = append(all, Notice{"Messages are slow: the processor is busy", took + fmt.Sprintf("The server uses %.1f of %.0f cores.", f[CoresUsed], f[Cores]), ""})
	case f[DiskWorstMs]*commitsOfSend > f[SendMs]:
		all = append(all, Notice{"Messages are slow: they wait for the disk", took + fmt.Sprintf("The disk needs up to %.0f ms to make a write durable; a good one needs less than 5. Look for other programs that use it, or move to a faster one.", f[DiskWorstMs]), "storage"})
	default:
		all = append(all, Notice{"Messages are slow", took + "It is neither the disk nor this server's use of the processor. Look at other programs on the machine, and at a webhook that checks messages.", "webhooks"})
	}
	if f[Overloaded] > 0 {
		all = append(all, Notice{"The server is overloaded", fmt.Sprintf("It has just refused %.0f calls, which clients send again.", f[Overloaded]), ""})
	}
	return all
}
