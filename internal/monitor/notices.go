package monitor

import (
	"fmt"
	"time"
)

// A Notice is a problem that needs the operator's attention.
type Notice struct {
	What   string    `json:"what"`
	Why    string    `json:"why"`
	Page   string    `json:"page,omitempty"` // the console page with details
	Tenant string    `json:"tenant,omitempty"`
	Since  time.Time `json:"since,omitzero"` // start of the problem, at most 1 hour ago
}

const (
	// BudgetMs is the p99 latency target for making a message durable, in milliseconds.
	BudgetMs = 50
	// hangsMs is how long a commit may run before the disk is considered unresponsive.
	hangsMs = 2000
	// commitsOfSend is the highest ratio of send latency to commit latency that the disk alone can
	// explain. A message waits for two commits (the one in progress and its own), and histogram bucketing
	// can double the ratio.
	commitsOfSend = 2 * 2
	// manyRefused is the number of rejected messages, with none accepted, that suggests a server problem
	// rather than a client error.
	manyRefused = 5
	// busyCores is the CPU utilization above which the CPU is considered saturated.
	busyCores = 0.85
)

// notices diagnoses slow messages, rejected messages and overload.
func (s Stats) notices() (all []Notice) {
	say := func(what, why, page string) { all = append(all, Notice{What: what, Why: why, Page: page}) }
	took := fmt.Sprintf("The p99 latency is %.0f ms. ", s[SendMs])
	switch idle, known := s[CoresIdle]; {
	case s[DiskHangsMs] > hangsMs:
		say(
			"The disk is not responding",
			fmt.Sprintf(
				"A write has been blocked for %.0f s. No writes are acknowledged until it completes.",
				s[DiskHangsMs]/1000,
			),
			"storage",
		)
	case s[SendMs] <= BudgetMs:
	case s[Stalls] > 0:
		say("Messages are slow: the store cannot keep up", took+"Writes are stalled by compaction. Use a faster disk or "+
			"increase storage.mem_table_bytes.", "storage")
	case s[CoresUsed] > busyCores*s[Cores] && s[Cores] > 0: // Check the CPU first, because saturation also slows commits.
		say("Messages are slow: the CPU is saturated", took+fmt.Sprintf("The server is using %.1f of %.0f cores.", s[CoresUsed], s[Cores]), "")
	case known && idle < 1-busyCores:
		say("Messages are slow: other programs are using the CPU", took+fmt.Sprintf("The machine has no idle CPU, and the server "+
			"is getting only %.1f cores.", s[CoresUsed]), "")
	case s[DiskWorstMs]*commitsOfSend > s[SendMs]:
		say("Messages are slow: high disk latency", took+fmt.Sprintf("The slowest write took up to %.0f ms, while a "+
			"healthy disk takes less than 5 ms. Check for other programs using the disk, or switch to a faster disk.", s[DiskWorstMs]), "storage")
	default:
		say("Messages are slow", took+"The disk and CPU look healthy. Check the machine's memory and any webhook that checks messages.", "webhooks")
	}
	if s[Refused] >= manyRefused && s[Messages] == 0 {
		say("All messages are being rejected", fmt.Sprintf("The last %.0f messages failed.", s[Refused]), "log")
	}
	if s[Overloaded] > 0 {
		say("The server is overloaded", fmt.Sprintf("It recently rejected %.0f calls. Clients will retry them.", s[Overloaded]), "")
	}
	return all
}

// fileTroubles lists the file storage problems that require operator action.
var fileTroubles = []struct{ problem, what, why, page string }{
	{"store_down", "Files could not be stored or read", "The file directory or S3 bucket returned errors. See the log for details.", "log"},
	{"disk_full", "Uploads were rejected: the disk is nearly full", "Free up space on the disk that holds files.dir.", "storage"},
	{"object_lost", "A file is missing", "A user requested a file that is no longer in storage. Run kith files check.", ""},
	{"scanner_down", "The file scanner is not responding", "Until a file is scanned, only its owner can download it.", ""},
}

// fileNotices reports file storage problems. snap should cover about an hour, because these problems
// surface only intermittently.
func (snap snapshot) fileNotices() (all []Notice) {
	for _, t := range fileTroubles {
		if n := snap.counters[fileProblems+" "+t.problem]; n > 0 {
			all = append(all, Notice{What: t.what, Why: fmt.Sprintf("%s Occurrences in the last hour: %.0f.", t.why, n), Page: t.page})
		}
	}
	return all
}

// relayNotices reports a call relay that reached its bandwidth limit. snap should cover about an hour.
func (snap snapshot) relayNotices() []Notice {
	dropped := snap.counters[relayDrops+" max_mbit"]
	if dropped == 0 {
		return nil
	}
	return []Notice{{What: "The call relay reached its bandwidth limit", Page: "calls",
		Why: fmt.Sprintf("Raise calls.max_mbit if your network allows it. Packets dropped in the last hour: %.0f.", dropped)}}
}
