package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"kith/actors/cluster"
	"kith/gateway/httpapi"
	"kith/loadtest"
)

const (
	publicPort, internalPort, clusterPort = "8000", "8002", "8004"
	// diskSize has room for two stores of an hour. Only what is written takes memory.
	diskSize = "2G"
	// askFor bounds the wait for a node's status.
	askFor = time.Second
)

// settings make the store write files often, and a node that is away for seconds need a copy.
var settings = []string{
	"tenants.bench.profile=bench", "listen.insecure=true", "max_connections=200", "max_unauthenticated=200", "http.max_conns=16",
	"storage.mem_table_bytes=4MiB", "storage.min_free_bytes=128MiB", "cluster.log_retention_bytes=64KiB",
}

// A node is a server with its network namespace and its disk.
type node struct {
	loadtest.Server
	testbed        *testbed
	name, ip       string
	network, image string // files
	disk           string // where the image is mounted
	invitation     string

	process *exec.Cmd // nil: it was stopped
	done    chan struct{}
	mayEnd  bool   // its disk has failed or is full
	thaw    func() // does nothing unless its disk is frozen
}

func (tb *testbed) newNode(dir string, number int) *node {
	n := &node{testbed: tb, name: fmt.Sprint("n", number), ip: fmt.Sprintf("10.0.%d.2", number), thaw: func() {}}
	n.disk = filepath.Join(dir, n.name)
	n.network, n.image, n.DataDir = n.disk+".net", n.disk+".img", filepath.Join(n.disk, "data")
	n.Address, n.Internal = n.ip+":"+publicPort, "http://"+n.ip+":"+internalPort
	n.URL = "ws://" + n.Address + "/connection/websocket"
	router := fmt.Sprintf("10.0.%d.1", number)
	tb.must(os.WriteFile(n.network, nil, 0o600))
	tb.run("unshare", "--net="+n.network, "true")
	tb.runWithInput(fmt.Sprintf("link add name %[1]s up type veth peer name eth0 netns %s\naddress add %s/24 dev %[1]s\n", n.name, n.network, router), "ip", "-batch", "-")
	tb.runWithInput(fmt.Sprintf("link set lo up\nlink set eth0 up\naddress add %s/24 dev eth0\nroute add default via %s\n", n.ip, router),
		"nsenter", "--net="+n.network, "ip", "-batch", "-")
	tb.run("mkfs.ext4", "-q", "-m", "0", n.image, diskSize)
	n.mount()
	return n
}

func (n *node) mount() { n.testbed.run("mount", "--mkdir", "-o", "loop", n.image, n.disk) }

// start starts the server, and does not wait for it.
func (n *node) start() {
	if n.testbed.err != nil {
		return
	}
	args := []string{"--net=" + n.network, *program, "serve", "--json", "--data-dir", n.DataDir, "--listen-ws", n.Address, "--listen-internal", n.ip + ":" + internalPort}
	own := []string{"cluster.name=" + n.name}
	if n.invitation != "" {
		own = append(own, "cluster.listen="+n.ip+":"+clusterPort, "cluster.join="+n.invitation)
	}
	for _, setting := range append(own, settings...) {
		args = append(args, "--set", setting)
	}
	cmd, done := exec.Command("nsenter", args...), make(chan struct{})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	said, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if n.testbed.must(err); err != nil {
		return
	}
	n.process, n.done, n.mayEnd = cmd, done, false
	go func() { // It ends with the process.
		defer close(done)
		for lines := bufio.NewScanner(said); lines.Scan(); {
			_, _ = fmt.Fprintln(n.testbed.log, n.name, lines.Text()) // It only explains.
		}
		n.testbed.note("%s has ended: %v", n.name, cmd.Wait())
	}()
}

// join starts a node with an empty folder.
func (n *node) join(member *node) {
	var i httpapi.Invitation
	n.testbed.await("an invitation", func() bool {
		return member.Cluster(n.testbed.ctx, httpapi.ClusterRequest{Do: httpapi.ClusterInvite, Listen: member.ip + ":" + clusterPort}, &i) == nil
	})
	n.invitation = i.Join
	n.start()
}

// status is zero if the node does not answer.
func (n *node) status() (s cluster.Status) {
	ctx, cancel := context.WithTimeout(n.testbed.ctx, askFor)
	defer cancel()
	if n.Cluster(ctx, httpapi.ClusterRequest{}, &s) != nil {
		return cluster.Status{}
	}
	return s
}

func (n *node) signal(s syscall.Signal) {
	if n.process != nil {
		_ = n.process.Process.Signal(s) // If it has ended, await notices.
	}
}

func (n *node) ended() bool {
	select {
	case <-n.done:
		return true
	default:
		return false
	}
}

// paused reports whether no thread of the node is in a system call.
func (n *node) paused() bool {
	if n.process == nil || n.ended() {
		return true
	}
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", n.process.Process.Pid)) // The pattern is valid.
	return !slices.ContainsFunc(threads, func(name string) bool {
		status, err := os.ReadFile(name)
		return err == nil && !strings.Contains(string(status), "State:\tT")
	})
}

// kill is kill -9.
func (n *node) kill() {
	if n.process == nil {
		return
	}
	if n.ended() && !n.mayEnd {
		n.testbed.must(fmt.Errorf("%s has ended by itself: %v", n.name, n.process.ProcessState))
	}
	n.signal(syscall.SIGKILL)
	<-n.done
	n.process = nil
}

// failDisk makes every later use of the disk fail, and drops what was not synced. The disk works again when it is mounted anew.
func (n *node) failDisk() {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	n.mayEnd = true
	// An fsync that overlaps with the shutdown of ext4 may succeed although its data is dropped. No real power cut lets a program see that.
	n.signal(syscall.SIGSTOP)
	defer n.signal(syscall.SIGCONT)
	n.testbed.await("the node to pause", n.paused)
	root, err := os.Open(n.disk)
	if err == nil {
		err = errors.Join(unix.IoctlSetPointerInt(int(root.Fd()), shutdown, noLogFlush), root.Close())
	}
	n.testbed.must(err)
}

// reboot starts a node whose disk has failed.
func (n *node) reboot() {
	n.kill()
	n.testbed.run("umount", n.disk)
	n.mount()
	n.start()
}

// fill takes all room on the disk but some bytes, until the returned function is called.
func (n *node) fill(left int64) (free func()) {
	name := filepath.Join(n.disk, "ballast")
	f, err := os.Create(name)
	if n.testbed.must(err); err != nil {
		return func() {}
	}
	size := int64(0)
	for step := int64(1 << 30); step >= 4<<10; {
		if unix.Fallocate(int(f.Fd()), 0, size, step) == nil {
			size += step
		} else {
			step /= 2
		}
	}
	if left > 0 {
		n.testbed.must(f.Truncate(size - left))
	}
	n.testbed.must(f.Close())
	return func() { n.testbed.must(os.Remove(name)) }
}

// freeze makes every write to the disk wait until thaw. A shell thaws it when its input ends, so also if this program is
// killed: nothing ends a process that waits for a frozen disk.
func (n *node) freeze() {
	cmd := exec.Command("sh", "-c", `trap '' PIPE; fsfreeze -f "$0" || exit; echo; read -r _; fsfreeze -u "$0"`, n.disk)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		n.testbed.must(err)
		return
	}
	_, _ = out.Read(make([]byte, 1)) // Wait says if it has failed.
	n.thaw = func() {
		n.thaw = func() {}
		n.testbed.must(errors.Join(in.Close(), cmd.Wait()))
	}
}
