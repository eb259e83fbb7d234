package server

import (
	"errors"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/datadir"
	"kith.example/internal/erasure"
	"kith.example/internal/filestore"
	"kith.example/internal/service/files"
)

// A restored copy has the production server's timers, push tokens and object names. Without isolation, it
// would send stale notifications to real users and delete files that are still in use. A rehearsal's data
// directory therefore contains a marker file, which makes it safe to run with the production
// configuration. Package config drops the production paths, and this file and package filestore disable
// external side effects.

// isolateRehearsal disables every journal consumer that could have effects outside the data directory.
func (n *Node) isolateRehearsal(all map[string]host.Consumer) {
	n.Log.Warn(datadir.RehearsalNote)
	for name := range all {
		if name != files.UploadsConsumer && (name != files.DeletionsConsumer || filestore.IsBorrowed(n.Config)) {
			all[name] = discardConsumer{}
		}
	}
}

// tenantsServer returns the backend that checks messages. A rehearsal uses a stub, because scheduled
// messages would otherwise call the production webhook on their own.
func (n *Node) tenantsServer() erasure.Backend {
	if n.Config.Rehearsal {
		return discardConsumer{}
	}
	return n.Webhooks
}

// rehearsalChecks returns a warning that identifies a rehearsal in /readyz and the console.
func (n *Node) rehearsalChecks() []adminapi.Check {
	if !n.Config.Rehearsal {
		return nil
	}
	return []adminapi.Check{{Name: "rehearsal", Warns: true, Ready: func() error {
		return errors.New("this is a test copy that sends no notifications; restore without --rehearsal for production use")
	}}}
}

// discardConsumer replaces a journal consumer during a rehearsal. It drops all events and approves
// every message.
type discardConsumer struct{}

// Wants implements host.Consumer.
func (discardConsumer) Wants(entity.Tenant) bool { return false }

// Handle implements host.Consumer. It discards events that were already in the outbox.
func (discardConsumer) Handle(_ entity.JournalEntry, done func(error)) {
	go done(nil)
}

// Answer implements host.ExternalResolver.
func (discardConsumer) Answer(q *entity.PendingAsk, done func()) {
	switch q.Req.(type) {
	case *pb.CheckMessageRequest:
		q.Answer(&pb.CheckMessageResponse{}, nil)
	default:
		q.Answer(nil, errRehearsalIsolated)
	}
	go done()
}
