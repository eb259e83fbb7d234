package loadtest

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"kith/loadtest/machine"
	"kith/loadtest/result"
)

// A Recorder notes what happens during a run: its phases, each second what the load, the server and the machine do, and who uses the
// processors. It learns the phases from a Progress, so a load needs no code for it. The methods of a nil Recorder do nothing.
type Recorder struct {
	began   time.Time
	stop    context.CancelFunc
	running sync.WaitGroup

	mu          sync.Mutex                // guards the fields below
	server      *Server                   // only the load's own goroutine reads it, because a restart changes it
	nodes       []Server                  // copies of it and its others, from when the phase began
	scrapes     bool                      // the server's metrics are read
	local       []int                     // the processes of these nodes, if they are on this machine
	traffic     *traffic                  // nil while no pool is followed
	series      map[string]*result.Series // by name; a Label is added to that in allSeries
	phases      []result.Phase            // the last one is open while its To is 0
	first, last *machine.Snapshot         // at the beginning, and when the load last said that it is done, while its server still ran
	opened      *machine.Snapshot         // when the measuring has begun; nil outside it
	use         machine.CPUUsage          // while it measured
}

const (
	// sampleEvery is the time between two points of a series.
	sampleEvery = time.Second
	// maxPoints bounds a series, and the phases: a week. All series then have 200 MB.
	maxPoints = 7 * 24 * 3600
)

// Record begins to record. Finish must be called.
func Record() *Recorder {
	r := &Recorder{first: machine.TakeSnapshot()}
	r.start(r.sampleTraffic, r.sampler(r.readKernel), r.sampler(readMetrics))
	return r
}

// start calls some functions each second. Each has a goroutine, so that a server that hangs does not hide from the others what it does.
// They end with end.
func (r *Recorder) start(samplers ...func(context.Context)) {
	ctx, stop := context.WithCancel(context.Background())
	r.began, r.stop, r.series = time.Now(), stop, map[string]*result.Series{}
	for _, sample := range samplers {
		r.running.Go(func() {
			tick := time.NewTicker(sampleEvery)
			defer tick.Stop()
			for ctx.Err() == nil {
				sample(ctx)
				select {
				case <-tick.C:
				case <-ctx.Done():
				}
			}
		})
	}
}

// undisturbed are the loads whose server is not asked for its metrics each second. An answer costs it 2 ms and leaves
// garbage, which is much beside a silent connection or a few hundred messages.
var undisturbed = []string{"idle", "sockets", "connect", "push", "assistant"}

// Watch names the server of a load. Without one, the server is in this process.
func (r *Recorder) Watch(ctx context.Context, s *Server, load string) {
	if r == nil {
		return
	}
	var local []int
	for _, n := range s.nodes() {
		if n.PID == 0 && n.Internal != "" {
			values, _ := n.metrics(ctx, 0, metricStart) // The load says it if the server does not answer.
			local = append(local, machine.StartedAt(values[metricStart]))
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.server, r.local, r.scrapes = s, local, !slices.Contains(undisturbed, load)
	r.copyNodes()
}

// copyNodes needs the lock.
func (r *Recorder) copyNodes() {
	if r.nodes = nil; r.server == nil {
		return
	}
	for i, n := range r.server.nodes() {
		if r.nodes = append(r.nodes, *n); n.PID == 0 && i < len(r.local) {
			r.nodes[i].PID = r.local[i]
		}
	}
}

// pids needs the lock.
func (r *Recorder) pids() (all []int) {
	for _, n := range r.nodes {
		all = append(all, n.PID)
	}
	return all
}

// begin ends the open phase, and begins one with a name unless that is empty.
func (r *Recorder) begin(name string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.copyNodes()
	now, last := float64(time.Since(r.began).Milliseconds()+1)/1e3, len(r.phases)-1
	if last >= 0 && r.phases[last].To == 0 {
		if r.phases[last].Name == name {
			return
		}
		r.phases[last].To = now
	}
	if r.opened != nil {
		r.use.Add(r.opened, machine.TakeSnapshot(), r.pids())
	} else if name == "" && last >= 0 && r.phases[last].To == now {
		r.last = machine.TakeSnapshot()
	}
	if r.opened = nil; name == result.Measuring {
		r.opened = machine.TakeSnapshot()
	}
	if name != "" && len(r.phases) < maxPoints {
		r.phases, r.last = append(r.phases, result.Phase{Name: name, From: now}), nil
	}
}

// add adds a point to a series.
func (r *Recorder) add(name string, at time.Time, value float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.series[name]
	if s == nil {
		s = &result.Series{}
		r.series[name] = s
	}
	if len(s.Points) < maxPoints {
		s.Add(at.Sub(r.began).Seconds(), value)
	}
}

// Finish stops recording, and adds the record to a report, unless that is nil.
func (r *Recorder) Finish(report *Report) {
	r.begin("")
	series := r.end()
	if report == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(r.phases, func(p result.Phase) bool { return p.Name == result.Measuring }) {
		r.use.Add(r.first, cmp.Or(r.last, machine.TakeSnapshot()), r.pids())
	}
	report.Began, report.Phases, report.Series = r.began.UTC().Truncate(time.Second), r.phases, series
	report.around = append(summary(report.Record), r.use.Figures()...)
	report.Warnings = append(report.Warnings, r.use.Warnings()...)
}

// end stops recording, and returns the series that have points.
func (r *Recorder) end() (all []result.Series) {
	r.stop()
	r.running.Wait()
	r.mu.Lock() // An event loop may still be adding a point.
	defer r.mu.Unlock()
	if r.server != nil {
		delete(r.series, "own_memory") // It is from before the server was known.
	}
	for _, s := range allSeries {
		if got := r.series[s.Name]; got != nil && len(got.Points) > 0 {
			s.Points, s.Label = slices.Clone(got.Points), s.Label+got.Label
			all = append(all, s)
		}
	}
	return all
}
