package entity

import (
	"time"

	"kith/actors/policy"
)

const day = 24 * time.Hour

// MaxPeople bounds the people whose cards one request may get. 100, as in Easemob: more than one
// screen shows.
const MaxPeople = 100

// The policy keys of the kernel, and those that are used in several packages.
var (
	RequestWindow = policy.NewDuration("request_window", day, policy.Setting[time.Duration]{Min: day, Max: 30 * day,
		About: "is how long the result of a request id is stored. 24 h at least: a phone may be offline for a day."})
	RecoveryWindow = policy.NewDuration("recovery_window", 30*day, policy.Setting[time.Duration]{Min: day, Max: 366 * day,
		About: "is how long a log keeps changes (joins, edits, pins), and so how long a client can be offline and still recover."})
	MessageTTL = policy.NewDuration("message_ttl", policy.Unlimited, policy.Setting[time.Duration]{Min: day, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 180 * day},
		Promised: map[string][2]time.Duration{"easemob": {3 * day, 180 * day}, "chatters": {policy.Unlimited, policy.Unlimited}},
		About: "is how long messages are kept; then they are deleted for everybody, within an hour. Conversations can choose less. " +
			"easemob: 180 d, the longest time of its plans; chatters: until people delete them."})
	DeadLetterTTL = policy.NewDuration("dead_letter_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 90 * day,
		About: "is how long a command that could not be run is kept, so that it can be replayed. 30 d: enough for a new version that can run it."})

	// The smallest values still let a Step write a row for each of 500 members and send each
	// a tell.

	StepReads = policy.NewInt("step_reads", 10_000, policy.Setting[int]{Unit: "rows", Min: 2000, Max: 1_000_000,
		About: "bounds the rows that one command or query reads. 10,000: enough to read each member of a group of 500 twice, " +
			"but not a large table. Reading so many from the disk takes about 0.2 s, during which the user or conversation handles no other command."})
	StepWrites = policy.NewInt("step_writes", 4_000, policy.Setting[int]{Unit: "rows", Min: 1000, Max: 100_000,
		About: "bounds the rows that one command writes."})
	StepTells = policy.NewInt("step_tells", 1_000, policy.Setting[int]{Unit: "tells", Min: 1000, Max: 100_000,
		About: "bounds the commands that one command sends to other users and conversations."})
	QueryAsks = policy.NewInt("query_asks", 4_000, policy.Setting[int]{Unit: "queries", Min: 200, Max: 100_000,
		About: "bounds the queries that one request makes to other users and conversations, each within step_reads. 4,000: a list of as many dialogs."})

	PageItems = policy.NewInt("page_items", 200, policy.Setting[int]{Unit: "items", Min: 1, Max: 1000,
		About: "bounds one page of all lists except history (members, devices, dialogs). 200: about 30 KB of JSON."})
	MaxChannels = policy.NewInt("max_channels", 200, policy.Setting[int]{Unit: "conversations", Min: 1, Max: 200,
		About: "bounds the conversations whose events a connection receives automatically, and also those that it subscribes to. " +
			"200: an SDK sends a position for each when it reconnects, about 70 bytes of JSON."})

	TokenLeeway = policy.NewDuration("token_leeway", 30*time.Second, policy.Setting[time.Duration]{Min: 0, Max: 5 * time.Minute,
		About: "is how much the clock of the server that issues tokens may differ from this one. 30 s: NTP is far more exact, and the clocks of phones do not matter."})
	TokenMaxTTL = policy.NewDuration("token_max_ttl", 30*day, policy.Setting[time.Duration]{Min: time.Minute, Max: 3660 * day,
		Profiles: map[string]time.Duration{"dev": 3660 * day, "bench": 3660 * day},
		About:    "bounds the lifetime of tokens. 30 d: a stolen token works no longer than this. Tokens of a few hours that are refreshed are better."})
)
