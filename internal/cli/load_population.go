package cli

import (
	"fmt"
	"time"

	"kith/loadtest"
)

// LoadConnectCmd measures logins.
type LoadConnectCmd struct {
	loadFlags
	protocolFlag
	Users   int           `default:"2000" help:"Number of users who return with their conversations. As many have none."`
	Dialogs int           `default:"50" help:"Number of direct conversations of each who returns."`
	Rounds  int           `default:"3" help:"How often all log in after a restart, and then soon again."`
	Warmup  time.Duration `default:"1s" help:"Pause before and after the logins. What the server does in the one after them counts."`
}

// Help is what `kith load connect --help` says below its first line.
func (LoadConnectCmd) Help() string {
	return `Examples:

  kith load connect --spawn
  kith load connect --spawn --tls --dialogs 200

People and conversations are made first, and are not measured. A login includes the connection, the token, and the reply with
all positions. With --spawn each round begins with a restart. A conversation that is not recovered sets the exit code to 1.
--profile FILE adds a round, and writes FILE.login and FILE.return.`
}

// Run measures.
func (c *LoadConnectCmd) Run() error {
	if c.Rounds < 1 || c.Warmup < 0 {
		return usage("--rounds must be at least 1, and --warmup not negative")
	}
	plan := loadtest.Plan{Kind: "connect", Users: c.Users, Dialogs: c.Dialogs, Rounds: c.Rounds, Warmup: c.Warmup, Codec: c.codec()}
	return c.measure(plan, 2*c.Users, loadtest.Connect)
}

// openPlan is plan for the loads that have no closed loop: there, senders would wait for those who are away.
func (f messageFlags) openPlan(kind string, away time.Duration) (loadtest.Plan, error) {
	plan, err := f.plan(kind)
	if plan.Away = away; err == nil && (f.Rate < 1 || away < 0) {
		return plan, usage(fmt.Sprintf("--rate must be at least 1, because the load %s has no closed loop, and --away not negative", kind))
	}
	return plan, err
}

// LoadStormCmd measures how people come back after they were all cut off.
type LoadStormCmd struct {
	loadFlags
	messageFlags
	Users      int           `default:"10000" help:"Number of users who are cut off. Each four have a group with one more, who stays and writes."`
	Bystanders int           `default:"400" help:"Number of users who stay, and write to each other in pairs."`
	Away       time.Duration `default:"5s" help:"Time after which all come back at once."`
}

// Help is what `kith load storm --help` says below its first line.
func (LoadStormCmd) Help() string {
	return `Examples:

  kith load storm --spawn --slo 'all_back<10s,p99<1s'

The connections are reset when the measurement begins, which lasts at least until all are back. Half of the messages go to the
groups, and must be recovered. The other half are those of the bystanders, and the latencies are theirs.`
}

// Run measures.
func (c *LoadStormCmd) Run() error {
	plan, err := c.openPlan("storm", c.Away)
	if err != nil {
		return err
	}
	plan.Users, plan.Bystanders = c.Users, c.Bystanders
	return c.measure(plan, loadtest.StormConnections(plan), loadtest.Storm)
}

// churnFlags are the flags of the loads whose users disconnect and reconnect.
type churnFlags struct {
	loadFlags
	messageFlags
	Users int           `default:"2000" help:"Number of users."`
	Churn int           `default:"100" help:"Number of people who leave each second. As many come back."`
	Away  time.Duration `default:"2s" help:"How long each stays away."`
}

func (f churnFlags) churnPlan(kind string) (loadtest.Plan, error) {
	if f.Churn < 0 || f.Churn > loadtest.MaxRate {
		return loadtest.Plan{}, usage(fmt.Sprintf("--churn must be from 0 to %d", loadtest.MaxRate))
	}
	plan, err := f.openPlan(kind, f.Away)
	plan.Users, plan.Churn = f.Users, f.Churn
	return plan, err
}

// LoadChurnCmd measures pairs while people come and go.
type LoadChurnCmd struct{ churnFlags }

// Help is what `kith load churn --help` says below its first line.
func (LoadChurnCmd) Help() string {
	return `Examples:

  kith load churn --spawn --churn 500 --away 1s

People write to each other in pairs, also to those who are away. What somebody has missed has no latency, but it must be
recovered: back_p99 is the time from their wish to connect until they have all of it.`
}

// Run measures.
func (c *LoadChurnCmd) Run() error {
	plan, err := c.churnPlan("churn")
	if err != nil {
		return err
	}
	return c.measure(plan, c.Users, loadtest.Churn)
}

// LoadDayCmd measures the mixed day of a town.
type LoadDayCmd struct {
	churnFlags
	Members int     `default:"200" help:"Number of members of the largest groups."`
	Reads   float64 `default:"1.5" help:"For each message, how often somebody marks a conversation as read."`
	Typing  float64 `default:"1" help:"For each message, how often somebody types."`
	History float64 `default:"0.1" help:"For each message, how often somebody loads a page of history."`
}

// Help is what `kith load day --help` says below its first line.
func (LoadDayCmd) Help() string {
	return `Examples:

  kith load day --spawn --users 5000 --duration 1m

Everybody has four direct conversations, and groups of 5, 25 and --members, on one connection. These get 60, 25, 12 and 3 % of
the messages, whose texts have from half to twice --size. The server's CPU for a message includes all else that people do.`
}

// maxPerMessage bounds the other calls of one kind for each message of a day.
const maxPerMessage = 100

// Run measures.
func (c *LoadDayCmd) Run() error {
	plan, err := c.churnPlan("day")
	if err != nil {
		return err
	}
	if fine := min(c.Reads, c.Typing, c.History) >= 0 && max(c.Reads, c.Typing, c.History) <= maxPerMessage; !fine {
		return usage(fmt.Sprintf("--reads, --typing and --history must be from 0 to %d", maxPerMessage))
	}
	plan.Members, plan.Reads, plan.Typing, plan.History = c.Members, c.Reads, c.Typing, c.History
	return c.measure(plan, c.Users, loadtest.Day)
}
