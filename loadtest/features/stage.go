package features

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/loadtest"
)

// runStage runs do for 0 through count-1, at most parallel at a time, starting one call every pause.
func runStage(ctx context.Context, p loadtest.Plan, stage string, count, parallel int, pause time.Duration, do func(n int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	shown := p.Progress.Stage(stage, count)
	began := time.Now()
	var err error
	for n := 0; n < count && err == nil; n++ {
		group.Go(func() error { return do(n) })
		shown(n)
		err = errors.Join(ctx.Err(), loadtest.Sleep(ctx, time.Until(began.Add(pause*time.Duration(n+1)))))
	}
	if err = errors.Join(group.Wait(), err); err != nil {
		return fmt.Errorf("%s: %w", stage, err)
	}
	return nil
}
