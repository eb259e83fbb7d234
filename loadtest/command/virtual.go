package command

import (
	"context"
	"fmt"

	"kith.example/internal/config"
	"kith.example/loadtest"
	"kith.example/loadtest/inprocess"
	"kith.example/loadtest/oracle"
)

// The size of the baseline server in `kith load virtual`.
const fewUsers, fewSenders, fewStored = 1000, 400, 10_000

// maxVirtualInFlight limits in-flight messages across all senders. The server rejects calls once 65,536
// are waiting to be committed.
const maxVirtualInFlight = 60_000

// LoadVirtualCmd measures how the cost of a message scales with users, senders and store size.
type LoadVirtualCmd struct {
	Users    int    `default:"1000000" help:"Number of signed-in users in the many-users run. Use 0 to skip that run."`
	Senders  int    `default:"4000" help:"Number of senders in the many-senders run. Use 0 to skip that run."`
	Stored   int    `default:"10000000" help:"Number of stored messages in the large-store run. Use 0 to skip that run."`
	Messages int    `default:"400000" help:"Messages per measurement. Each measurement is taken 3 times."`
	InFlight int    `name:"inflight" default:"8" help:"Maximum in-flight messages per sender. When users take turns, also the number of messages per turn."`
	Size     int    `default:"128" help:"Length of a message's text in bytes."`
	Entities string `default:"256MiB" help:"Memory limit for loaded entities. For comparison, kith serve uses 1/8 of the machine's memory."`
	inProcessFlags
}

// Help returns the detailed help for `kith load virtual`.
func (LoadVirtualCmd) Help() string {
	return `Examples:

  kith load virtual
  kith load virtual --users 100000 --senders 0 --stored 0 --inflight 1 --profile cpu

Runs several in-process servers in turn, with temporary stores and real sessions but no sockets. Each is
compared with a baseline of 1,000 users, 400 senders and 10,000 stored messages. --profile FILE writes one
profile per run, such as FILE.few, FILE.senders, FILE.users, FILE.wandering and FILE.store. The defaults
require 6 GiB of memory and 5 GB of disk space.`
}

// Run implements `kith load virtual`.
func (c *LoadVirtualCmd) Run() error {
	entities, ok := config.ParseInt(c.Entities, "entities_bytes")
	switch {
	case !ok || entities < 1:
		return usage("--entities must be " + config.WantInt("entities_bytes"))
	case c.Users != 0 && c.Users < fewUsers, c.Senders != 0 && c.Senders < fewSenders, c.Users%2 != 0, c.Senders%2 != 0:
		return usage(fmt.Sprintf("--users must be 0 or at least %d, --senders 0 or at least %d, and both must be even", fewUsers, fewSenders))
	case c.Stored != 0 && c.Stored < fewStored, c.Messages < 1:
		return usage(fmt.Sprintf("--stored must be 0 or at least %d, and --messages at least 1", fewStored))
	case c.InFlight < 1 || c.InFlight > maxVirtualInFlight/max(c.Senders, fewSenders):
		return usage(fmt.Sprintf("--inflight must be at least 1, and all senders together can have at most %d messages in flight", maxVirtualInFlight))
	case c.Size < oracle.MinTextBytes || c.Size > loadtest.MaxSize:
		return usage(fmt.Sprintf("--size must be from %d to %d", oracle.MinTextBytes, loadtest.MaxSize))
	}
	plan := loadtest.Plan{Kind: "virtual", Users: c.Users, Senders: c.Senders, Stored: c.Stored, Messages: c.Messages, InFlight: c.InFlight, Size: c.Size}
	return c.run(plan, func(ctx context.Context, p loadtest.Plan, version string) (*loadtest.Report, error) {
		return inprocess.Virtual(
			ctx,
			inprocess.VirtualPlan{
				Plan:        p,
				FewUsers:    fewUsers,
				FewSenders:  fewSenders,
				FewStored:   fewStored,
				EntityBytes: entities,
			},
			version,
		)
	})
}
