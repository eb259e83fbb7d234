package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/actors/pb"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/files"
)

// These tests cover a node that lags behind the rest of its cluster.

// pausableWriter writes only while its lock is not held.
type pausableWriter struct {
	io.Writer
	lock *sync.RWMutex
}

func (h pausableWriter) Write(b []byte) (int, error) {
	h.lock.RLock()
	defer h.lock.RUnlock()
	return h.Writer.Write(b)
}

// startClusterWithLag starts a cluster with node a as the leader. While lag is locked, traffic to node c is paused.
func startClusterWithLag(t *testing.T) (a, c *testServer, lag *sync.RWMutex) {
	front, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { front.Close() })
	a = startNode(t, t.TempDir(), "a")
	lag = &sync.RWMutex{}
	b := startNode(t, t.TempDir(), "b", a.invite(t)...)
	own := servertest.FreeAddr(t)
	go func() {
		for outer, err := front.Accept(); err == nil; outer, err = front.Accept() {
			inner, err := net.Dial("tcp", own)
			if err != nil {
				outer.Close()
				continue
			}
			go func() {
				_, _ = io.Copy(pausableWriter{inner, lag}, outer)
				inner.Close()
			}()
			go func() {
				_, _ = io.Copy(outer, inner)
				outer.Close()
			}()
		}
	}()
	c = startNode(t, t.TempDir(), "c", append(a.invite(t), "cluster.listen="+own, "cluster.advertise="+front.Addr().String())...)
	awaitHealthy(t, a, b, c)
	a.makeLeader(t)
	return a, c, lag
}

func TestCluster_LaggingNodeRejectsSignedOutDevice(t *testing.T) {
	t.Parallel()
	a, c, lag := startClusterWithLag(t)
	id := a.OpenDirect(t)
	in, _ := id.Int64() // The ID is always an integer.
	thief := c.connect(t, "ann", "stolen")
	must(t, thief.Call(t.Context(), "Messages.Send", &pb.SendRequest{ConversationId: uint64(in), Content: pb.TextContent("mine")}, &pb.SendResponse{}))
	lag.Lock()
	must(t, a.callWithToken(t, a.DeviceToken(t, "ann", "phone", time.Hour), "Devices.SignOut", `{"device_id":"stolen"}`))
	open := c.metric(t, "kith_cluster_open_commands", "")
	sent := make(chan error, 1)
	go func() {
		sent <- thief.Call(t.Context(), "Messages.Send",
			&pb.SendRequest{ConversationId: uint64(in), Content: pb.TextContent("by the thief")}, &pb.SendResponse{})
	}()
	servertest.Eventually(t, "c has forwarded or rejected the call", func() bool {
		return c.metric(t, "kith_cluster_open_commands", "") > open || len(sent) > 0
	})
	lag.Unlock()
	_ = servertest.Receive(t, sent)
	a.SendText(t, "bob", id, "after")
	for _, text := range a.History(t, id) {
		if text == "by the thief" {
			t.Error("the message was sent")
		}
	}
}

func TestClusterFiles_MissedDeletionIsApplied(t *testing.T) {
	t.Parallel()
	a, c, lag := startClusterWithLag(t)
	a.Upload(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	lag.Lock()
	servertest.Eventually(t, "c has no leader", func() bool { return c.Host.Ready() != nil })
	a.erase(t, "ann")
	awaitObjects(t, a.Config.FilesDir())
	servertest.Eventually(t, "the request to delete c's copy times out", func() bool {
		pending, err := a.Host.PendingEvents(files.DeletionsConsumer, a.Tenants.Named("demo").Number, false)
		return err == nil && len(pending) == 0
	})
	lag.Unlock()
	awaitObjects(t, c.Config.FilesDir())
}

func TestClusterFiles_CompletedUploadIsNotOverwritten(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	file := randomBytes(4000)
	other := bytes.Clone(file)
	slices.Reverse(other)
	ref := a.clientFor(t, "mal").beginUpload(len(file))
	late := a.clientFor(t, "mal").stallUpload(ref, len(other), other[:len(other)-1])
	servertest.Eventually(t, "a works on it", func() bool { return len(partialUploads(t, a)) > 0 })
	b.clientFor(t, "mal").patch(ref, 0, file).Want(t, 204, "")
	_, err := late.Write(other[len(other)-1:])
	must(t, err)
	_, err = io.ReadFull(late, make([]byte, 1)) // Wait for the response to the late request.
	must(t, err)
	for _, s := range []*testServer{a, b, c} {
		s.clientFor(t, "mal").wantFile("/v1/files/"+ref, file)
	}
}

func partialUploads(t *testing.T, s *testServer) []string {
	found, err := filepath.Glob(filepath.Join(s.Config.DataDir, "files", "uploads", "[0-9]*"))
	must(t, err)
	return found
}

func TestClusterFiles_ReconnectedNodeCountsOnlyWithAllFiles(t *testing.T) {
	t.Parallel()
	a, c, lag := startClusterWithLag(t)
	a.Upload(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	lag.Lock()
	servertest.Eventually(t, "c has no leader", func() bool { return c.Host.Ready() != nil })
	incoming := filepath.Join(c.Config.FilesDir(), datadir.Uploads, "incoming")
	// Delete c's copy of the object, and prevent c from fetching it again.
	must(t, errors.Join(os.Remove(objectFiles(t, c.Config.FilesDir())["dear bob"]), os.RemoveAll(incoming),
		os.WriteFile(incoming, nil, 0o600)))
	servertest.Eventually(t, "a knows that", func() bool {
		return strings.Contains(a.clusterStatus(), "not ready") || strings.Contains(a.clusterStatus(), "down for")
	})
	lag.Unlock()
	servertest.Eventually(t, "c is ready, and cannot be counted on", func() bool {
		s := a.clusterStatus()
		return !strings.Contains(s, "not ready") && strings.Contains(s, "still catching up")
	})
}

func TestClusterFiles_CorruptFileIsReplaced(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	var contents []string
	for i := range 8 { // Use several files, because the node asks its peers in no fixed order.
		contents = append(contents, fmt.Sprint("dear bob ", i))
		a.Upload(t, "ann", "letter", contents[i])
	}
	for _, s := range []*testServer{c, a, b} {
		awaitObjects(t, s.Config.FilesDir(), contents...)
	}
	for _, s := range []*testServer{a, b} {
		for _, path := range objectFiles(t, s.Config.FilesDir()) {
			flipMiddleBit(t, path)
		}
	}
	// The check is expected to report the damaged objects.
	_ = (&cli.FilesCheckCmd{AdminFlags: a.adminFlags(), Read: true}).Execute(io.Discard)
	awaitObjects(t, a.Config.FilesDir(), contents...)
	servertest.Eventually(t, "the warning ends", func() bool { return a.Files.LossWarning() == nil })
}

func TestClusterFiles_NodeReportsMissingFile(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	a.makeLeader(t)
	c.Close(t)
	c = c.restart(t, "storage.min_free_bytes=1024GiB")
	hasFiles := func() bool {
		return slices.ContainsFunc(b.Host.Status().Nodes, func(n health.NodeStatus) bool { return n.Name == "c" && n.Running && n.HasFiles })
	}
	// Node c checks its files again for each peer that connects to it.
	servertest.Eventually(t, "c hears from all peers, and has looked", func() bool {
		return health.IsHealthy(c.Host.Status(), 3, 3) && c.Host.Describe().HasFiles && hasFiles()
	})
	a.Upload(t, "ann", "letter", "dear bob")
	servertest.Eventually(t, "it says that it lacks files", func() bool { return !hasFiles() })
}

func TestClusterFiles_CheckOrDownloadRepairsObject(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	ann := a.clientFor(t, "ann")
	ref := ann.upload([]byte("dear bob"), "")
	for _, s := range []*testServer{a, b, c} {
		awaitObjects(t, s.Config.FilesDir(), "dear bob")
	}
	path := objectFiles(t, a.Config.FilesDir())["dear bob"]
	check := func() { _ = (&cli.FilesCheckCmd{AdminFlags: a.adminFlags()}).Execute(io.Discard) }
	appendToFile(t, path, []byte("and more"))
	check()
	awaitObjects(t, a.Config.FilesDir(), "dear bob")
	for _, notice := range []func(){check, func() { ann.wantFile("/v1/files/"+ref, []byte("dear bob")) }} {
		awaitHealthy(t, a)
		must(t, os.Remove(path))
		notice()
		awaitObjects(t, a.Config.FilesDir(), "dear bob")
	}
}

func TestCluster_SurvivesChangeOfAllAddresses(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, bytes.Repeat([]byte("0123456789abcdef"), 4), 0o600))
	var all [3]*testServer
	dirs := [...]string{t.TempDir(), t.TempDir(), t.TempDir()}
	for range 2 {
		var addrs []string
		for range all {
			addrs = append(addrs, strings.TrimSuffix(servertest.UniqueAddr(), "0")+"17946")
		}
		for i, name := range []string{"a", "b", "c"} {
			all[i] = startNode(t, dirs[i], name, "cluster.secret_file="+secret, "cluster.founder=a",
				"cluster.listen="+addrs[i], "cluster.join="+strings.Join(addrs, ","))
		}
		awaitHealthy(t, all[:]...)
		for _, s := range all {
			s.Close(t)
		}
	}
}
