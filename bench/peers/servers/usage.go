package servers

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/procfs"

	"kith/loadtest"
)

// clockTick is the unit of times in /proc/*/stat.
const clockTick = 10 * time.Millisecond

// Usage implements loadtest.Peer. It counts all processes of the instance and their descendants, also those that have ended. Memory is their
// proportional share, because the resident sizes of a database's processes would count its shared buffers many times.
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
			continue // It has ended meanwhile.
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
		u.System, u.RSS = u.System+system, u.RSS+memoryOf(p.PID)
		family = append(family, children[p.PID]...)
	}
	return u, nil
}

// memoryOf returns the proportional share of a process in bytes. One that has ended has none.
func memoryOf(pid int) uint64 {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	maps, _ := p.ProcSMapsRollup() // Likewise.
	return maps.Pss
}
