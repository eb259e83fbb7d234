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

	"kith/loadtest/result"
)

// ticks is how many units of time in /proc make a second: USER_HZ, which is 100 on all platforms.
const ticks = 100

// Times are seconds of the processors that this process may use, since the machine has started.
type Times struct {
	At           time.Time
	Cores        int
	Idle, Stolen float64
}

// ReadTimes reads them from /proc/stat.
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
		status, _ := self.NewStatus() // Without it all processors count.
		allowed = status.CpusAllowedList
	}
	for n, cpu := range stat.CPU {
		if allowed == nil || slices.Contains(allowed, uint64(n)) {
			t.Cores, t.Idle, t.Stolen = t.Cores+1, t.Idle+cpu.Idle+cpu.Iowait, t.Stolen+cpu.Steal
		}
	}
	return t, nil
}

// BusySince returns the seconds of work since an earlier reading. It is what idleness leaves: the kernel measures that exactly, but only
// samples the other times at its ticks, which misses short work.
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

// TakeSnapshot returns nil on a system without /proc.
func TakeSnapshot() *Snapshot {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil
	}
	c := &Snapshot{self: os.Getpid(), processes: map[int]procfs.ProcStat{}}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // Else it has ended meanwhile.
			c.processes[p.PID] = stat
		}
	}
	if c.times, err = ReadTimes(); err != nil {
		return nil
	}
	return c
}

// StartedAt returns the process that has started at a time, in seconds since 1970, or 0. That is how a server which somebody else has
// started is found: its metrics have the time, but not its id.
func StartedAt(seconds float64) (pid int) {
	all, _ := procfs.AllProcs() // Without /proc it is not found.
	most := uint(0)
	for _, p := range all {
		stat, err := p.Stat()
		if err != nil {
			continue
		}
		// A script and the server that it runs can start in the same tick.
		if at, err := stat.StartTime(); err == nil && math.Abs(at-seconds) < 0.5/ticks && stat.UTime+stat.STime >= most {
			pid, most = p.PID, stat.UTime+stat.STime
		}
	}
	return pid
}

// CPUUsage divides the CPU seconds of a period among the load, the server and others. The zero
// value is an empty period.
type CPUUsage struct {
	seconds, capacity float64 // that have passed; the same for all cores
	load              float64 // this process, and those that it has started besides the server
	server            float64
	kernel            float64 // its threads, which mostly work for the server's disk and sockets
	foreign, stolen   float64
	byName            map[string]float64 // of foreign; without processes that have ended, or that this one cannot see
}

// kernelThread is PF_KTHREAD among the flags of a process.
const kernelThread = 0x00200000

// Add adds the time between two censuses. servers are the processes of the server, whoever has started them.
func (u *CPUUsage) Add(before, after *Snapshot, servers []int) {
	if before == nil || after == nil {
		return
	}
	seconds := after.times.At.Sub(before.times.At).Seconds()
	family, load, kernel := after.family(servers)-before.family(servers), 0.0, 0.0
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
	u.seconds, u.capacity = u.seconds+seconds, u.capacity+seconds*float64(after.times.Cores)
	u.load, u.server, u.kernel = u.load+load, u.server+max(family-load, 0), u.kernel+kernel
	u.foreign += max(after.times.BusySince(before.times)-family-kernel, 0)
	u.stolen += after.times.Stolen - before.times.Stolen
}

// family returns the seconds of all processes of the run. Those that have ended are in the times of their parents.
func (s *Snapshot) family(servers []int) (seconds float64) {
	for pid, p := range s.processes {
		if s.belongs(pid, servers) {
			seconds += p.CPUTime() + float64(p.CUTime+p.CSTime)/ticks
		}
	}
	return seconds
}

func (s *Snapshot) belongs(pid int, servers []int) bool {
	for range len(s.processes) { // Ids can be used again during a snapshot, so parents could form a circle.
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
	// spoiledAbove is the part of the processors that others may have before the figures suffer by more than two runs differ anyway.
	spoiledAbove = 2 * result.NoisePercent / 100.0
	// minSeconds is the shortest time that ticks can divide.
	minSeconds = 0.5
	// maxNames bounds the programs that a warning names.
	maxNames = 3
)

// Figures returns the shares, in cores.
func (u *CPUUsage) Figures() (all result.Figures) {
	if u.seconds < minSeconds {
		return nil
	}
	share := func(name, label string, seconds float64) result.Figure {
		return result.Fact(name, label, math.Round(100*seconds/u.seconds)/100, result.Cores)
	}
	const row = "processors used by"
	if u.server > 0 {
		all.Row(row, share("server_cores", "the server", u.server))
	}
	all.Row(row, share("load_cores", "the load", u.load), share("kernel_cores", "kernel threads", u.kernel))
	all.Row("and by others", share("foreign_cores", "programs", u.foreign), share("stolen_cores", "virtual machines", u.stolen))
	return all
}

// Warnings say who has spoiled the figures.
func (u *CPUUsage) Warnings() (all []string) {
	if u.seconds < minSeconds {
		return nil
	}
	const so = " So rates are lower and latencies higher than this machine allows."
	if u.foreign > spoiledAbove*u.capacity {
		all = append(all, fmt.Sprintf("Other programs used %.0f %% of the processors%s.%s Run the load again when it is quiet.", 100*u.foreign/u.capacity, u.names(), so))
	}
	if u.stolen > spoiledAbove*u.capacity {
		all = append(all, fmt.Sprintf("The host of this virtual machine gave %.0f %% of the processors to others.%s", 100*u.stolen/u.capacity, so))
	}
	if u.load > 0.9*u.seconds && u.server > 0 && u.load > u.server {
		all = append(all, "The load used a whole core, and more than the server. So the rate may be its limit, and not that of the server.")
	}
	return all
}

func (u *CPUUsage) names() string {
	names := slices.SortedFunc(maps.Keys(u.byName), func(a, b string) int { return cmp.Compare(u.byName[b], u.byName[a]) })
	names = slices.DeleteFunc(names, func(name string) bool { return u.byName[name] < u.foreign/20 })
	if len(names) == 0 {
		return ""
	}
	return " (among them " + strings.Join(names[:min(len(names), maxNames)], ", ") + ")"
}
