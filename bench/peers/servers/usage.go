package servers

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/procfs"

	"kith.example/loadtest"
)

// clockTick is the unit of times in /proc/*/stat.
const clockTick = 10 * time.Millisecond

// Usage implements loadtest.Peer. It sums the instance's processes and their descendants, including exited
// children. Memory is the proportional set size (PSS), because RSS would count a database's shared buffers
// once per process.
func (inst *instance) Usage() (u loadtest.Usage, err error) {
	if err := inst.exitError(); err != nil {
		return u, err
	}
	all, err := procfs.AllProcs()
	if err != nil {
		return u, fmt.Errorf("list the processes: %w", err)
	}
	var family []procfs.ProcStat
	children := map[int][]procfs.ProcStat{}
	for _, p := range all {
		stat, err := p.Stat()
		if err != nil {
			continue // The process has exited.
		}
		children[stat.PPID] = append(children[stat.PPID], stat)
		if slices.ContainsFunc(inst.processes, func(own *process) bool { return own.Process.Pid == p.PID }) {
			family = append(family, stat)
		}
	}
	for i := 0; i < len(family); i++ {
		p := family[i]
		system := time.Duration(int(p.STime)+p.CSTime) * clockTick
		u.CPU += system + time.Duration(int(p.UTime)+p.CUTime)*clockTick
		u.System += system
		u.RSS += memoryOf(p.PID)
		family = append(family, children[p.PID]...)
	}
	return u, nil
}

// memoryOf returns a process's PSS in bytes, or 0 if it has exited.
func memoryOf(pid int) uint64 {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	maps, _ := p.ProcSMapsRollup() // Zero if the process has exited.
	return maps.Pss
}
