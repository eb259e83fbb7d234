package server

import (
	"context"
	"errors"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/internal/datadir"
	"kith/internal/service/files"
	"kith/storage/objects"
)

// A restored copy has the timers, the push tokens and the names of objects of the real server. Left to itself it would
// notify real people of what they have cancelled since, and delete files that are in use. So the data folder of a
// rehearsal has a mark, with which its server can be given the real configuration. Package settings
// leaves out the folders of the real server, and this file keeps it from acting outside.

// borrowsFiles reports whether the objects may be those of the real server.
func (n *Node) borrowsFiles() bool {
	return n.Config.Rehearsal && (n.Config.Files.Dir != "" || n.Config.Files.S3.Set())
}

// isolateRehearsal replaces all consumers but those that are known to stay in the data folder.
func (n *Node) isolateRehearsal(all map[string]host.Consumer) {
	n.Log.Warn(datadir.RehearsalNote)
	for name := range all {
		if name != files.UploadsConsumer && (name != files.DeletionsConsumer || n.borrowsFiles()) {
			all[name] = discardConsumer{}
		}
	}
}

// tenantsServer returns who checks messages. A scheduled one would go there without anybody's doing.
func (n *Node) tenantsServer() tenantBackend {
	if n.Config.Rehearsal {
		return discardConsumer{}
	}
	return n.Webhooks
}

// rehearsalChecks makes /readyz and the console say that this is not the real server.
func (n *Node) rehearsalChecks() []httpapi.Check {
	if !n.Config.Rehearsal {
		return nil
	}
	return []httpapi.Check{{Name: "rehearsal", Warns: true, Ready: func() error {
		return errors.New("this is a copy to try out, which notifies nobody; restore without --rehearsal to serve people")
	}}}
}

// discardConsumer replaces a journal consumer during a rehearsal. It drops all events and approves
// every message.
type discardConsumer struct{}

// Wants implements host.Consumer.
func (discardConsumer) Wants(entity.Tenant) bool { return false }

// Handle implements host.Consumer, for events that were in the outbox.
func (discardConsumer) Handle(_ entity.JournalEntry, done func(error)) {
	go done(nil) // It ends when done returns.
}

// Answer implements host.ExternalResolver.
func (discardConsumer) Answer(q *entity.PendingAsk, done func()) {
	if _, ok := q.Req.(*pb.CheckMessageRequest); ok {
		q.Answer(&pb.CheckMessageResponse{}, nil)
	} else {
		q.Answer(nil, entity.Errorf(entity.Unsupported, "a rehearsal asks no other server"))
	}
	go done() // It ends when done returns.
}

// readOnlyStore is an object store that is never modified.
type readOnlyStore struct{ objects.Store }

var errBorrowed = errors.New("a rehearsal does not change the files in files.dir or S3")

// Put implements objects.Store.
func (readOnlyStore) Put(context.Context, string, string) error { return errBorrowed }

// Delete implements objects.Store.
func (readOnlyStore) Delete(context.Context, string) error { return errBorrowed }
