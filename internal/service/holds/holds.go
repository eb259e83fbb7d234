// Package holds writes the data copies that cases request into the object store, and serves their downloads. The
// rights feature decides what is copied, when it is retried or deleted, and who may download it.
package holds

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"sync"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/internal/service/files"
	"kith.example/internal/workgroup"
)

const (
	// partBytes limits the local disk space that writing a copy needs.
	partBytes = 64 << 20
	// maxParts limits a copy, so that one Step can list its parts. It allows 125 GiB.
	maxParts = 2000
	// maxWriters limits the cases whose copies are written at once, each of which uses up to half a core.
	maxWriters = 4
	// objectNameBytes is the length of an object's name before hex encoding.
	objectNameBytes = 16
)

var (
	errCanceled = errors.New("the hold has ended, or another node has taken over")
	errTooLarge = errors.New("the copy is too large; close the case, and make holds with a narrower scope")
)

// Deps are the dependencies of a Service.
type Deps struct {
	Registry *entity.Registry
	Files    *files.Service
	// Export writes a user's data as a ZIP file, without notifying the user.
	Export func(to io.Writer, who entity.Caller, scope *pb.HoldScope) error
	Log    *slog.Logger
}

// A Service is the journal consumer for DataCopyRequested.
type Service struct {
	Deps
	group *workgroup.Group
	node  invoke.Submitter // set by Serve

	mu      sync.Mutex // guards writing
	writing map[entity.Ref]bool
}

// New returns a Service, which stays idle until Serve is called.
func New(deps Deps) *Service {
	return &Service{Deps: deps, group: workgroup.New(deps.Log), writing: map[entity.Ref]bool{}}
}

// Serve starts the service.
func (s *Service) Serve(node invoke.Submitter) {
	s.node = node
	s.group.MarkReady()
}

// Stop abandons the copies in progress. Their cases request them again.
func (s *Service) Stop() { s.group.Stop(context.Background(), 0) }

// Wants implements host.Consumer.
func (*Service) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. It acknowledges the event at once, and ignores it if the service is busy,
// because the case repeats it until its copies are written.
func (s *Service) Handle(e entity.JournalEntry, done func(error)) {
	go done(nil)
	s.group.Go(func() { // Runs until the copies are written, one fails, or Stop is called.
		if !s.acquire(e.Ref) {
			return
		}
		defer s.release(e.Ref)
		if !s.group.WaitReady() {
			return
		}
		if err := s.group.Try(func() error { return s.writeAll(e.Ref) }); err != nil && s.group.Context().Err() == nil {
			s.Log.Warn("failed to write a case's data copy; it will be retried", "case", e.Ref.ID, "error", err)
		}
	})
}

func (s *Service) acquire(c entity.Ref) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writing[c] || len(s.writing) == maxWriters {
		return false
	}
	s.writing[c] = true
	return true
}

func (s *Service) release(c entity.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.writing, c)
}

// writeAll writes a case's pending copies in order.
func (s *Service) writeAll(c entity.Ref) error {
	for {
		job, err := call[*pb.StartDataCopyResponse](s, c, &pb.StartDataCopyRequest{CaseId: c.ID})
		if err != nil || job.Copy == nil {
			return err
		}
		r, w := io.Pipe()
		var exporter sync.WaitGroup
		exporter.Go(func() { // Exits at the latest when r is closed.
			err := s.group.Try(func() error { return s.Export(w, entity.UserCaller(c.Tenant, job.UserId, ""), job.Copy.Scope) })
			_ = w.CloseWithError(err) // Closing a pipe never fails.
		})
		err = errors.Join(s.store(c, job.Copy, r), r.Close())
		exporter.Wait()
		if err != nil {
			return err
		}
	}
}

// store splits an archive into parts, and marks the copy as ready once all are durable.
func (s *Service) store(c entity.Ref, cp *pb.DataCopy, archive io.Reader) error {
	hash := sha256.New()
	size := uint64(0)
	r := bufio.NewReader(io.TeeReader(archive, hash))
	for index := range uint32(maxParts) {
		part, err := s.storePart(c, cp, index, io.LimitReader(r, partBytes))
		if err != nil {
			return err
		}
		size += part.Bytes
		if _, err := r.Peek(1); err == io.EOF {
			_, err = call[*pb.HoldsResponse](s, c, &pb.FinishDataCopyRequest{
				CaseId: c.ID, CopyId: cp.Id, Attempt: cp.Attempt, Bytes: size, Sha256: hex.EncodeToString(hash.Sum(nil)),
			})
			return err
		} else if err != nil {
			return err
		}
	}
	return errTooLarge
}

func (s *Service) storePart(c entity.Ref, cp *pb.DataCopy, index uint32, r io.Reader) (*pb.DataCopyPart, error) {
	save := func(part *pb.DataCopyPart) error {
		resp, err := call[*pb.SaveDataCopyPartResponse](s, c, &pb.SaveDataCopyPartRequest{
			CaseId:  c.ID,
			CopyId:  cp.Id,
			Attempt: cp.Attempt,
			Index:   index,
			Part:    part,
		})
		if resp.GetCanceled() {
			return errCanceled
		}
		return err
	}
	random := make([]byte, objectNameBytes)
	_, _ = rand.Read(random) // rand.Read never fails.
	object := hex.EncodeToString(random)
	if err := save(&pb.DataCopyPart{Object: object}); err != nil {
		return nil, err
	}
	part, err := s.Files.StorePart(c.Tenant, object, r)
	if err != nil {
		return nil, err
	}
	return part, save(part)
}

// call invokes a method of a case as the server.
func call[Resp proto.Message](s *Service, c entity.Ref, req proto.Message) (Resp, error) {
	return invoke.Call[Resp](s.group.Context(), s.node, s.Registry, entity.Caller{Tenant: c.Tenant}, req)
}
