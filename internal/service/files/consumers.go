package files

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/storage/keyfile"
)

// The names of the journal consumers that delete discarded objects and leftover upload files.
const (
	DeletionsConsumer = "files"
	UploadsConsumer   = "uploads" // Separate, so that an S3 outage does not block local cleanup.
)

// maxDeletions limits each consumer's concurrent deletions to one per blob index shard.
const maxDeletions = 16

// Consumer is a journal consumer for one type of file event. It implements host.Consumer.
type Consumer struct {
	service *Service
	handle  func(entity.JournalEntry) error
}

// Consumers returns the journal consumers that the files feature declares, by name.
func (s *Service) Consumers() map[string]*Consumer {
	return map[string]*Consumer{
		DeletionsConsumer: {s, limitConcurrency(s.DeleteDiscarded)},
		UploadsConsumer:   {s, limitConcurrency(s.deletePartial)},
		"scans":           {s, s.scan},
	}
}

// Wants implements host.Consumer.
func (*Consumer) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. The host delivers one event at a time per entity.
func (c *Consumer) Handle(e entity.JournalEntry, done func(error)) {
	if !c.service.group.Go(func() { done(c.run(e)) }) {
		go done(entity.ErrServerStopping) // The goroutine exits when done returns.
	}
}

func (c *Consumer) run(e entity.JournalEntry) error {
	if !c.service.group.WaitReady() {
		return entity.ErrServerStopping
	}
	return c.service.group.Try(func() error { return c.handle(e) })
}

// callFor builds a call from the server to the entity that emitted e.
func (s *Service) callFor(e entity.JournalEntry, method string, req proto.Message) *entity.Call {
	return &entity.Call{Method: s.Registry.ByName(method), To: e.Ref, Caller: entity.Caller{Tenant: e.Ref.Tenant}, Req: req}
}

// limitConcurrency wraps handle so that at most maxDeletions calls run at once.
func limitConcurrency(handle func(entity.JournalEntry) error) func(entity.JournalEntry) error {
	places := make(chan struct{}, maxDeletions)
	return func(e entity.JournalEntry) error {
		places <- struct{}{}
		defer func() { <-places }()
		return handle(e)
	}
}

// discarded returns the object name for an ObjectDiscarded event, or "" if the object was deleted and the
// event has expired.
func (s *Service) discarded(e entity.JournalEntry) (name string, err error) {
	found, err := await[*pb.DiscardedResponse](s, s.callFor(e, "Files.Discarded", &pb.DiscardedRequest{Seq: e.Seq}))
	if err != nil || found.Object == "" {
		return "", err
	}
	return Name(e.Ref.Tenant, found.Object), nil
}

// DeleteDiscarded deletes the object named by an ObjectDiscarded event, including its copies on other
// nodes, and records the deletion in the blob index.
func (s *Service) DeleteDiscarded(e entity.JournalEntry) error {
	name, err := s.discarded(e)
	if name == "" {
		return err
	}
	if err := s.delete(name); err != nil {
		return err
	}
	if s.Peers != nil {
		s.Peers.DeleteCopies(s.group.Context(), name)
	}
	_, err = await[*pb.ObjectDeletedResponse](s, s.callFor(e, "Files.Deleted", &pb.ObjectDeletedRequest{Seq: e.Seq}))
	return err
}

// WithoutDeletions runs do with all object deletions blocked. Stop cancels the context passed to do.
func (s *Service) WithoutDeletions(do func(context.Context) error) error {
	s.deletionMu.Lock()
	defer s.deletionMu.Unlock()
	return do(s.group.Context())
}

func (s *Service) delete(name string) error {
	s.deletionMu.RLock()
	defer s.deletionMu.RUnlock()
	_, release, err := s.locks.take(s.group.Context(), name)
	if err != nil {
		return err
	}
	release() // The lock only waits out an upload in progress; no new one can start.
	if err = s.recordStoreResult(s.Store.Delete(s.group.Context(), name)); err == nil {
		s.metrics.deleted.Inc()
		s.forgetLoss(name)
	}
	return err
}

// deletePartial deletes the local upload files of a discarded object.
func (s *Service) deletePartial(e entity.JournalEntry) error {
	name, err := s.discarded(e)
	if name == "" {
		return err
	}
	return s.deleteUpload(name)
}

func (s *Service) deleteUpload(name string) error {
	_, release, err := s.locks.take(s.group.Context(), name)
	if err != nil {
		return err
	}
	defer release()
	return errors.Join(
		remove(s.uploadPath(name)+cleanSuffix),
		remove(s.uploadPath(name)+confirmedSuffix),
		remove(s.uploadPath(name)),
		keyfile.SyncFolder(s.Dir),
	)
}
