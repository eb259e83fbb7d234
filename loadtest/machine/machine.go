// Package machine describes the machine that a load runs on, and attributes its CPU usage to
// processes. Most values are available only on Linux.
package machine

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"

	"kith.example/internal/config"
	"kith.example/loadtest/result"
)

// Describe returns the machine's specifications and this process's resource limits, which a spawned server
// inherits.
func Describe() []result.Setting {
	all := describe(os.DirFS("/"), os.Environ())
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil {
		all = append(all, result.Setting{Name: "descriptors", Value: result.Number(float64(files.Cur))})
	}
	return all
}

func describe(root fs.FS, environment []string) (all []result.Setting) {
	add := func(name, value string) {
		if value != "" {
			all = append(all, result.Setting{Name: name, Value: value})
		}
	}
	add("system", runtime.GOOS+"/"+runtime.GOARCH)
	add("kernel", read(root, "proc/sys/kernel/osrelease"))
	add("processor", field(read(root, "proc/cpuinfo"), "model name"))
	add("cores", strconv.Itoa(runtime.NumCPU()))
	add("governor", read(root, "sys/devices/system/cpu/cpu0/cpufreq/scaling_governor"))
	if kib, err := strconv.ParseInt(strings.TrimSuffix(field(read(root, "proc/meminfo"), "MemTotal"), " kB"), 10, 64); err == nil {
		add("memory", result.Bytes.Format(float64(kib<<10)))
		limit := "none"
		if least := config.MemoryOf(root); least < kib<<10 {
			limit = result.Bytes.Format(float64(least))
		}
		add("memory limit", limit)
		limit = "none"
		if cores := quota(root); cores > 0 {
			limit = result.Cores.Format(cores)
		}
		add("CPU limit", limit)
	}
	add("local ports", strings.Join(strings.Fields(read(root, "proc/sys/net/ipv4/ip_local_port_range")), "–"))
	add("somaxconn", read(root, "proc/sys/net/core/somaxconn"))
	for _, variable := range slices.Sorted(slices.Values(environment)) {
		switch name, value, _ := strings.Cut(variable, "="); {
		case slices.Contains([]string{"GOGC", "GOMEMLIMIT", "GOMAXPROCS", "GODEBUG"}, name):
			add(name, value)
		case strings.HasPrefix(name, "KITH_"):
			add(name, "is set") // The value may be a secret, and results get shared.
		}
	}
	return all
}

// read returns a file's trimmed contents, or "" on error.
func read(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, name) // Missing values are omitted from the report.
	return strings.TrimSpace(string(text))
}

// field returns the value of the first "name: value" line in text.
func field(text, name string) string {
	for line := range strings.Lines(text) {
		if key, value, _ := strings.Cut(line, ":"); strings.TrimSpace(key) == name {
			return strings.Join(strings.Fields(value), " ")
		}
	}
	return ""
}

// quota returns the lowest CPU limit of this process's cgroup and its ancestors in cores, or 0 if there is none. It
// supports cgroup v1 and v2.
func quota(root fs.FS) float64 {
	var limits []float64
	for line := range strings.Lines(read(root, "proc/self/cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) < 3 {
			continue
		}
		for group := path.Join("/", parts[2]); ; group = path.Dir(group) {
			dir := path.Join("sys/fs/cgroup", parts[1], group)
			var allowed, period float64
			text := read(root, dir+"/cpu.max") + read(root, dir+"/cpu.cfs_quota_us") + " " + read(root, dir+"/cpu.cfs_period_us")
			if _, err := fmt.Sscan(text, &allowed, &period); err == nil && allowed > 0 && period > 0 {
				limits = append(limits, allowed/period)
			}
			if group == "/" {
				break
			}
		}
	}
	if limits == nil {
		return 0
	}
	return slices.Min(limits)
}

// Disk returns the type of the file system that contains dir, such as "ext4", or "" if unknown.
func Disk(dir string) (kind string) {
	dir, _ = filepath.Abs(dir) // If it fails, no mount matches.
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	}
	mounts, _ := procfs.GetMounts() // Linux only.
	longest := 0
	for _, m := range mounts {
		if at := strings.TrimSuffix(m.MountPoint, "/") + "/"; strings.HasPrefix(dir+"/", at) && len(at) >= longest {
			kind = m.FSType
			longest = len(at)
		}
	}
	return kind
}
