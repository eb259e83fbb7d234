package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/gateway/keyfile"
	"kith/storage"
)

// erasedFile is the list of erased people in the folder for backups. Each backup from before their
// erasure still has them, so a server reads the list when it starts, and erases them again before it
// serves anybody. The list has only the numbers of users, which are hashes.
const erasedFile = "erased.txt"

// An erasureList writes the list. It answers the question with which an erasure asks for its line, and
// passes on all others.
type erasureList struct {
	host.Adviser
	path string
	db   *storage.DB // knows the names of tenants
	log  *slog.Logger

	mu sync.Mutex // held while the file is written
}

// Answer implements host.Adviser. The erasure goes on only when its line is durable.
func (l *erasureList) Answer(q *entity.Question, done func()) {
	req, ok := q.Req.(*pb.RecordErasureRequest)
	if !ok {
		l.Adviser.Answer(q, done)
		return
	}
	go func() { // It ends when the line is written.
		defer done()
		if err := l.add(q.To.Tenant, req); err != nil {
			l.log.Error("the list of erased people cannot be written; the server tries again", "file", l.path, "error", err)
			q.Answer(nil, entity.Errorf(entity.Overloaded, "the list beside the backups cannot be written"))
			return
		}
		q.Answer(&pb.RecordErasureResponse{}, nil)
	}()
}

// add adds a line durably.
func (l *erasureList) add(t entity.Tenant, req *pb.RecordErasureRequest) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	tenant, err := l.tenant(t)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(l.path), 0o700); err != nil {
		return err
	}
	all, err := readErased(l.path)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(l.path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	line := erased{time.UnixMilli(req.At), req.User, tenant, req.ClaimedAt}.String()
	if _, err := f.WriteAt([]byte(line), all.size); err != nil {
		return err
	}
	return errors.Join(f.Truncate(all.size+int64(len(line))), f.Sync(), syncFolder(filepath.Dir(l.path)))
}

// create creates an empty list, so that one that is missing beside a backup is noticed.
func (l *erasureList) create() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return keyfile.Make(l.path, nil)
}

func (l *erasureList) tenant(number entity.Tenant) (string, error) {
	view := l.db.Snapshot()
	known, err := entity.ReadTenants(view)
	if err = errors.Join(err, view.Close()); err != nil {
		return "", err
	}
	for name, t := range known {
		if t == number {
			return name, nil
		}
	}
	return "", fmt.Errorf("tenant %d has no name", number)
}

func syncFolder(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// An erased is a line of the list.
type erased struct {
	at        time.Time
	user      uint64 // user number
	tenant    string
	claimedAt int64 // identifies the account, in Unix milliseconds; 0: unknown
}

func (e erased) String() string {
	return fmt.Sprintf("%s %d %s %d\n", e.at.UTC().Format(time.RFC3339Nano), e.user, e.tenant, e.claimedAt)
}

// An erasedList is what a file says.
type erasedList struct {
	people []erased
	size   int64 // of the complete lines: a power cut may have left a part of one, which never counted
}

// readErased reads a list. A missing one is empty.
func readErased(path string) (all erasedList, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return all, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	all.size = int64(len(text))
	for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") {
		if line == "" {
			continue
		}
		words := append(strings.SplitN(line, " ", 4), "0") // The fourth one may be missing.
		if len(words) < 4 {
			return all, fmt.Errorf("%s:%d is damaged: it must be a time, the number of a user and a tenant", path, i+1)
		}
		at, timeErr := time.Parse(time.RFC3339Nano, words[0])
		user, userErr := strconv.ParseUint(words[1], 10, entity.NumberBits)
		claimedAt, claimErr := strconv.ParseInt(words[3], 10, 64)
		if err := errors.Join(timeErr, userErr, claimErr); err != nil {
			return all, fmt.Errorf("%s:%d is damaged: %w", path, i+1, err)
		}
		all.people = append(all.people, erased{at, user, words[2], claimedAt})
	}
	return all, nil
}

// readAllErased reads several lists, and returns each line once.
func readAllErased(paths []string) (people []erased, err error) {
	known := map[erased]bool{}
	for _, path := range paths {
		list, err := readErased(path)
		if err != nil {
			return nil, err
		}
		for _, e := range list.people {
			if !known[e] {
				known[e] = true
				people = append(people, e)
			}
		}
	}
	return people, nil
}

// restoreErased writes the list of a restored data folder. It finds the lists beside a backup, and
// those in a data folder that is restored, and adds them to the list that the new folder has. found
// is false if there is none.
func restoreErased(from, to string) (found bool, err error) {
	own := Config{DataDir: to}.restoredList()
	paths := []string{own, filepath.Join(filepath.Dir(from), erasedFile), Config{DataDir: from}.restoredList(), Config{DataDir: filepath.Dir(from)}.restoredList()}
	people, err := readAllErased(paths)
	if err != nil {
		return false, err
	}
	var text []byte
	for _, e := range people {
		text = append(text, e.String()...)
	}
	for _, path := range paths {
		_, err := os.Stat(path)
		found = found || err == nil
	}
	if !found {
		return false, nil
	}
	return true, keyfile.Replace(own, text)
}

// eraseAgain erases the people in the lists whom the store still has, because it was restored or
// copied from an earlier state. It returns when nothing of them is left.
func (n *node) eraseAgain(paths ...string) error {
	people, err := readAllErased(paths)
	if err != nil {
		return err
	}
	begun := 0
	for _, e := range people {
		tenant, ok := n.host.Tenant(e.tenant)
		if !ok {
			continue // It is not configured, so nobody can see them.
		}
		reply, err := n.call(entity.Caller{Tenant: tenant, Number: e.user}, "Accounts.Erase", &pb.EraseAccountRequest{Before: e.at.UnixMilli(), ClaimedAt: e.claimedAt})
		if err != nil {
			return fmt.Errorf("erase user %d of %s again: %w", e.user, e.tenant, err)
		}
		if reply.(*pb.EraseAccountResponse).Begun {
			begun++
		}
	}
	if begun == 0 {
		return nil
	}
	n.log.Info("the store has people who were erased since; the server starts when they are erased again", "people", begun)
	for !n.host.Settled() {
		time.Sleep(settleEvery)
	}
	return nil
}

// settleEvery is how often a starting server looks whether all is erased.
const settleEvery = 10 * time.Millisecond

// call calls an internal method of a user's entity.
func (n *node) call(who entity.Caller, method string, req entity.Message) (proto.Message, error) {
	return n.callOn(who.Ref(), who, method, req)
}

func (n *node) callOn(to entity.Ref, who entity.Caller, method string, req entity.Message) (proto.Message, error) {
	return n.host.Await(&entity.Call{Method: n.host.Registry.ByName(method), To: to, Caller: who, Req: req})
}
