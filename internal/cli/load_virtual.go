package cli

import (
	"context"
	"fmt"

	"kith/internal/config"
	"kith/loadtest"
	"kith/loadtest/inprocess"
	"kith/loadtest/oracle"
)

// The small server of a virtual load.
const fewUsers, fewSenders, fewStored = 1000, 400, 10_000

// maxVirtualInFlight bounds the messages of all senders in flight: a server refuses calls when 65,536 wait for the disk.
const maxVirtualInFlight = 60_000

// LoadVirtualCmd measures how the cost of a message grows.
type LoadVirtualCmd struct {
	Users    int    `default:"1000000" help:"Number of users of the server with many users. All are signed in. 0 leaves that server out."`
	Senders  int    `default:"4000" help:"Number of users of the server on which all send. 0 leaves it out."`
	Stored   int    `default:"10000000" help:"Number of messages in the large store. 0 leaves it out."`
	Messages int    `default:"400000" help:"Number of messages of one measurement. Three are made of each kind."`
	InFlight int    `name:"inflight" default:"8" help:"Largest number of unfinished messages of each sender. Users who take turns send so many in each."`
	Size     int    `default:"128" help:"Length of a message's text in bytes."`
	Entities string `default:"256MiB" help:"Bound on the memory of loaded entities. That of kith serve is an eighth of the machine's memory."`
	inProcessFlags
}

// Help is what `kith load virtual --help` says below its first line.
func (LoadVirtualCmd) Help() string {
	return `Examples:

  kith load virtual
  kith load virtual --users 100000 --senders 0 --stored 0 --inflight 1 --profile cpu

The servers run in this process, one after the other, on temporary stores. Each is compared with a small one, which has 1,000
users, 400 of whom send, and 10,000 messages. Sessions and frames are real, but there are no sockets. --profile FILE writes
FILE.few, FILE.senders, FILE.users, FILE.wandering, FILE.store and more. The defaults need 6 GiB of memory and 5 GB of disk.`
}

// Run measures.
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
		return inprocess.Virtual(ctx, inprocess.VirtualPlan{Plan: p, FewUsers: fewUsers, FewSenders: fewSenders, FewStored: fewStored, EntityBytes: entities}, version)
	})
}
