package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// A FileQueue tracks the uploaded files that are not in the log yet. Each has an empty marker file, so the queue survives a
// restart. Files are shipped beside the commits, so that a large one delays neither messages nor other files.
type FileQueue struct {
	dir     string // of the markers
	objects string // the directory of the objects.Folder
	added   chan struct{}

	mu      sync.Mutex
	running map[string]bool // the markers whose files are being shipped
	err     error           // the result of the last transfer
	workers sync.WaitGroup
}

// NewFileQueue returns a queue with its markers in dir, for the objects in objectsDir.
func NewFileQueue(dir, objectsDir string) *FileQueue {
	return &FileQueue{dir: dir, objects: objectsDir, added: make(chan struct{}, 1), running: map[string]bool{}}
}

// loggedFileName returns the name of an object's marker and of its copy in the log, such as 1767225600-7-0123….
func loggedFileName(at time.Time, object string) string {
	return fmt.Sprint(at.Unix(), "-", strings.Replace(object, "/", "-", 1))
}

func parseLoggedFileName(name string) (at time.Time, object string) {
	unix, rest, _ := strings.Cut(name, "-")
	seconds, _ := strconv.ParseInt(unix, 10, 64) // An unknown name counts as expired.
	return time.Unix(seconds, 0), strings.Replace(rest, "-", "/", 1)
}

// Add queues an object that was stored at the given time.
func (q *FileQueue) Add(object string, at time.Time) error {
	if err := keyfile.MakeFolder(q.dir); err != nil {
		return err
	}
	err := os.WriteFile(filepath.Join(q.dir, loggedFileName(at, object)), nil, 0o600)
	select {
	case q.added <- struct{}{}:
	default:
	}
	return err
}

// Added receives a value after each burst of calls to Add.
func (q *FileQueue) Added() <-chan struct{} { return q.added }

// markers returns the names of the markers, oldest first.
func (q *FileQueue) markers() []string {
	names, _ := listNames(context.Background(), blobDir{dir: q.dir}, "") // Add reports an unusable directory.
	return names
}

// Oldest returns when the oldest queued file was stored, or the zero time.
func (q *FileQueue) Oldest() (at time.Time) {
	if names := q.markers(); len(names) > 0 {
		at, _ = parseLoggedFileName(names[0])
	}
	return at
}

// Trim drops the files that were stored before a time.
func (q *FileQueue) Trim(before time.Time) {
	for _, name := range q.markers() {
		if at, _ := parseLoggedFileName(name); at.Before(before) {
			_ = os.Remove(filepath.Join(q.dir, name)) // The next call tries again.
		}
	}
}

// Ship starts to copy the queued files to the log, and returns the result of the last transfer that has ended. It returns once
// all transfers have started, or one has failed.
func (q *FileQueue) Ship(ctx context.Context, log Log) error {
	for _, name := range q.markers() {
		if err := q.start(ctx, log, name); err != nil {
			return err
		}
	}
	return q.result()
}

// Wait waits for the running transfers, and returns the result of the last one.
func (q *FileQueue) Wait() error {
	q.workers.Wait()
	return q.result()
}

func (q *FileQueue) result() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.err
}

// start ships one file in the background. With maxTransfers running, it ships the file itself, and returns the result.
func (q *FileQueue) start(ctx context.Context, log Log, name string) error {
	q.mu.Lock()
	isRunning := q.running[name]
	isBusy := len(q.running) >= maxTransfers
	q.running[name] = true
	q.mu.Unlock()
	switch {
	case isRunning:
	case isBusy:
		return q.ship(ctx, log, name)
	default:
		q.workers.Go(func() { _ = q.ship(ctx, log, name) }) // It sets q.err.
	}
	return nil
}

func (q *FileQueue) ship(ctx context.Context, log Log, name string) (err error) {
	_, object := parseLoggedFileName(name)
	marker := filepath.Join(q.dir, name)
	path := objects.Path(q.objects, object)
	if exists(marker) && exists(path) { // Otherwise it has been shipped or deleted.
		err = log.blobs.PutFile(ctx, log.dir+logFilesDir+name, path)
	}
	if err == nil || !exists(path) {
		err = os.RemoveAll(marker)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.running, name)
	q.err = err
	return err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// FetchFiles copies objects from the log into the objects.Folder in dir. It skips those that the log lacks.
func (l Log) FetchFiles(ctx context.Context, names []string, dir string) error {
	if len(names) == 0 {
		return nil
	}
	logged, err := listNames(ctx, l.blobs, l.dir+logFilesDir)
	if err != nil {
		return err
	}
	keys := map[string]string{}
	for _, name := range logged {
		_, object := parseLoggedFileName(name)
		keys[object] = l.dir + logFilesDir + name
	}
	return inParallel(ctx, names, func(ctx context.Context, name string) (err error) {
		if key := keys[name]; key != "" {
			_, err = downloadBlob(ctx, l.blobs, key, objects.Path(dir, name))
		}
		return err
	})
}
