package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/operations"
)

// maxScale limits --scale. The largest fixture then has 10 million messages.
const maxScale = 100

// LoadOpsCmd measures every operation that has a size, at two sizes.
type LoadOpsCmd struct {
	Only  string  `placeholder:"REGEXP" help:"Run only the operations whose names match, such as 'chats:' or 'Search'."`
	Scale float64 `default:"1" help:"Multiply every size by this number, up to the server's limits."`
	Calls int     `default:"7" help:"Number of calls of each operation at each size. The report shows their median."`
	Dir   string  `placeholder:"DIR" help:"Directory for the servers' stores. Default: the system temporary directory."`
	reportFlags
}

// Help returns the detailed help for `kith load operations`.
func (LoadOpsCmd) Help() string {
	return `Examples:

  kith load operations
  kith load operations --only 'members:' --scale 4 --slo gaps=0
  KITH_LOAD_SERVER=old/kith kith load operations --json old.json

Starts two temporary servers, and fills one with data of the usual sizes and the other with ten times as much. It
prints the server's CPU time for each operation at both sizes, and marks an operation as a GAP if its cost grows more
than its job requires. The exit code is 1 if an operation fails or returns an implausible result.`
}

// Run implements `kith load operations`.
func (c *LoadOpsCmd) Run() error {
	only, err := regexp.Compile(c.Only)
	switch {
	case err != nil:
		return usage("--only must be a regular expression: " + err.Error())
	case !(c.Scale > 0 && c.Scale <= maxScale) || c.Calls < 1:
		return usage(fmt.Sprintf("--scale must be above 0 and at most %d, and --calls must be at least 1", maxScale))
	}
	program, err := kithProgram()
	if err != nil {
		return fmt.Errorf("locate the kith executable: %w", err)
	}
	c.store = cmp.Or(c.Dir, os.TempDir())
	return c.report(loadtest.Plan{Kind: "operations"}, func(ctx context.Context, p loadtest.Plan) (_ *loadtest.Report, err error) {
		var servers [2]*loadtest.Server
		for i := range servers {
			child, spawnErr := loadtest.Spawn(ctx, program, c.Dir, spareConnections, false, false, operations.Settings()...)
			if spawnErr != nil {
				return nil, exit.With(exit.Server, spawnErr)
			}
			defer func() { err = errors.Join(err, exit.With(exit.Server, child.Stop())) }()
			servers[i] = &child.Server
		}
		p.Watch(ctx, servers[1])
		report, err := operations.Run(ctx, servers[0], servers[1], p, operations.Options{Only: only, Scale: c.Scale, Calls: c.Calls})
		return report, servers[1].Diagnose(ctx, err)
	})
}
