package command

import (
	"fmt"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadCallsCmd measures relayed voice calls.
type LoadCallsCmd struct {
	Calls    int           `default:"100" help:"Number of concurrent voice calls, each between two users."`
	Duration time.Duration `default:"20s" help:"Duration of each measurement: messages alone, calls alone, and both together."`
	Warmup   time.Duration `default:"2s" help:"Warm-up time for messages, and again for calls."`
	Dir      string        `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	Profile  string        `placeholder:"FILE" help:"Save a CPU profile of the server while it only relays calls."`
	reportFlags
}

// Help returns the detailed help for `kith load calls`.
func (LoadCallsCmd) Help() string {
	return `Examples:

  kith load calls
  kith load calls --calls 300 --slo 'p99_ratio<2, packet_loss<1'

Starts a temporary server with fsync enabled. Each call is set up through the API, and both users send packets
through the built-in TURN relay at a browser's rate. The exit code is 1 if a user receives no audio, or a packet
from anyone but their peer. Lost packets are counted but allowed.`
}

// Run implements `kith load calls`.
func (c *LoadCallsCmd) Run() error {
	switch {
	case c.Calls < 1 || c.Calls > features.MaxCalls:
		return usage(fmt.Sprintf("--calls must be from 1 to %d", features.MaxCalls))
	case c.Duration < time.Second || c.Warmup < 0:
		return usage("--duration must be at least 1s, and --warmup must not be negative")
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "calls", Calls: c.Calls, Duration: c.Duration, Warmup: c.Warmup}
	return flags.measure(plan, 2*c.Calls+2, features.Calls, "http.max_conns=200", "calls.max_mbit=10000")
}
