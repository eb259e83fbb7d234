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

	"kith.example/actors/cluster/health"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest"
)

const (
	publicPort, internalPort, clusterPort = "8000", "8002", "8004"
	// diskSize fits two copies of the store after a one-hour run. The image is sparse, so only written
	// blocks use memory.
	diskSize = "2G"
	// statusTimeout is the timeout for a status request.
	statusTimeout = time.Second
)

// settings force frequent flushes, and keep the Raft log so short that a node needs a full copy of the
// store after a few seconds offline.
var settings = []string{
	"tenants.bench.profile=bench", "listen.insecure=true", "max_connections=200", "max_unauthenticated=200", "http.max_conns=64",
	"storage.mem_table_bytes=4MiB", "storage.min_free_bytes=128MiB", "cluster.log_retention_bytes=64KiB",
}

// A node is a server with its network namespace and its disk, or a gateway, which has no disk.
type node struct {
	loadtest.Server
	testbed        *testbed
	name, ip       string
	network, image string // paths of the namespace file and disk image
	disk           string // where the image is mounted
	invitation     string
	gateway        bool
	upgraded       bool              // see binary
	shards         entity.ShardRange // the shards that the node must own

	process *exec.Cmd // nil while stopped
	done    chan struct{}
	mayEnd  bool   // an exit is expected
	thaw    func() // unfreezes the disk; no-op if it is not frozen
}

func (tb *testbed) newNode(shards entity.ShardRange) *node {
	n := tb.newProcess(fmt.Sprint("n", len(tb.nodes)+1))
	n.shards = shards
	n.disk = filepath.Join(tb.dir, n.name)
	tb.nodes = append(tb.nodes, n)
	n.image = n.disk + ".img"
	n.DataDir = filepath.Join(n.disk, "data")
	tb.run("mkfs.ext4", "-q", "-m", "0", n.image, diskSize)
	n.mount()
	return n
}

// newProcess creates the network namespace of a node or gateway, on the next subnet.
func (tb *testbed) newProcess(name string) *node {
	number := len(tb.processes()) + 1
	n := &node{testbed: tb, name: name, ip: fmt.Sprintf("10.0.%d.2", number), network: filepath.Join(tb.dir, name+".net"), thaw: func() {}}
	n.Address = n.ip + ":" + publicPort
	n.Internal = "http://" + n.ip + ":" + internalPort
	n.Token = tb.token
	n.URL = "ws://" + n.Address + "/connection/websocket"
	n.HTTP = "http://" + n.Address
	router := fmt.Sprintf("10.0.%d.1", number)
	tb.must(os.WriteFile(n.network, nil, 0o600))
	tb.run("unshare", "--net="+n.network, "true")
	tb.runWithInput(
		fmt.Sprintf("link add name %[1]s up type veth peer name eth0 netns %s\naddress add %s/24 dev %[1]s\n",
			n.name, n.network, router),
		"ip", "-batch", "-")
	tb.runWithInput(fmt.Sprintf("link set lo up\nlink set eth0 up\naddress add %s/24 dev eth0\nroute add default via %s\n", n.ip, router),
		"nsenter", "--net="+n.network, "ip", "-batch", "-")
	return n
}

func (n *node) mount() { n.testbed.run("mount", "--mkdir", "-o", "loop", n.image, n.disk) }

// start starts the server without waiting for it to be ready.
func (n *node) start() {
	if n.testbed.err != nil {
		return
	}
	command := []string{"serve", "--data-dir", n.DataDir}
	own := []string{"cluster.name=" + n.name}
	if n.gateway {
		command = []string{"gateway"}
		own = append(own, "cluster.join="+n.invitation)
	} else if n.invitation != "" {
		own = append(own, "cluster.listen="+n.ip+":"+clusterPort, "cluster.join="+n.invitation)
	}
	args := slices.Concat([]string{"--net=" + n.network, n.binary()}, command,
		[]string{"--json", "--listen-ws", n.Address, "--listen-internal", n.ip + ":" + internalPort})
	for _, setting := range slices.Concat(own, settings, n.testbed.bucket) {
		args = append(args, "--set", setting)
	}
	cmd := exec.Command("nsenter", args...)
	done := make(chan struct{})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Env = append(os.Environ(), "TEST_KITH_MUTANT="+*mutantName)
	said, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	n.testbed.must(err)
	if err != nil {
		return
	}
	n.process = cmd
	n.done = done
	n.mayEnd = false
	go func() { // Runs until the process exits.
		defer close(done)
		for lines := bufio.NewScanner(said); lines.Scan(); {
			_, _ = fmt.Fprintln(n.testbed.log, n.name, lines.Text()) // Logging is best effort.
			if strings.Contains(lines.Text(), proposingSplit) {
				if proposed := n.testbed.splitProposed.Swap(nil); proposed != nil {
					close(*proposed)
				}
			}
		}
		n.testbed.note("%s exited: %v", n.name, cmd.Wait())
	}()
}

// join gets an invitation from member and starts n, whose data directory must be empty.
func (n *node) join(member *node) {
	var i adminapi.Invitation
	n.testbed.await("an invitation", func() bool {
		return member.Cluster(n.testbed.ctx, adminapi.ClusterRequest{Do: adminapi.ClusterInvite, Listen: member.ip + ":" + clusterPort}, &i) == nil
	})
	n.invitation = i.Join
	n.start()
}

// status returns the node's cluster status, or the zero value if it does not respond.
func (n *node) status() (s health.Status) {
	ctx, cancel := context.WithTimeout(n.testbed.ctx, statusTimeout)
	defer cancel()
	if n.Cluster(ctx, adminapi.ClusterRequest{}, &s) != nil {
		return health.Status{}
	}
	return s
}

func (n *node) signal(s syscall.Signal) {
	if n.process != nil {
		_ = n.process.Process.Signal(s) // await detects an exited process.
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

// paused reports whether all of the node's threads have stopped.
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

// kill sends SIGKILL and waits for the node to exit.
func (n *node) kill() {
	if n.process == nil {
		return
	}
	if n.ended() && !n.mayEnd {
		n.testbed.must(fmt.Errorf("%s exited unexpectedly: %v", n.name, n.process.ProcessState))
	}
	n.signal(syscall.SIGKILL)
	<-n.done
	n.process = nil
}

// failDisk drops unsynced writes and makes all disk I/O fail until the disk is remounted.
func (n *node) failDisk() {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	n.mayEnd = true
	// Pause the node first. An fsync that races with the ext4 shutdown can succeed even though its data is
	// dropped, which a real power loss never lets a program observe.
	n.signal(syscall.SIGSTOP)
	defer n.signal(syscall.SIGCONT)
	n.testbed.await("the node to pause", n.paused)
	root, err := os.Open(n.disk)
	if err == nil {
		err = errors.Join(unix.IoctlSetPointerInt(int(root.Fd()), shutdown, noLogFlush), root.Close())
	}
	n.testbed.must(err)
}

// reboot remounts a failed disk and restarts the node.
func (n *node) reboot() {
	n.kill()
	n.testbed.run("umount", n.disk)
	n.mount()
	n.start()
}

// fill fills the disk until only left bytes remain. The returned function frees the space.
func (n *node) fill(left int64) (free func()) {
	name := filepath.Join(n.disk, "ballast")
	f, err := os.Create(name)
	n.testbed.must(err)
	if err != nil {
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

// freeze blocks all disk writes until thaw is called. A helper shell thaws the disk when its stdin closes,
// even if this program crashes, because a process blocked on a frozen disk cannot be killed.
func (n *node) freeze() {
	cmd := exec.Command("sh", "-c", `trap '' PIPE; fsfreeze -f "$0" || exit; echo; read -r _; fsfreeze -u "$0"`, n.disk)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		n.testbed.must(err)
		return
	}
	_, _ = out.Read(make([]byte, 1)) // Wait reports any failure.
	n.thaw = func() {
		n.thaw = func() {}
		n.testbed.must(errors.Join(in.Close(), cmd.Wait()))
	}
}
