package command

import (
	"fmt"
	"time"

	"kith.example/loadtest"
)

// LoadConnectCmd measures connection setup and recovery.
type LoadConnectCmd struct {
	loadFlags
	protocolFlag
	Users   int           `default:"2000" help:"Number of users with conversations to recover. An equal number connect without any."`
	Dialogs int           `default:"50" help:"Number of direct conversations per returning user."`
	Rounds  int           `default:"3" help:"Number of rounds. In each round, all users connect after a restart and then reconnect."`
	Warmup  time.Duration `default:"1s" help:"Pause before and after connecting. Server work during the second pause is included in the result."`
}

// Help returns the detailed help for `kith load connect`.
func (LoadConnectCmd) Help() string {
	return `Examples:

  kith load connect --spawn
  kith load connect --spawn --tls --dialogs 200

Users and conversations are created before the measurement. Each login covers connecting, authenticating and
receiving the positions of all conversations. With --spawn, the server restarts before each round. The exit
code is 1 if a conversation is not recovered. --profile FILE adds a round and writes FILE.login and
FILE.return.

The rounds are then repeated as the SDKs return: with lazy_channels, an incremental Dialogs.Sync and, with
--tls, a resumed session. sdk_return_ratio compares a return with --dialogs chats to one with none. These
rounds always use protobuf over WebSocket. Their profiles are FILE.sdk-return and FILE.sdk-return-again.`
}

// Run implements `kith load connect`.
func (c *LoadConnectCmd) Run() error {
	if c.Rounds < 1 || c.Warmup < 0 {
		return usage("--rounds must be at least 1, and --warmup must not be negative")
	}
	plan := loadtest.Plan{Kind: "connect", Users: c.Users, Dialogs: c.Dialogs, Rounds: c.Rounds, Warmup: c.Warmup, Codec: c.codec()}
	return c.measure(plan, 2*c.Users, loadtest.Connect)
}

// openPlan is like plan, but requires an open loop. In a closed loop, senders would block on offline
// recipients.
func (f messageFlags) openPlan(kind string, away time.Duration) (loadtest.Plan, error) {
	plan, err := f.plan(kind)
	plan.Away = away
	if err == nil && (f.Rate < 1 || away < 0) {
		return plan, usage(fmt.Sprintf("--rate must be at least 1 because the %s test has no closed loop, and --away must not be negative", kind))
	}
	return plan, err
}

// LoadStormCmd measures recovery after many users disconnect and reconnect at once.
type LoadStormCmd struct {
	loadFlags
	messageFlags
	Users      int           `default:"10000" help:"Number of users to disconnect. Each group has four of them, plus one sender who stays connected."`
	Bystanders int           `default:"400" help:"Number of users who stay connected and exchange direct messages."`
	Away       time.Duration `default:"5s" help:"Time until all disconnected users reconnect."`
}

// Help returns the detailed help for `kith load storm`.
func (LoadStormCmd) Help() string {
	return `Examples:

  kith load storm --spawn --slo 'all_back<10s,p99<1s'

Connections are reset at the start of the measurement, which continues at least until all users have
reconnected. Half of the messages go to the disconnected users' groups and must be recovered. The other half
go between bystanders and provide the reported latencies.`
}

// Run implements `kith load storm`.
func (c *LoadStormCmd) Run() error {
	plan, err := c.openPlan("storm", c.Away)
	if err != nil {
		return err
	}
	plan.Users, plan.Bystanders = c.Users, c.Bystanders
	return c.measure(plan, loadtest.StormConnections(plan), loadtest.Storm)
}

// churnFlags are shared by the load tests whose users disconnect and reconnect.
type churnFlags struct {
	loadFlags
	messageFlags
	Users int           `default:"2000" help:"Number of users."`
	Churn int           `default:"100" help:"Number of users who disconnect per second. The same number reconnect."`
	Away  time.Duration `default:"2s" help:"How long each user stays offline."`
}

func (f churnFlags) churnPlan(kind string) (loadtest.Plan, error) {
	if f.Churn < 0 || f.Churn > loadtest.MaxRate {
		return loadtest.Plan{}, usage(fmt.Sprintf("--churn must be from 0 to %d", loadtest.MaxRate))
	}
	plan, err := f.openPlan(kind, f.Away)
	plan.Users, plan.Churn = f.Users, f.Churn
	return plan, err
}

// LoadChurnCmd measures direct messaging while users disconnect and reconnect.
type LoadChurnCmd struct{ churnFlags }

// Help returns the detailed help for `kith load churn`.
func (LoadChurnCmd) Help() string {
	return `Examples:

  kith load churn --spawn --churn 500 --away 1s

Pairs of users exchange messages, even while the recipient is offline. Missed messages must be recovered, but
are excluded from the latency results. back_p99 measures the time from a scheduled reconnect until all missed
messages have arrived.`
}

// Run implements `kith load churn`.
func (c *LoadChurnCmd) Run() error {
	plan, err := c.churnPlan("churn")
	if err != nil {
		return err
	}
	return c.measure(plan, c.Users, loadtest.Churn)
}
