// Package audit implements the audit log: an append-only Merkle tree (RFC 6962) of the actions of staff and
// operators. Each tenant's log is one entity, and features add to it with trust.Audit. Only staff and operators cause
// entries, so it needs no sharding.
//
// The log is tamper-evident, not tamper-proof. Anyone who controls the store can rewrite it, but the result
// no longer matches a checkpoint that was saved elsewhere. [Verify] makes that comparison.
package audit

import (
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// ConsumerName is the journal consumer that writes checkpoints to the server's log.
const ConsumerName = "audit"

// Feature implements the Audit service.
var Feature = entity.Feature{Name: "audit", Parts: []entity.Part{
	entity.AfterCommands(keyActionHook),
	entity.Command(appendEntry),
	entity.Command(publish),
	entity.Command(expire),
	entity.ConsumedBy(entity.Consumer{Name: ConsumerName, Events: []proto.Message{&pb.AuditCheckpointSigned{}}}),

	entity.Query(list),
	entity.Query(page),
	entity.Query(identify),
	entity.Query(mine),
	entity.Query(aboutCaller),
	entity.Query(caseState),

	entity.Query(getCheckpoint),
	entity.Query(sign),
	entity.Query(read),
}}

const (
	// publishDelay lets one checkpoint cover a burst of entries, and leaves time to deliver it within a minute.
	publishDelay = 30 * time.Second
	// minTTL is the lowest value of security_log_ttl.
	minTTL = 30 * 24 * time.Hour
	// batchSize is the number of entries that one Step expires, or one query reads for verification.
	batchSize = 200
	// maxTextBytes limits an entry's detail and its actor's name, which operators choose.
	maxTextBytes = 500
	// maxEpochs limits the restores that Verify can explain.
	maxEpochs = 100
	saltBytes = 16
)

var (
	heads     = entity.OneRow[pb.AuditHead]()
	entries   = entity.TableBy[pb.AuditEntryKey]()
	hashes    = entity.TableBy[pb.AuditHashKey]()
	bySubject = entity.TableBy[pb.AuditSubjectKey]()
)

// Entry returns an entry of the log that v views. ok is false if it has expired or does not exist yet.
func Entry(v *entity.View, index uint64) (e *pb.AuditEntry, ok bool) {
	return entries.Get(v, pb.AuditEntryKey{Index: index})
}

func appendEntry(tx *entity.Tx, req *pb.AppendAuditRequest) (*pb.AppendAuditResponse, error) {
	head := heads.Edit(tx)
	if head.Size == 0 && req.Entry == nil {
		return &pb.AppendAuditResponse{}, nil
	}
	if head.Size == 0 || head.Incarnation != tx.Incarnation() {
		beginEpoch(tx, head)
	}
	if req.Entry != nil {
		add(tx, head, proto.CloneOf(req.Entry))
	}
	heads.Put(tx, head)
	return &pb.AppendAuditResponse{}, nil
}

// beginEpoch starts the log, or continues it after a restore with an entry that marks the gap. All epochs share one
// tree, so that later checkpoints still cover the surviving entries. Verify fails after a restore too, because a
// restore can be used to hide entries.
func beginEpoch(tx *entity.Tx, head *pb.AuditHead) {
	now := tx.Now().UnixMilli()
	head.Incarnation = tx.Incarnation()
	head.Epochs = append(head.Epochs[max(0, len(head.Epochs)+1-maxEpochs):], &pb.AuditHead_Epoch{StartedAt: now, FirstIndex: head.Size})
	if head.Size > 0 {
		add(tx, head, &pb.AuditEntry{
			At: now, ActorType: pb.AuditEntry_SYSTEM, Action: "log.restore", Detail: "entries after " + formatTime(head.LastAt) + " may be lost",
		})
	}
}

// add completes and stores e, and updates head.
func add(tx *entity.Tx, head *pb.AuditHead, e *pb.AuditEntry) {
	e.Index = head.Size
	e.SingleStaff = trust.SingleStaff.Of(tx)
	e.Detail = entity.Truncate(e.Detail, maxTextBytes)
	e.ActorName = entity.Truncate(e.ActorName, maxTextBytes)
	e.Salt = tx.KeyedHash("audit salt", fmt.Sprint(e.Index, e.At))[:saltBytes]
	entries.Put(tx, pb.AuditEntryKey{Index: e.Index}, e)
	storeHashes(tx, e)
	if e.Subject != 0 && !e.Confidential {
		bySubject.Put(tx, pb.AuditSubjectKey{Subject: e.Subject, Index: e.Index}, &pb.AuditSubject{})
	}
	if head.Published == head.Size {
		tx.TellAtAnonymous(nil, tx.Now().Add(publishDelay), &pb.PublishAuditRequest{})
	}
	if head.Expired == head.Size {
		tx.TellAtAnonymous(nil, tx.Now().Add(minTTL), &pb.ExpireAuditRequest{})
	}
	head.Size = head.Size + 1
	head.LastAt = e.At
}

func publish(tx *entity.Tx, _ *pb.PublishAuditRequest) (*pb.PublishAuditResponse, error) {
	if head := heads.Edit(tx); head.Published < head.Size {
		head.Published = head.Size
		heads.Put(tx, head)
		tx.EmitAnonymous(&pb.AuditCheckpointSigned{Checkpoint: signCheckpoint(tx).Checkpoint, Size: head.Size})
	}
	return &pb.PublishAuditResponse{}, nil
}

// expire deletes a batch of entries that are older than security_log_ttl. Their hashes remain.
func expire(tx *entity.Tx, req *pb.ExpireAuditRequest) (*pb.ExpireAuditResponse, error) {
	head := heads.Edit(tx)
	deleted := 0
	for key, e := range entries.Scan(tx, nil) {
		if left := time.UnixMilli(e.At).Add(user.SecurityLogTTL.Of(tx)).Sub(tx.Now()); left > 0 {
			tx.TellAtAnonymous(nil, tx.Now().Add(min(max(left, time.Hour), minTTL)), req) // The policy can change meanwhile.
			break
		}
		entries.Delete(tx, key)
		bySubject.Delete(tx, pb.AuditSubjectKey{Subject: e.Subject, Index: key.Index})
		head.Expired = key.Index + 1
		head.LastExpiredAt = e.At
		head.LastExpiredDigest = digest(e)
		deleted++
		if deleted == batchSize {
			tx.TellAtAnonymous(nil, tx.Soon(), req)
			break
		}
	}
	if deleted > 0 {
		heads.Put(tx, head)
	}
	return &pb.ExpireAuditResponse{}, nil
}

func logID(v entity.Viewer) uint64 { return trust.AuditLog(v.Self().Tenant).ID }

func formatTime(unixMilli int64) string { return time.UnixMilli(unixMilli).UTC().Format(time.RFC3339) }

// keyActionHook records a server key's calls of the commands that declare an audit action. Staff and operators are
// recorded where they act, with their role or reason.
func keyActionHook(m *entity.Method) (entity.CommandHook, error) {
	if m.Audit == "" {
		return nil, nil
	}
	return func(tx *entity.Tx, _ proto.Message) error {
		if !tx.Caller().IsTenant() || tx.Caller().Key() == trust.OperatorKeyName || !tx.HasWrites() {
			return nil
		}
		entry := &pb.AuditEntry{Action: m.Audit}
		switch self := tx.Self(); self.Kind {
		case pb.Kind_USER:
			entry.Subject = self.ID
		case pb.Kind_CONVERSATION:
			entry.Detail = strconv.FormatUint(self.ID, 10)
		}
		trust.RecordAudit(tx, entry)
		return nil
	}, nil
}
