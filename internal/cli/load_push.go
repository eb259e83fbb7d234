package cli

import (
	"fmt"
	"time"

	"kith/loadtest"
	"kith/loadtest/features"
)

// LoadPushCmd measures notifications.
type LoadPushCmd struct {
	Users   int           `default:"450" help:"Number of people with a token. As many have none."`
	Dialogs int           `default:"50" help:"Number of dialogs of each person with a token."`
	Members int           `placeholder:"N" help:"Write to groups of N of these people, instead of to each alone."`
	Rate    int           `default:"200" help:"Number of receivers a second."`
	Warmup  time.Duration `default:"12s" help:"Pause after the people have disconnected. A shorter one also counts that they go offline."`
	Dir     string        `placeholder:"DIR" help:"Folder for the store of the server, on the disk to measure. Default: the folder for temporary files."`
	Profile string        `placeholder:"FILE" help:"Save a profile of the server's CPU during the later pushes."`
	reportFlags
}

// Help is what `kith load push --help` says below its first line.
func (LoadPushCmd) Help() string {
	return `Examples:

  kith load push
  kith load push --members 450

It starts a durable server with a temporary store, and a service of Web Push without TLS in this process. Messages come
at a fixed rate, so that few of them share an fsync. A missing or a second push sets the exit code to 1.`
}

const (
	// maxPushedMembers leaves room for the writer in a group that is not large.
	maxPushedMembers = 499
	// maxPushedDialogs is more than nearly anybody has. A load with 450 people then opens 90,000.
	maxPushedDialogs = 200
)

// Run measures.
func (c *LoadPushCmd) Run() error {
	switch {
	case c.Users < 1 || c.Rate < 1 || c.Warmup < 0:
		return usage("--users and --rate must be at least 1, and --warmup not negative")
	case c.Dialogs < 1 || c.Dialogs > maxPushedDialogs:
		return usage(fmt.Sprintf("--dialogs must be from 1 to %d", maxPushedDialogs))
	case c.Members < 0 || c.Members > maxPushedMembers || c.Users%max(1, c.Members) != 0:
		return usage(fmt.Sprintf("--members must be at most %d, and divide --users", maxPushedMembers))
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "push", Users: c.Users, Dialogs: c.Dialogs, Members: c.Members, Rate: c.Rate, Warmup: c.Warmup}
	return flags.measure(plan, 2*c.Users+c.Dialogs, features.Push, features.PushSettings()...)
}
