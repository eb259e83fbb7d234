package machine

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"kith.example/loadtest/result"
)

// ticks is USER_HZ, the number of /proc time units per second. It is 100 on all platforms.
const ticks = 100

// Times holds the idle and steal seconds since boot, summed over the CPUs that this process may use.
type Times struct {
	At           time.Time
	Cores        int
	Idle, Stolen float64
}

// ReadTimes reads the current Times from /proc/stat.
func ReadTimes() (t Times, err error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return t, err
	}
	stat, err := proc.Stat()
	if err != nil {
		return t, err
	}
	t.At = time.Now()
	var allowed []uint64
	if self, err := proc.Self(); err == nil {
		status, _ := self.NewStatus() // On error, count all CPUs.
		allowed = status.CpusAllowedList
	}
	for n, cpu := range stat.CPU {
		if allowed == nil || slices.Contains(allowed, uint64(n)) {
			t.Cores = t.Cores + 1
			t.Idle = t.Idle + cpu.Idle + cpu.Iowait
			t.Stolen = t.Stolen + cpu.Steal
		}
	}
	return t, nil
}

// BusySince returns the busy CPU seconds since before. It derives them from idle time, which the kernel
// tracks exactly. Busy time is only sampled at ticks and misses short bursts.
func (t Times) BusySince(before Times) float64 {
	return max(float64(t.Cores)*t.At.Sub(before.At).Seconds()-(t.Idle-before.Idle)-(t.Stolen-before.Stolen), 0)
}

// Snapshot holds the CPU times of the machine and all processes at one moment. Taking one costs a
// few milliseconds.
type Snapshot struct {
	times     Times
	self      int
	processes map[int]procfs.ProcStat
}

// TakeSnapshot reads the current CPU times. It returns nil if /proc is unavailable.
func TakeSnapshot() *Snapshot {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil
	}
	c := &Snapshot{self: os.Getpid(), processes: map[int]procfs.ProcStat{}}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // Skip processes that have exited.
			c.processes[p.PID] = stat
		}
	}
	if c.times, err = ReadTimes(); err != nil {
		return nil
	}
	return c
}

// StartedAt returns the PID of the process that started at the given Unix time, or 0. It identifies an
// external server, whose metrics expose its start time but not its PID.
func StartedAt(seconds float64) (pid int) {
	all, _ := procfs.AllProcs() // Without /proc, return 0.
	most := uint(0)
	for _, p := range all {
		stat, err := p.Stat()
		if err != nil {
			continue
		}
		// A wrapper script can start in the same tick as the server, so prefer the busier process.
		if at, err := stat.StartTime(); err == nil && math.Abs(at-seconds) < 0.5/ticks && stat.UTime+stat.STime >= most {
			pid = p.PID
			most = stat.UTime + stat.STime
		}
	}
	return pid
}

// CPUUsage attributes the CPU seconds of a period to the load generator, the server and other programs.
// The zero value is an empty period.
type CPUUsage struct {
	seconds, capacity float64 // elapsed time, and elapsed time multiplied by cores
	load              float64 // this process and its children, except the server
	server            float64
	kernel            float64 // kernel threads, mostly doing the server's I/O
	foreign, stolen   float64
	byName            map[string]float64 // foreign by program; omits exited and hidden processes
}

// kernelThread is the process flag PF_KTHREAD.
const kernelThread = 0x00200000

// Add adds the CPU time between two snapshots. servers lists the PIDs of the server's processes.
func (u *CPUUsage) Add(before, after *Snapshot, servers []int) {
	if before == nil || after == nil {
		return
	}
	seconds := after.times.At.Sub(before.times.At).Seconds()
	family := after.family(servers) - before.family(servers)
	load := 0.0
	kernel := 0.0
	if u.byName == nil {
		u.byName = map[string]float64{}
	}
	for pid, p := range after.processes {
		used := p.CPUTime()
		if earlier, ok := before.processes[pid]; ok && earlier.Starttime == p.Starttime {
			used -= earlier.CPUTime()
		}
		switch {
		case p.Flags&kernelThread != 0:
			kernel += used
		case !after.belongs(pid, servers):
			u.byName[p.Comm] += used
		case !slices.Contains(servers, pid):
			load += used
		}
	}
	u.seconds += seconds
	u.capacity += seconds * float64(after.times.Cores)
	u.load += load
	u.server += max(family-load, 0)
	u.kernel += kernel
	u.foreign += max(after.times.BusySince(before.times)-family-kernel, 0)
	u.stolen += after.times.Stolen - before.times.Stolen
}

// family returns the CPU seconds of the load generator, the servers and their descendants, including
// exited children.
func (s *Snapshot) family(servers []int) (seconds float64) {
	for pid, p := range s.processes {
		if s.belongs(pid, servers) {
			seconds += p.CPUTime() + float64(p.CUTime+p.CSTime)/ticks
		}
	}
	return seconds
}

func (s *Snapshot) belongs(pid int, servers []int) bool {
	for range len(s.processes) { // Bounded, because PID reuse could create a cycle.
		if pid == 0 {
			break
		}
		if pid == s.self || slices.Contains(servers, pid) {
			return true
		}
		pid = s.processes[pid].PPID
	}
	return false
}

const (
	// contentionThreshold is the share of CPU used by other programs that triggers a warning, because the effect
	// exceeds run-to-run noise.
	contentionThreshold = 2 * result.NoisePercent / 100.0
	// minSeconds is the shortest period that can be attributed at tick resolution.
	minSeconds = 0.5
	// maxNames limits the programs listed in a warning.
	maxNames = 3
)

// Figures returns the CPU usage of each category in cores.
func (u *CPUUsage) Figures() (all result.Figures) {
	if u.seconds < minSeconds {
		return nil
	}
	share := func(name, label string, seconds float64) result.Figure {
		return result.Fact(name, label, math.Round(100*seconds/u.seconds)/100, result.Cores)
	}
	const row = "CPU usage"
	if u.server > 0 {
		all.Row(row, share("server_cores", "server", u.server))
	}
	all.Row(row, share("load_cores", "load generator", u.load), share("kernel_cores", "kernel threads", u.kernel))
	all.Row("CPU contention", share("foreign_cores", "other programs", u.foreign), share("stolen_cores", "steal", u.stolen))
	return all
}

// CPUShares divides the available CPU among its users, in cores. The zero value means that it is unknown.
type CPUShares struct {
	Cores  float64 // available
	Server float64 // 0 if the server runs on another machine
	Load   float64
	Others float64 // other programs and virtual machines
	Kernel float64
}

// Shares returns the mean CPU usage. If the cgroup's CPU limit is closer to exhaustion than the machine, it describes
// only the server and the load generator, relative to that limit.
func (u *CPUUsage) Shares() CPUShares {
	if u.seconds < minSeconds {
		return CPUShares{}
	}
	all := CPUShares{
		Cores:  math.Round(u.capacity / u.seconds),
		Server: u.server / u.seconds,
		Load:   u.load / u.seconds,
		Others: (u.foreign + u.stolen) / u.seconds,
		Kernel: u.kernel / u.seconds,
	}
	if limited := (CPUShares{Cores: quota(os.DirFS("/")), Server: all.Server, Load: all.Load}); limited.Busy() > all.Busy() {
		return limited
	}
	return all
}

// Busy returns the share of the available CPU that was used, or 0 if it is unknown.
func (s CPUShares) Busy() float64 {
	if s.Cores == 0 {
		return 0
	}
	return (s.Server + s.Load + s.Others + s.Kernel) / s.Cores
}

// String describes s for a report.
func (s CPUShares) String() string {
	return fmt.Sprintf("of %g cores, the server used %.2f, the load generator %.2f and other programs %.2f", s.Cores, s.Server, s.Load, s.Others)
}

// Warnings describes any CPU contention that may have distorted the results.
func (u *CPUUsage) Warnings() (all []string) {
	if u.seconds < minSeconds {
		return nil
	}
	const so = " This lowers throughput and raises latency."
	if u.foreign > contentionThreshold*u.capacity {
		all = append(all, fmt.Sprintf("Other programs used %.0f%% of the CPU%s.%s Rerun the test on an idle machine.", 100*u.foreign/u.capacity, u.names(), so))
	}
	if u.stolen > contentionThreshold*u.capacity {
		all = append(all, fmt.Sprintf("The hypervisor gave %.0f%% of the CPU to other virtual machines.%s", 100*u.stolen/u.capacity, so))
	}
	if u.load > 0.9*u.seconds && u.server > 0 && u.load > u.server {
		all = append(all, "The load generator used a full core and more CPU than the server, so it may be the bottleneck.")
	}
	return all
}

func (u *CPUUsage) names() string {
	names := slices.SortedFunc(maps.Keys(u.byName), func(a, b string) int { return cmp.Compare(u.byName[b], u.byName[a]) })
	names = slices.DeleteFunc(names, func(name string) bool { return u.byName[name] < u.foreign/20 })
	if len(names) == 0 {
		return ""
	}
	return " (including " + strings.Join(names[:min(len(names), maxNames)], ", ") + ")"
}
