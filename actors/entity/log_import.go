package entity

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// MarkImport makes the Step's later events part of an import. Only consumers with Imports set receive them.
func (tx *Tx) MarkImport() { tx.isImport = true }

// EmitImported appends a message from another service, with its original time and the given author number, and
// returns its seq. at must not precede the previous message or follow now. It runs no After hooks and has no live
// audience, so the Step must also call ResetClients.
func (tx *Tx) EmitImported(body proto.Message, at time.Time, author uint32) uint64 {
	e := &Event{Ref: tx.ref, At: at.UnixMilli(), Type: tx.reg.events.of(body), Body: body, Audience: &Audience{}, Imported: true}
	if e.Type.Class != pb.Class_HISTORY {
		panic("entity: " + e.Type.Name + " is not a message")
	}
	e.header.by = author
	if author != 0 {
		e.By = tx.authorName(author)
	}
	return tx.appendToLog(e, body)
}

// EmitUndelivered appends an anonymous event that has no live audience and runs no After hooks.
func (tx *Tx) EmitUndelivered(body proto.Message) {
	tx.appendToLog(&Event{Ref: tx.ref, At: tx.now.UnixMilli(), Type: tx.reg.events.of(body), Body: body, Audience: &Audience{}}, body)
}

// ResetClients prevents recovery from any position before the current end of the log. Clients that are behind
// reload the history instead of replaying it.
func (tx *Tx) ResetClients() {
	floor := floors.Edit(tx)
	floor.Heard = tx.head.Seq + 1
	floors.Put(tx, floor)
}
