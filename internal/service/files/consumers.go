package files

import (
	"context"
	"errors"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/keyfile"
)

// The names of the consumers that delete.
const (
	DeletionsConsumer = "files"
	UploadsConsumer   = "uploads" // Apart, so that it does not wait for S3.
)

// maxDeletions bounds the deletions of each kind at one time. 16: one for each blob index.
const maxDeletions = 16

// Consumer is a journal consumer for one type of file event. It implements host.Consumer.
type Consumer struct {
	service *Service
	handle  func(entity.JournalEntry) error
}

// Consumers returns the consumers of the feature files, by name.
func (s *Service) Consumers() map[string]*Consumer {
	return map[string]*Consumer{
		DeletionsConsumer: {s, limitConcurrency(s.DeleteDiscarded)},
		UploadsConsumer:   {s, limitConcurrency(s.deletePartial)},
		"scans":           {s, s.scan},
	}
}

// Wants implements host.Consumer.
func (*Consumer) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. The host has one event at a time for each entity.
func (c *Consumer) Handle(e entity.JournalEntry, done func(error)) {
	if !c.service.group.Go(func() { done(c.run(e)) }) {
		go done(errStopping) // It ends when done returns.
	}
}

func (c *Consumer) run(e entity.JournalEntry) error {
	if !c.service.group.WaitReady() {
		return errStopping
	}
	return c.service.group.Try(func() error { return c.handle(e) })
}

// callFor returns a call of the server itself to the entity of an event.
func (s *Service) callFor(e entity.JournalEntry, method string, req entity.Message) *entity.Call {
	return &entity.Call{Method: s.Registry.ByName(method), To: e.Ref, Caller: entity.Caller{Tenant: e.Ref.Tenant}, Req: req}
}

// limitConcurrency returns a function that runs another one at most maxDeletions times at once.
func limitConcurrency(handle func(entity.JournalEntry) error) func(entity.JournalEntry) error {
	places := make(chan struct{}, maxDeletions)
	return func(e entity.JournalEntry) error {
		places <- struct{}{}
		defer func() { <-places }()
		return handle(e)
	}
}

// discarded returns the object of an ObjectDiscarded, or "" if it was deleted long ago.
func (s *Service) discarded(e entity.JournalEntry) (name string, err error) {
	found, err := await[*pb.DiscardedResponse](s, s.callFor(e, "Files.Discarded", &pb.DiscardedRequest{Seq: e.Seq}))
	if err != nil || found.Object == "" {
		return "", err
	}
	return Name(e.Ref.Tenant, found.Object), nil
}

// DeleteDiscarded deletes the object of an ObjectDiscarded, and then lets its blob index forget it.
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

// WithoutDeletions calls do, and deletes no object until it returns. Its context ends with Stop.
func (s *Service) WithoutDeletions(do func(context.Context) error) error {
	s.deletionMu.Lock()
	defer s.deletionMu.Unlock()
	return do(s.group.Context())
}

// delete deletes an object.
func (s *Service) delete(name string) error {
	s.deletionMu.RLock()
	defer s.deletionMu.RUnlock()
	_, release, err := s.locks.take(s.group.Context(), name)
	if err != nil {
		return err
	}
	release() // An upload that was storing it has ended, and none will begin.
	if err = s.recordStoreResult(s.Store.Delete(s.group.Context(), name)); err == nil {
		s.metrics.deleted.Inc()
		s.forgetLoss(name)
	}
	return err
}

// deletePartial deletes what is left of the upload of a discarded object.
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
	return errors.Join(remove(s.uploadPath(name)+cleanSuffix), remove(s.uploadPath(name)+confirmedSuffix), remove(s.uploadPath(name)), keyfile.SyncFolder(s.Dir))
}
