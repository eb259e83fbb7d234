package command

import (
	"cmp"
	"context"
	"fmt"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadImportCmd measures `kith import`.
type LoadImportCmd struct {
	Messages int    `default:"1000000" help:"Number of messages to import."`
	Dir      string `placeholder:"DIR" help:"Directory for the server's store and the export, on the disk you want to measure. Default: the system temporary directory."`
	Profile  string `placeholder:"FILE" help:"Save a CPU profile of the server during the first 10 seconds of the import."`
	reportFlags
}

// Help returns the detailed help for `kith load import`.
func (LoadImportCmd) Help() string {
	return `Examples:

  kith load import
  kith load import --messages 100000 --slo 'import_rate>=10000/s'

Starts a temporary server with fsync enabled and the limits of the standard profile. It then runs kith import on a
generated group, while two other users chat. The exit code is 1 if a message is not imported, and 7 if the SLO is
not met. The default SLO is ` + features.ImportObjective + `.`
}

// Run implements `kith load import`.
func (c *LoadImportCmd) Run() error {
	if c.Messages < 1 {
		return usage("--messages must be at least 1")
	}
	program, err := kithProgram()
	if err != nil {
		return fmt.Errorf("locate the kith executable: %w", err)
	}
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	flags.SLO = cmp.Or(c.SLO, features.ImportObjective)
	run := func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
		return features.Import(ctx, s, p, program)
	}
	return flags.measure(loadtest.Plan{Kind: "import", Messages: c.Messages, Dir: c.Dir}, 2, run, features.ImportSettings()...)
}
