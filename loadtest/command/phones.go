package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"kith.example/loadtest"
)

// LoadPhonesCmd measures everyday use on phones.
type LoadPhonesCmd struct {
	Users    int           `default:"1000" help:"Number of users. A fifth of them are connected at any time."`
	Members  int           `default:"200" help:"Number of members in the largest groups."`
	Rate     int           `default:"15" help:"Total messages per second."`
	Size     int           `default:"128" help:"Typical length of a message's text in bytes."`
	Session  time.Duration `default:"1m" help:"Average time that a user stays connected."`
	Duration time.Duration `default:"1m" help:"Duration of the measurement."`
	Warmup   time.Duration `default:"30s" help:"Warm-up time. If it is too short, many pushes are a user's first, which costs more."`
	Dir      string        `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	Profile  string        `placeholder:"FILE" help:"Save a CPU profile of the server."`
	reportFlags
}

// Help returns the detailed help for `kith load phones`.
func (LoadPhonesCmd) Help() string {
	return `Examples:

  kith load phones
  kith load phones --users 4000 --rate 60 --warmup 5m

Starts a temporary server with TLS and fsync enabled, and fakes of FCM and APNs. Users have the conversations
of kith load day. They connect for short sessions as the SDKs do, and otherwise receive push notifications.
The reported CPU time per message includes all other activity. The exit code is 1 if a message or a
notification is lost or reaches the wrong user.`
}

// Run implements `kith load phones`.
func (c *LoadPhonesCmd) Run() (err error) {
	switch {
	case c.Users < loadtest.MinPhones || c.Users%2 != 0:
		return usage(fmt.Sprintf("--users must be even and at least %d", loadtest.MinPhones))
	case c.Members < 3 || c.Members > min(c.Users, loadtest.WatchedAbove):
		return usage(fmt.Sprintf("--members must be from 3 to %d, and at most --users", loadtest.WatchedAbove))
	case c.Rate < 1 || c.Session < time.Second:
		return usage("--rate must be at least 1, and --session at least 1s")
	}
	plan, err := messageFlags{Rate: c.Rate, InFlight: 1, Size: c.Size, Duration: c.Duration, Warmup: c.Warmup}.plan("phones")
	if err != nil {
		return err
	}
	plan.Users = c.Users
	plan.Members = c.Members
	plan.Session = c.Session
	fakes, err := loadtest.StartPushFakes()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, fakes.Close()) }()
	if err := os.Setenv("SSL_CERT_FILE", fakes.CertFile()); err != nil { // The spawned server inherits it.
		return err
	}
	flags := loadFlags{Spawn: true, TLS: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	return flags.measure(plan, c.Users, func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
		return loadtest.Phones(ctx, s, p, fakes)
	}, fakes.Settings()...)
}
