package cli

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

	"kith/actors/cluster"
	"kith/actors/pb"
	"kith/internal/datadir"
)

// This file is about a node that has not heard yet of what another one has done.

// heldUp writes only while its lock is not held.
type heldUp struct {
	io.Writer
	lock *sync.RWMutex
}

func (h heldUp) Write(b []byte) (int, error) {
	h.lock.RLock()
	defer h.lock.RUnlock()
	return h.Writer.Write(b)
}

// trioWithALag starts a cluster that a leads. While lag is locked, what the others send to c is held up.
func trioWithALag(t *testing.T) (a, c *served, lag *sync.RWMutex) {
	t.Parallel()
	front, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { front.Close() })
	a, lag = aNode(t, t.TempDir(), "a"), &sync.RWMutex{}
	b := aNode(t, t.TempDir(), "b", a.invitation(t)...)
	own, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, own.Close())
	go func() {
		for outer, err := front.Accept(); err == nil; outer, err = front.Accept() {
			inner, err := net.Dial("tcp", own.Addr().String())
			if err != nil {
				outer.Close()
				continue
			}
			go func() { _, _ = io.Copy(heldUp{inner, lag}, outer); inner.Close() }()
			go func() { _, _ = io.Copy(outer, inner); outer.Close() }()
		}
	}()
	c = aNode(t, t.TempDir(), "c", append(a.invitation(t), "cluster.listen="+own.Addr().String(), "cluster.advertise="+front.Addr().String())...)
	whole(t, a, b, c)
	a.leads(t)
	return a, c, lag
}

func TestADeviceThatWasSignedOutDoesNothingThroughANodeThatIsBehind(t *testing.T) {
	a, c, lag := trioWithALag(t)
	id := a.direct(t)
	in, _ := id.Int64() // It is a number.
	thief := c.listens(t, "ann", "stolen")
	must(t, thief.Call(t.Context(), "Messages.Send", &pb.SendRequest{ConversationId: uint64(in), Content: pb.TextContent("mine")}, &pb.SendResponse{}))
	lag.Lock()
	must(t, a.post(t, a.aToken(t, "ann", "phone", time.Hour), "Devices.SignOut", `{"device_id":"stolen"}`))
	sent := make(chan error, 1)
	go func() {
		sent <- thief.Call(t.Context(), "Messages.Send", &pb.SendRequest{ConversationId: uint64(in), Content: pb.TextContent("by the thief")}, &pb.SendResponse{})
	}()
	time.Sleep(300 * time.Millisecond) // If the call comes later, it is refused all the more.
	lag.Unlock()
	_ = receive(t, sent)
	a.say(t, "bob", id, "after")
	for _, text := range a.history(t, id) {
		if text == "by the thief" {
			t.Error("the message was sent")
		}
	}
}

func TestANodeThatHasMissedADeletionDeletesTheFileWhenItIsBack(t *testing.T) {
	a, c, lag := trioWithALag(t)
	a.store(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	lag.Lock()
	soon(t, "c has no leader", func() bool { return c.Host.Ready() != nil })
	must(t, (&EraseCmd{AdminFlags: a.admin(), User: "ann", Yes: true}).run(nil, io.Discard))
	awaitObjects(t, a.Config.FilesDir())
	time.Sleep(6 * time.Second) // The request to delete it is given up.
	lag.Unlock()
	awaitObjects(t, c.Config.FilesDir())
}

func TestAnUploadThatAnotherNodeHasCompletedKeepsItsBytes(t *testing.T) {
	a, b, c := trio(t)
	file := noise(4000)
	other := bytes.Clone(file)
	slices.Reverse(other)
	ref := a.sharer(t, "mal").begins(len(file))
	late := a.sharer(t, "mal").stalls(ref, len(other), other[:len(other)-1])
	soon(t, "a works on it", func() bool { return len(uploadsOf(t, a)) > 0 })
	b.sharer(t, "mal").patches(ref, 0, file).want(t, 204, "")
	_, err := late.Write(other[len(other)-1:])
	must(t, err)
	_, err = io.ReadFull(late, make([]byte, 1)) // Its answer begins.
	must(t, err)
	for _, s := range []*served{a, b, c} {
		s.sharer(t, "mal").gets("/v1/files/"+ref, file)
	}
}

func uploadsOf(t *testing.T, s *served) []string {
	found, err := filepath.Glob(filepath.Join(s.Config.DataDir, "files", "uploads", "[0-9]*"))
	must(t, err)
	return found
}

func TestANodeThatWasCutOffCountsOnlyWhenItHasItsFiles(t *testing.T) {
	a, c, lag := trioWithALag(t)
	a.store(t, "ann", "letter", "dear bob")
	awaitObjects(t, c.Config.FilesDir(), "dear bob")
	lag.Lock()
	soon(t, "c has no leader", func() bool { return c.Host.Ready() != nil })
	incoming := filepath.Join(c.Config.FilesDir(), datadir.Uploads, "incoming")
	must(t, errors.Join(os.Remove(objectFiles(t, c.Config.FilesDir())["dear bob"]), os.RemoveAll(incoming), os.WriteFile(incoming, nil, 0o600))) // It cannot fetch.
	soon(t, "a knows that", func() bool { return strings.Contains(a.status(), "not ready") || strings.Contains(a.status(), "away") })
	lag.Unlock()
	soon(t, "c is ready, and cannot be counted on", func() bool {
		s := a.status()
		return !strings.Contains(s, "not ready") && strings.Contains(s, "still catching up")
	})
}

func TestAFileThatADiskHasChangedIsReplacedByAGoodCopy(t *testing.T) {
	a, b, c := trio(t)
	var letters []string
	for i := range 8 { // The others are asked in any order.
		letters = append(letters, fmt.Sprint("dear bob ", i))
		a.store(t, "ann", "letter", letters[i])
	}
	for _, s := range []*served{c, a, b} {
		awaitObjects(t, s.Config.FilesDir(), letters...)
	}
	for _, s := range []*served{a, b} {
		for letter, path := range objectFiles(t, s.Config.FilesDir()) {
			must(t, os.WriteFile(path, []byte(strings.ToUpper(letter)), 0o600))
		}
	}
	_ = (&FilesCheckCmd{AdminFlags: a.admin(), Read: true}).run(io.Discard) // It finds them.
	awaitObjects(t, a.Config.FilesDir(), letters...)
	soon(t, "the warning ends", func() bool { return a.Depot.LossWarning() == nil })
}

func TestANodeThatHasMissedAFileSaysSo(t *testing.T) {
	a, b, c := trio(t)
	a.leads(t)
	c.end(t)
	c.again(t, "storage.min_free_bytes=1024GiB")
	hasFiles := func() bool {
		return slices.ContainsFunc(b.Host.Status().Nodes, func(n cluster.NodeStatus) bool { return n.Name == "c" && n.Running && n.HasFiles })
	}
	soon(t, "it has looked", hasFiles)
	time.Sleep(time.Second) // It looks again for each node that it meets.
	a.store(t, "ann", "letter", "dear bob")
	soon(t, "it says that it lacks files", func() bool { return !hasFiles() })
}

func TestACheckOrADownloadRepairsAnObjectThatIsMissingOrTooLong(t *testing.T) {
	a, b, c := trio(t)
	ann := a.sharer(t, "ann")
	ref := ann.uploads([]byte("dear bob"), "")
	for _, s := range []*served{a, b, c} {
		awaitObjects(t, s.Config.FilesDir(), "dear bob")
	}
	path := objectFiles(t, a.Config.FilesDir())["dear bob"]
	check := func() { _ = (&FilesCheckCmd{AdminFlags: a.admin()}).run(io.Discard) }
	must(t, os.WriteFile(path, []byte("dear bob, and more"), 0o600))
	check()
	awaitObjects(t, a.Config.FilesDir(), "dear bob")
	for _, notice := range []func(){check, func() { ann.gets("/v1/files/"+ref, []byte("dear bob")) }} {
		whole(t, a)
		must(t, os.Remove(path))
		notice()
		awaitObjects(t, a.Config.FilesDir(), "dear bob")
	}
}

func TestNodesThatHaveAllMovedFindEachOther(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, bytes.Repeat([]byte("0123456789abcdef"), 4), 0o600))
	var all [3]*served
	dirs := [...]string{t.TempDir(), t.TempDir(), t.TempDir()}
	for range 2 {
		var addrs []string
		for range all {
			addrs = append(addrs, strings.TrimSuffix(ownAddress(), "0")+"17946")
		}
		for i, name := range []string{"a", "b", "c"} {
			all[i] = aNode(t, dirs[i], name, "cluster.secret_file="+secret, "cluster.founder=a", "cluster.listen="+addrs[i], "cluster.join="+strings.Join(addrs, ","))
		}
		whole(t, all[:]...)
		for _, s := range all {
			s.end(t)
		}
	}
}
