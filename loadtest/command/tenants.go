package command

import (
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadTenantsCmd measures how much a tenant that exceeds its quota slows down another.
type LoadTenantsCmd struct {
	Limit    int           `default:"100" help:"Requests per second that the noisy tenant's quota allows."`
	Users    int           `default:"200" help:"Number of the neighbor's users."`
	Duration time.Duration `default:"5s" help:"Length of each of the four measurements."`
	Dir      string        `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	reportFlags
}

// Help returns the detailed help for `kith load tenants`.
func (LoadTenantsCmd) Help() string {
	return `Examples:

  kith load tenants
  kith load tenants --limit 500 --duration 20s

Starts a temporary server with two tenants. The neighbor sends messages as fast as it can: alone, and while the
noisy tenant sends 100 times its tenant_requests_per_minute. The goal is that the neighbor keeps 80% of its rate.`
}

// Run implements `kith load tenants`.
func (c *LoadTenantsCmd) Run() error {
	if c.Limit < 1 || c.Users < 2 || c.Duration <= 0 {
		return usage("--limit and --duration must be positive, and --users must be at least 2")
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "tenants", Users: c.Users, Rate: c.Limit, Duration: c.Duration, Warmup: time.Second}
	return flags.measure(plan, 2*c.Users, features.Tenants, features.NoisyTenantSettings(c.Limit)...)
}
