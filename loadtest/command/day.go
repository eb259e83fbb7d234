package command

import (
	"cmp"
	"fmt"

	"kith.example/loadtest"
)

// LoadDayCmd measures a mixed workload that models everyday use.
type LoadDayCmd struct {
	churnFlags
	nodeFlags
	ChatSizes loadtest.ChatSizes `placeholder:"SIZES" help:"Members per chat, from 2 to 500: one size, such as '3', or sizes with their shares of the messages, such as '2:70%,10:30%'. Replaces --members."`
	Members   int                `default:"200" help:"Number of members in the largest groups."`
	Groups    int                `default:"1" help:"Number of groups of each size per user."`

	Edits   float64 `help:"Edits per message sent, from 0 to 1."`
	Reads   float64 `default:"1.5" help:"Read receipts per message sent."`
	Typing  float64 `default:"1" help:"Typing indicators per message sent."`
	History float64 `default:"0.1" help:"History page loads per message sent."`

	BackendMessages float64 `help:"Share of the messages that a backend sends with a server key, from 0 to 1."`
	BackendChats    float64 `help:"Groups that a backend creates per message sent, from 0 to 1."`

	Overload bool `help:"Expect more load than the server can handle: count the requests that it rejects, and measure how fast it recovers. Implies --inflight 1."`
}

// Help returns the detailed help for `kith load day`.
func (LoadDayCmd) Help() string {
	return `Examples:

  kith load day --spawn --users 5000 --duration 1m
  kith load day --spawn --nodes 3 --gateways 2
  kith load day --spawn --chat-sizes 3 --edits 0.05 --backend-messages 0.1

By default, each user has four direct conversations, and groups in three sizes. Direct conversations get 60% of
the messages, groups of 5 get 25%, groups of 25 get 12%, and groups of --members get 3%. Message sizes range
from half to twice --size. The reported CPU time per message includes all other activity.`
}

const (
	// maxPerMessage is the upper limit for --reads, --typing and --history.
	maxPerMessage = 100
	// maxGroups is the upper limit for --groups.
	maxGroups = 20
)

// Run implements `kith load day`.
func (c *LoadDayCmd) Run() error {
	plan, err := c.churnPlan("day")
	if err = cmp.Or(err, c.allow(&c.loadFlags), c.checkMix()); err != nil {
		return err
	}
	plan.ChatSizes = c.ChatSizes
	if c.ChatSizes == nil {
		plan.Members = c.Members
	}
	plan.Groups = c.Groups
	plan.Edits = c.Edits
	plan.Reads = c.Reads
	plan.Typing = c.Typing
	plan.History = c.History
	plan.BackendMessages = c.BackendMessages
	plan.BackendChats = c.BackendChats
	if c.Overload {
		plan.Overload = true
		plan.InFlight = 1
	}
	if c.BackendMessages+c.BackendChats == 0 {
		return c.measure(plan, c.Users, loadtest.Day)
	}
	conns := 2 * loadtest.BackendConnections
	return c.measure(plan, c.Users, loadtest.Day, fmt.Sprint("http.max_conns=", conns), fmt.Sprint("http.max_conns_per_ip=", conns))
}

// checkMix validates the flags that describe the traffic.
func (c *LoadDayCmd) checkMix() error {
	if c.Overload && c.Edits+c.BackendMessages+c.BackendChats > 0 {
		return usage("--overload cannot be used with --edits, --backend-messages or --backend-chats")
	}
	return cmp.Or(
		checkRange("groups", c.Groups, 1, maxGroups),
		checkRange("edits", c.Edits, 0, 1),
		checkRange("reads", c.Reads, 0, maxPerMessage),
		checkRange("typing", c.Typing, 0, maxPerMessage),
		checkRange("history", c.History, 0, maxPerMessage),
		checkRange("backend-messages", c.BackendMessages, 0, 1),
		checkRange("backend-chats", c.BackendChats, 0, 1),
	)
}

func checkRange[T int | float64](flag string, value, least, most T) error {
	if value >= least && value <= most {
		return nil
	}
	return usage(fmt.Sprintf("--%s is %v; it must be from %v to %v", flag, value, least, most))
}
