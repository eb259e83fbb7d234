package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"kith/storage"
	"kith/storage/keyfile"
)

// logRetentionAfterSnapshot is how long log compaction stays paused after a snapshot is sent, so that the
// receiver can catch up from the log.
const logRetentionAfterSnapshot = time.Minute

// sendSnapshot streams a snapshot of the store, provided that the store has reached the requested log index.
func (g *group) sendSnapshot(w http.ResponseWriter, r *http.Request) {
	s := g.member.Status()
	switch {
	case s.Leader != g.identity.ID && g.alive(s.Leader): // The leader must retain its log for the receiver, so followers serve snapshots only if there is no leader.
		refuse(w, http.StatusMisdirectedRequest, errNoLeader)
		return
	case s.Applied.Index < numberIn(r.URL.Query().Get("after")) || len(g.DB.Damaged()) > 0:
		refuse(w, http.StatusServiceUnavailable, errSnapshotUnavailable)
		return
	}
	g.copies.Add(1)
	defer g.copies.Add(-1)
	defer func() { g.copied.Store(int64(time.Since(g.started))) }()
	dir := filepath.Join(g.Folders.own("copies"), strconv.FormatUint(newID(), 36))
	err := os.MkdirAll(filepath.Dir(dir), 0o700)
	if err == nil {
		err = g.DB.Send(deadlineWriter{w}, dir)
	}
	if err != nil {
		g.Log.Warn("failed to send snapshot", "node", g.nameOf(numberIn(r.Header.Get(fromField))), "error", err)
	}
}

// deadlineWriter drops a receiver that reads nothing for a minute, because a snapshot in transit pins the
// log and the files that contain deleted data.
type deadlineWriter struct{ http.ResponseWriter }

func (p deadlineWriter) Write(b []byte) (int, error) {
	_ = http.NewResponseController(p.ResponseWriter).SetWriteDeadline(time.Now().Add(time.Minute)) // If this fails, so does the write.
	return p.ResponseWriter.Write(b)
}

func (g *group) copying() bool {
	last := time.Duration(g.copied.Load())
	return g.copies.Load() > 0 || last != 0 && time.Since(g.started)-last < logRetentionAfterSnapshot
}

// fetchSnapshot replaces the store with a snapshot from another node. An interrupted fetch is repeated on the
// next start.
func fetchSnapshot(ctx context.Context, f Folders, c *identity, log *slog.Logger) error {
	l, err := newTransport(c.Key)
	if err != nil {
		return err
	}
	defer l.close()
	l.cluster, l.id = c.Cluster, c.ID
	fetched, old, began := f.own("fetched"), f.own("old"), time.Now()
	log.Info("fetching snapshot", "addresses", c.Fetch)
	for try, said := 0, began; ; try++ {
		err := fetchInto(ctx, l, c, c.Fetch[try%len(c.Fetch)], storage.Location{Dir: fetched, Keys: f.Keys})
		if err == nil {
			break
		}
		if statusOf(err) == http.StatusGone {
			return ErrRemoved
		}
		if time.Since(said) > purgeWait {
			said = time.Now()
			log.Warn("failed to fetch snapshot; retrying", "error", err)
		}
		if !sleep(ctx, redialAfter) {
			return fmt.Errorf("fetch a snapshot: %w", err)
		}
	}
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(f.Store, old); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.Rename(fetched, f.Store), os.RemoveAll(old), keyfile.SyncFolder(f.Data), keyfile.SyncFolder(f.own(""))); err != nil {
		return err
	}
	log.Info("snapshot installed", "took", time.Since(began).Round(time.Millisecond))
	c.Fetch, c.After = nil, 0
	return f.writeIdentity(c)
}

func fetchInto(ctx context.Context, l *transport, c *identity, addr string, to storage.Location) error {
	if err := os.RemoveAll(to.Dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(rpcTimeout, cancel)
	defer stalled.Stop()
	resp, err := l.request(ctx, address{addr: addr}, http.MethodGet, fmt.Sprintf("/copy?after=%d", c.After), nil)
	if err != nil {
		return err
	}
	return errors.Join(storage.Receive(stallReader{resp.Body, stalled}, to, c.Cluster), resp.Body.Close())
}

// stallReader resets a stall timer on each read.
type stallReader struct {
	io.ReadCloser
	stalled *time.Timer
}

func (w stallReader) Read(b []byte) (int, error) {
	w.stalled.Reset(rpcTimeout)
	defer w.stalled.Stop() // Time spent writing to the local disk is not a stall.
	return w.ReadCloser.Read(b)
}
