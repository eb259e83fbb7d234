package entity

import (
	"time"

	"kith.example/actors/policy"
)

const day = 24 * time.Hour

// MaxPeople limits the user cards returned by one request. It matches Easemob's limit, and is more than
// fits on a screen.
const MaxPeople = 100

// Policy keys used by the kernel or shared by several packages.
var (
	RequestWindow = policy.NewDuration("request_window", day, policy.Setting[time.Duration]{Min: day, Max: 30 * day,
		About: "is how long a request can be retried safely with the same request id. The minimum is 24 hours, because a phone may be offline for a day."})
	RecoveryWindow = policy.NewDuration("recovery_window", 30*day, policy.Setting[time.Duration]{Min: day, Max: 366 * day,
		About: "is how long a log keeps changes (joins, edits, pins), and so how long a client can be offline and still recover."})
	MessageTTL = policy.NewDuration("message_ttl", policy.Unlimited, policy.Setting[time.Duration]{Min: day, Max: policy.Unlimited,
		Profiles: map[string]time.Duration{"easemob": 180 * day},
		Promised: map[string][2]time.Duration{"easemob": {3 * day, 180 * day}, "chatters": {policy.Unlimited, policy.Unlimited}},
		About: "is how long messages are stored. Expired messages are deleted for everyone within an hour. A conversation can set a shorter time. " +
			"The easemob profile uses 180 days, the longest retention that Easemob offers. In the chatters profile, messages never expire."})
	DeadLetterTTL = policy.NewDuration("dead_letter_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 90 * day,
		About: "is how long a failed background command is stored for replay. The default leaves time to deploy a fix."})

	// The minimums allow a Step to write a row and send a tell for each of 500 members.

	StepReads = policy.NewInt("step_reads", 10_000, policy.Setting[int]{Unit: "rows", Min: 2000, Max: 1_000_000,
		About: "limits the number of rows that one command or query reads. The default is enough to read each member of a group of 500 twice, " +
			"but not a large table. Reading 10,000 rows from disk takes about 0.2 s, during which the user or conversation handles no other command."})
	StepWrites = policy.NewInt("step_writes", 4_000, policy.Setting[int]{Unit: "rows", Min: 1000, Max: 100_000,
		About: "limits the number of rows that one command writes."})
	StepTells = policy.NewInt("step_tells", 1_000, policy.Setting[int]{Unit: "tells", Min: 1000, Max: 100_000,
		About: "limits the number of commands that one command sends to other users and conversations."})
	QueryAsks = policy.NewInt("query_asks", 4_000, policy.Setting[int]{Unit: "queries", Min: 200, Max: 100_000,
		About: "limits the number of queries that one request makes to other users and conversations, except for the cached queries of a user's own chats and contacts. step_reads applies to each query."})

	PageItems = policy.NewInt("page_items", 200, policy.Setting[int]{Unit: "items", Min: 1, Max: 1000,
		About: "limits the page size of lists such as members, devices and dialogs, but not of message history. 200 items are about 30 KB of JSON."})
	MaxChannels = policy.NewInt("max_channels", 200, policy.Setting[int]{Unit: "conversations", Min: 1, Max: 200,
		About: "limits the number of conversations that a connection is subscribed to automatically. The same limit applies to explicit subscriptions. " +
			"A reconnecting SDK sends about 70 bytes of JSON per conversation."})

	TokenLeeway = policy.NewDuration("token_leeway", 30*time.Second, policy.Setting[time.Duration]{Min: 0, Max: 5 * time.Minute,
		About: "is the allowed clock skew between the token issuer and this server. The default is ample with NTP. Client clocks do not matter."})
	TokenMaxTTL = policy.NewDuration("token_max_ttl", 30*day, policy.Setting[time.Duration]{Min: time.Minute, Max: 3660 * day,
		Profiles: map[string]time.Duration{"dev": 3660 * day, "bench": 3660 * day},
		About:    "limits the lifetime of a token, and therefore how long a stolen token works. Prefer tokens that last a few hours, and refresh them."})
)
