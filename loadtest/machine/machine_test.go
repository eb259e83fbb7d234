package machine

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/prometheus/procfs"
)

func TestDescribe_ReportsContainerLimitsWithoutSecrets(t *testing.T) {
	for version, files := range map[string]map[string]string{
		"2": {
			"proc/self/cgroup":           "0::/a/b",
			"sys/fs/cgroup/a/b/cpu.max":  "max 100000",
			"sys/fs/cgroup/a/cpu.max":    "150000 100000",
			"sys/fs/cgroup/a/memory.max": "1073741824",
		},
		"1": {
			"proc/self/cgroup": "2:cpu,cpuacct:/a\n1:memory:/a",
			"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_quota_us":  "150000",
			"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_period_us": "100000",
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us":    "-1",
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us":   "100000",
			"sys/fs/cgroup/memory/a/memory.limit_in_bytes":  "1073741824",
		},
	} {
		files["proc/meminfo"] = "MemTotal: 8388608 kB"
		files["proc/cpuinfo"] = "model\t: 85\nmodel name\t: Fast   One"
		root := fstest.MapFS{}
		for name, text := range files {
			root[name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		got := fmt.Sprint(describe(root, []string{"GOGC=50", "KITH_KEY=secret", "TOKEN=secret"}))
		for _, want := range []string{
			"{processor Fast One}", "{memory 8 GiB}", "{memory limit 1 GiB}", "{CPU limit 1.50 cores}", "{GOGC 50}",
			"{KITH_KEY is set}",
		} {
			if !strings.Contains(got, want) || strings.Contains(got, "secret") {
				t.Errorf("with cgroups %s the machine is %s, want %s and no secret", version, got, want)
			}
		}
	}
}

// Process IDs for tenSeconds.
const self, server, child, kernel, stranger = 10, 11, 12, 13, 14

// tenSeconds returns the CPU usage of two cores over ten seconds. seconds maps process IDs to their CPU time.
func tenSeconds(seconds map[int]uint, stolen float64) *CPUUsage {
	snapshot := func(at time.Duration) *Snapshot {
		return &Snapshot{self: self, times: Times{At: time.Time{}.Add(at), Cores: 2}, processes: map[int]procfs.ProcStat{
			self: {PPID: 1}, server: {PPID: 1, UTime: 5000}, child: {PPID: self}, kernel: {Flags: kernelThread}, stranger: {PPID: 1, Comm: "compiler"},
		}}
	}
	before, after := snapshot(0), snapshot(10*time.Second)
	after.times.Idle = 20 - stolen
	after.times.Stolen = stolen
	for pid, s := range seconds {
		p := after.processes[pid]
		p.UTime += s * ticks
		after.processes[pid] = p
		after.times.Idle -= float64(s)
	}
	u := &CPUUsage{}
	u.Add(before, after, []int{server})
	return u
}

func TestCPUUsage_AttributesEverySecond(t *testing.T) {
	figures := tenSeconds(map[int]uint{self: 2, child: 1, server: 6, kernel: 1, stranger: 5}, 2).Figures()
	for name, want := range map[string]float64{"load_cores": 0.3, "server_cores": 0.6, "kernel_cores": 0.1, "foreign_cores": 0.5, "stolen_cores": 0.2} {
		if f, _ := figures.Find(name); f.Value != want {
			t.Errorf("%s = %v, want %v", name, f.Value, want)
		}
	}
}

func TestCPUUsage_WarnsOnlyOfInterference(t *testing.T) {
	for want, u := range map[string]*CPUUsage{
		"[]": tenSeconds(map[int]uint{self: 5, server: 11, kernel: 3, stranger: 1}, 0),
		"[Other programs used 25% of the CPU (including compiler).": tenSeconds(map[int]uint{server: 10, stranger: 5}, 0),
		"[The hypervisor gave 20%":                                  tenSeconds(map[int]uint{server: 10}, 4),
		"[The load generator used a full core":                      tenSeconds(map[int]uint{self: 10, server: 4}, 0),
	} {
		if got := fmt.Sprint(u.Warnings()); !strings.HasPrefix(got, want) {
			t.Errorf("the warnings are %s, want %s", got, want)
		}
	}
}
