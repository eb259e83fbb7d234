package files

import (
	"context"
	"errors"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/keyfile"
)

// The names of the followers that delete.
const (
	DeletionsFollower = "files"
	UploadsFollower   = "uploads" // Apart, so that it does not wait for S3.
)

// maxChores bounds the deletions of each kind at one time. 16: one for each shelf.
const maxChores = 16

// A Follower handles one kind of event. It implements host.Consumer.
type Follower struct {
	depot  *Depot
	handle func(entity.JournalEntry) error
}

// Followers returns the followers of the feature files, by name.
func (d *Depot) Followers() map[string]*Follower {
	return map[string]*Follower{
		DeletionsFollower: {d, fewAtOnce(d.DeleteDiscarded)},
		UploadsFollower:   {d, fewAtOnce(d.deletePartial)},
		"scans":           {d, d.scan},
	}
}

// Wants implements host.Consumer.
func (*Follower) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. The host has one event at a time for each entity.
func (f *Follower) Handle(e entity.JournalEntry, done func(error)) {
	if !f.depot.crew.Go(func() { done(f.run(e)) }) {
		go done(errStopping) // It ends when done returns.
	}
}

func (f *Follower) run(e entity.JournalEntry) error {
	if !f.depot.crew.Served() {
		return errStopping
	}
	return f.depot.crew.Try(func() error { return f.handle(e) })
}

// about returns a call of the server itself to the entity of an event.
func (d *Depot) about(e entity.JournalEntry, method string, req entity.Message) *entity.Call {
	return &entity.Call{Method: d.Registry.ByName(method), To: e.Ref, Caller: entity.Caller{Tenant: e.Ref.Tenant}, Req: req}
}

// fewAtOnce returns a function that runs another one at most maxChores times at once.
func fewAtOnce(handle func(entity.JournalEntry) error) func(entity.JournalEntry) error {
	places := make(chan struct{}, maxChores)
	return func(e entity.JournalEntry) error {
		places <- struct{}{}
		defer func() { <-places }()
		return handle(e)
	}
}

// discarded returns the object of an ObjectDiscarded, or "" if it was deleted long ago.
func (d *Depot) discarded(e entity.JournalEntry) (name string, err error) {
	found, err := await[*pb.DiscardedResponse](d, d.about(e, "Files.Discarded", &pb.DiscardedRequest{Seq: e.Seq}))
	if err != nil || found.Object == "" {
		return "", err
	}
	return Name(e.Ref.Tenant, found.Object), nil
}

// DeleteDiscarded deletes the object of an ObjectDiscarded, and then lets its shelf forget it.
func (d *Depot) DeleteDiscarded(e entity.JournalEntry) error {
	name, err := d.discarded(e)
	if name == "" {
		return err
	}
	if err := d.delete(name); err != nil {
		return err
	}
	if d.Peers != nil {
		d.Peers.DeleteCopies(d.crew.Working(), name)
	}
	_, err = await[*pb.ObjectDeletedResponse](d, d.about(e, "Files.Deleted", &pb.ObjectDeletedRequest{Seq: e.Seq}))
	return err
}

// Keeping calls do, and deletes no object until it returns. Its context ends with Stop.
func (d *Depot) Keeping(do func(context.Context) error) error {
	d.keeping.Lock()
	defer d.keeping.Unlock()
	return do(d.crew.Working())
}

// delete deletes an object.
func (d *Depot) delete(name string) error {
	d.keeping.RLock()
	defer d.keeping.RUnlock()
	_, release, err := d.locks.take(d.crew.Working(), name)
	if err != nil {
		return err
	}
	release() // An upload that was storing it has ended, and none will begin.
	if err = d.stored(d.Store.Delete(d.crew.Working(), name)); err == nil {
		d.metrics.deleted.Inc()
		d.forget(name)
	}
	return err
}

// deletePartial deletes what is left of the upload of a discarded object.
func (d *Depot) deletePartial(e entity.JournalEntry) error {
	name, err := d.discarded(e)
	if name == "" {
		return err
	}
	return d.deleteUpload(name)
}

func (d *Depot) deleteUpload(name string) error {
	_, release, err := d.locks.take(d.crew.Working(), name)
	if err != nil {
		return err
	}
	defer release()
	return errors.Join(remove(d.partial(name)+cleaned), remove(d.partial(name)+vouched), remove(d.partial(name)), keyfile.SyncFolder(d.Dir))
}
