package command

import (
	"fmt"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadBotsCmd measures the delivery of updates to bots.
type LoadBotsCmd struct {
	Groups  int    `default:"1000" help:"Number of groups that one bot reads."`
	Bots    int    `default:"20" help:"Number of bots that read one group."`
	Polls   int    `default:"5000" help:"Number of bots that wait in a long poll at the same time."`
	Updates int    `default:"40000" help:"Number of updates in each measurement."`
	Rate    int    `default:"4000" help:"Updates per second. Use 0 to send as fast as the bots receive."`
	Dir     string `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	Profile string `placeholder:"FILE" help:"Save a CPU profile of the server while one bot reads many groups."`
	reportFlags
}

// Help returns the detailed help for `kith load bots`.
func (LoadBotsCmd) Help() string {
	return `Examples:

  kith load bots
  kith load bots --rate 0 --updates 200000

Starts a temporary server with fsync enabled, and sends the same messages before and after bots join the groups.
The difference in server CPU time is the cost of the updates. The exit code is 1 if an update is lost, duplicated
or reordered.`
}

// Run implements `kith load bots`.
func (c *LoadBotsCmd) Run() error {
	switch {
	case c.Bots < 1 || c.Bots > features.MaxBots:
		return usage(fmt.Sprintf("--bots must be from 1 to %d", features.MaxBots))
	case c.Groups < 1 || c.Polls < 1 || c.Updates < c.Bots || c.Rate < 0:
		return usage("--groups and --polls must be at least 1, --updates must be at least --bots, and --rate must not be negative")
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "bots", Chats: c.Groups, Members: c.Bots, Connections: c.Polls, Messages: c.Updates, Rate: c.Rate}
	// Long polls can use half of the server's connections, and the limiter keeps a quarter of that half from owners of
	// many bots. Until it is authenticated, each batch of polls counts as one visitor, who gets about 1/6 of http.max_conns.
	return flags.measure(plan, 3*max(c.Polls, features.BotLoadUsers), features.Bots, "http.max_conns=500")
}
