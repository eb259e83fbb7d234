package command

import (
	"fmt"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadPushCmd measures push notifications.
type LoadPushCmd struct {
	Users   int           `default:"450" help:"Number of users with a push token. An equal number have no token."`
	Dialogs int           `default:"50" help:"Number of chats per user with a push token."`
	Members int           `placeholder:"N" help:"Send to groups of N users instead of sending direct messages."`
	Rate    int           `default:"200" help:"Recipients per second."`
	Warmup  time.Duration `default:"12s" help:"Pause after users disconnect. If it is too short, the result includes the cost of marking them offline."`
	Dir     string        `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	Profile string        `placeholder:"FILE" help:"Save a CPU profile of the server. The profile of each user's first notification is saved as FILE.first."`
	nodeFlags
	reportFlags
}

// Help returns the detailed help for `kith load push`.
func (LoadPushCmd) Help() string {
	return `Examples:

  kith load push
  kith load push --members 450

Starts a temporary server with fsync enabled, and a fake Web Push service without TLS. Messages are sent at a
fixed rate, so few of them share an fsync. The exit code is 1 if a notification is lost or duplicated.`
}

const (
	// maxPushedMembers keeps a group, including its sender, from becoming a large conversation.
	maxPushedMembers = 499
	// maxPushedDialogs exceeds the chat count of almost any real user. At this limit, a test with 450
	// users creates 90,000 conversations.
	maxPushedDialogs = 200
)

// Run implements `kith load push`.
func (c *LoadPushCmd) Run() error {
	switch {
	case c.Users < 1 || c.Rate < 1 || c.Warmup < 0:
		return usage("--users and --rate must be at least 1, and --warmup must not be negative")
	case c.Dialogs < 1 || c.Dialogs > maxPushedDialogs:
		return usage(fmt.Sprintf("--dialogs must be from 1 to %d", maxPushedDialogs))
	case c.Members < 0 || c.Members > maxPushedMembers || c.Users%max(1, c.Members) != 0:
		return usage(fmt.Sprintf("--members must be at most %d and must divide --users evenly", maxPushedMembers))
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	if err := c.allow(&flags); err != nil {
		return err
	}
	plan := loadtest.Plan{Kind: "push", Users: c.Users, Dialogs: c.Dialogs, Members: c.Members, Rate: c.Rate, Warmup: c.Warmup}
	return flags.measure(plan, 2*c.Users+c.Dialogs, features.Push, features.PushSettings()...)
}
