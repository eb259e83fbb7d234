package loadtest

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"kith.example/loadtest/machine"
	"kith.example/loadtest/result"
)

// A Recorder records a run's phases, CPU contention, and per-second metrics of the load generator, server
// and machine. Progress reports the phases, so workloads need no recording code. The methods of a nil
// Recorder do nothing.
type Recorder struct {
	// SharedMachine omits the warnings about CPU contention, which is then expected. Set it before Finish.
	SharedMachine bool

	began   time.Time
	stop    context.CancelFunc
	running sync.WaitGroup

	mu          sync.Mutex                // guards the fields below
	server      *Server                   // changes on restart, so only the load's goroutine reads it
	nodes       []Server                  // copies of the nodes, taken at the start of the phase
	scrapes     bool                      // whether to scrape the server's metrics
	local       []int                     // PIDs of the nodes on this machine
	traffic     *traffic                  // nil until follow is called
	series      map[string]*result.Series // by name; Label is a suffix for the label in allSeries
	phases      []result.Phase            // To is 0 for the current phase
	first, last *machine.Snapshot         // at the start of the run and the end of the last phase
	opened      *machine.Snapshot         // at the start of the measurement; nil outside it
	use         machine.CPUUsage          // CPU usage during the measurement
}

const (
	// sampleEvery is the time between two points of a series.
	sampleEvery = time.Second
	// maxPoints limits the number of phases and of points per series. A week of samples takes 200 MB.
	maxPoints = 7 * 24 * 3600
)

// Record starts a Recorder. The caller must call Finish.
func Record() *Recorder {
	r := &Recorder{first: machine.TakeSnapshot()}
	r.start(r.sampleTraffic, r.sampler(r.readKernel), r.sampler(readMetrics))
	return r
}

// start runs each sampler once per second until end is called. Each has its own goroutine, so an
// unresponsive server cannot block all sampling.
func (r *Recorder) start(samplers ...func(context.Context)) {
	ctx, stop := context.WithCancel(context.Background())
	r.began = time.Now()
	r.stop = stop
	r.series = map[string]*result.Series{}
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

// unscrapedLoads lists the workloads that skip per-second scraping. A scrape allocates memory and costs the
// server 2 ms of CPU, which would distort these light workloads.
var unscrapedLoads = []string{"idle", "sockets", "connect", "push", "phones", "bots", "calls", "assistant", "operations"}

// Watch sets the server to monitor. By default, the server is assumed to run in this process.
func (r *Recorder) Watch(ctx context.Context, s *Server, load string) {
	if r == nil {
		return
	}
	var local []int
	for _, n := range s.processes() {
		if n.PID == 0 && n.Internal != "" {
			values, _ := n.metrics(ctx, 0, metricStart) // The load itself reports an unreachable server.
			local = append(local, machine.StartedAt(values[metricStart]))
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.server = s
	r.local = local
	r.scrapes = !slices.Contains(unscrapedLoads, load)
	r.copyNodes()
}

// copyNodes refreshes r.nodes. r.mu must be held.
func (r *Recorder) copyNodes() {
	r.nodes = nil
	if r.server == nil {
		return
	}
	for i, n := range r.server.processes() {
		r.nodes = append(r.nodes, *n)
		if n.PID == 0 && i < len(r.local) {
			r.nodes[i].PID = r.local[i]
		}
	}
}

// pids returns the nodes' process IDs. r.mu must be held.
func (r *Recorder) pids() (all []int) {
	for _, n := range r.nodes {
		all = append(all, n.PID)
	}
	return all
}

// begin ends the current phase and, unless name is empty, starts a new one.
func (r *Recorder) begin(name string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.copyNodes()
	now := float64(time.Since(r.began).Milliseconds()+1) / 1e3
	last := len(r.phases) - 1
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
	r.opened = nil
	if name == result.Measuring {
		r.opened = machine.TakeSnapshot()
	}
	if name != "" && len(r.phases) < maxPoints {
		r.phases = append(r.phases, result.Phase{Name: name, From: now})
		r.last = nil
	}
}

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

// Finish stops recording and adds the recorded data to report, which may be nil.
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
	report.Began = r.began.UTC().Truncate(time.Second)
	report.Phases = r.phases
	report.Series = series
	measured := summarize(report.Record)
	report.around = append(measured.figures(), r.use.Figures()...)
	if r.server != nil { // The usage of an in-process server cannot be told from the load generator's.
		report.utilization = measured.utilization(r.use.Shares(), len(r.nodes))
	}
	if !r.SharedMachine {
		report.Warnings = append(report.Warnings, r.use.Warnings()...)
	}
}

// end stops recording, and returns the series that have points.
func (r *Recorder) end() (all []result.Series) {
	r.stop()
	r.running.Wait()
	r.mu.Lock() // An event loop may still be adding a point.
	defer r.mu.Unlock()
	if r.server != nil {
		delete(r.series, "own_memory") // Sampled before Watch was called.
	}
	for _, s := range allSeries {
		if got := r.series[s.Name]; got != nil && len(got.Points) > 0 {
			s.Points = slices.Clone(got.Points)
			s.Label = s.Label + got.Label
			all = append(all, s)
		}
	}
	return all
}
