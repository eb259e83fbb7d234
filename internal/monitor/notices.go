package monitor

import (
	"fmt"
	"time"
)

// A Notice is something that needs the operator.
type Notice struct {
	What   string    `json:"what"`
	Why    string    `json:"why"`
	Page   string    `json:"page,omitempty"` // of the console, where there is more about it
	Tenant string    `json:"tenant,omitempty"`
	Since  time.Time `json:"since,omitzero"` // at least: only the last hour is searched
}

const (
	// BudgetMs is how long 99 of 100 messages may take until they are durable.
	BudgetMs = 50
	// hangsMs is the time after which a commit is not merely slow.
	hangsMs = 2000
	// commitsOfSend: a message waits for the commit that is running, and then for its own. The buckets of
	// two histograms can double the ratio.
	commitsOfSend = 2 * 2
	// manyRefused messages, without one that was accepted, are more than somebody's mistake.
	manyRefused = 5
	// busyCores is the share of the cores above which calls wait for one.
	busyCores = 0.85
)

// notices says whether messages are slow, and why.
func (s Stats) notices() (all []Notice) {
	say := func(what, why, page string) { all = append(all, Notice{What: what, Why: why, Page: page}) }
	took := fmt.Sprintf("The slowest in a hundred take %.0f ms. ", s[SendMs])
	switch idle, known := s[CoresIdle]; {
	case s[DiskHangsMs] > hangsMs:
		say("The disk does not answer", fmt.Sprintf("A write has been waiting for %.0f s. Nothing is acknowledged until it ends.", s[DiskHangsMs]/1000), "storage")
	case s[SendMs] <= BudgetMs:
	case s[Stalls] > 0:
		say("Messages are slow: the store cannot keep up", took+"Writes wait while it sorts its files. A faster disk or a larger storage.mem_table_bytes helps.", "storage")
	case s[CoresUsed] > busyCores*s[Cores] && s[Cores] > 0: // Then commits seem slow, too.
		say("Messages are slow: the processor is busy", took+fmt.Sprintf("The server uses %.1f of %.0f cores.", s[CoresUsed], s[Cores]), "")
	case known && idle < 1-busyCores:
		say("Messages are slow: other programs keep the processor busy", took+fmt.Sprintf("No core of the machine is idle, and the server gets %.1f of them.", s[CoresUsed]), "")
	case s[DiskWorstMs]*commitsOfSend > s[SendMs]:
		say("Messages are slow: they wait for the disk", took+fmt.Sprintf("The slowest write took up to %.0f ms; a good disk needs less than 5. Look for other programs that use it, or move to a faster one.", s[DiskWorstMs]), "storage")
	default:
		say("Messages are slow", took+"It is neither the disk nor the processor. Look at the machine's memory, and at a webhook that checks messages.", "webhooks")
	}
	if s[Refused] >= manyRefused && s[Messages] == 0 {
		say("All messages are refused", fmt.Sprintf("None of the last %.0f was accepted.", s[Refused]), "log")
	}
	if s[Overloaded] > 0 {
		say("The server is overloaded", fmt.Sprintf("It has just refused %.0f calls, which clients send again.", s[Overloaded]), "")
	}
	return all
}

// fileTroubles are the problems with files that only the operator can repair.
var fileTroubles = []struct{ problem, what, why, page string }{
	{"store_down", "Files could not be stored or read", "The folder or the bucket has failed. The log says why.", "log"},
	{"disk_full", "Uploads were refused: the disk is nearly full", "Make room on the disk of files.dir.", "storage"},
	{"object_lost", "A file is lost", "Somebody has asked for bytes that are missing. Run kith files check.", ""},
	{"scanner_down", "Files have waited for the scanner", "It has not given a verdict. Until it does, only their owners can fetch them.", ""},
}

// fileNotices is for a reading of about an hour, because a lost file or a silent scanner shows only now and then.
func (snap snapshot) fileNotices() (all []Notice) {
	for _, t := range fileTroubles {
		if n := snap.counters[fileProblems+" "+t.problem]; n > 0 {
			all = append(all, Notice{What: t.what, Why: fmt.Sprintf("%s Times in the last hour: %.0f.", t.why, n), Page: t.page})
		}
	}
	return all
}
