// Package trust holds the state and rules that the trust and safety features share: cases, their reviewers
// and deadlines, and the ways to record a sanction or an audit entry. The package defines no RPCs.
//
// A case is an entity of its own, so it outlives the content and the accounts that it concerns. To change
// one, get a copy from [Cases] or [RequireReviewer], modify it, and call [Save].
package trust

import (
	"encoding/binary"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The tables of a case.
var (
	Cases   = entity.OneRow[pb.Case]()
	Entries = entity.TableBy[pb.CaseEntryKey]()
	Users   = entity.TableBy[pb.CaseUserKey]()
)

// MaxTextChars limits the text of an entry. It matches the default limit of a message.
const MaxTextChars = 4096

// RequireText returns an error if text is blank or exceeds MaxTextChars.
func RequireText(field, text string) error {
	if strings.TrimSpace(text) == "" {
		return entity.ErrFieldRequired.With(field)
	}
	return conversation.ValidateTextField(field, text, MaxTextChars)
}

// DeriveCase returns the case whose ID is the keyed hash of key. The case need not exist.
func DeriveCase(v entity.Viewer, key string) entity.Ref {
	return entity.Case(v.Self().Tenant, max(1, binary.BigEndian.Uint64(v.KeyedHash("case", key))>>(64-entity.NumberBits)))
}

// Report files a report from any entity other than a case. All reports about one version of an item reach
// the same case.
func Report(tx *entity.Tx, req *pb.FileReportRequest) {
	s := req.Subject
	tx.Tell(DeriveCase(tx, fmt.Sprintln("report", int32(s.Type), s.ConversationId, s.Seq, s.ItemId, s.EditedAt, req.About)), req)
}

// IsSevere reports whether reports with this reason always reach staff, ahead of other cases.
func IsSevere(reason pb.Case_Reason) bool {
	return reason == pb.Case_CHILD_SAFETY || reason == pb.Case_ILLEGAL
}

// Open initializes a new case, whose kind and queue or tribe must be set. It keeps a preset deadline.
func Open(tx *entity.Tx, c *pb.Case) {
	c.Id = tx.Self().ID
	c.State = pb.Case_OPEN
	c.OpenedAt = tx.Now().UnixMilli()
	if c.DueAt == 0 {
		c.DueAt = Deadline(tx, c, tx.Now())
	}
	AddUser(tx, c.About)
	AddUser(tx, c.FirstReviewer)
}

// Close closes a case. Later Steps notify its parties and delete the data that it no longer needs.
func Close(tx *entity.Tx, c *pb.Case) {
	c.State = pb.Case_CLOSED
	c.ClosedAt = tx.Now().UnixMilli()
	c.Proposal = nil
	c.Assignee = ""
	c.ClaimedUntil = 0
	c.FirstReviewer = ""
	tx.Continue(&pb.FinishCaseRequest{})
}

// Save stores a case, and updates its queues and its deadline timer. c must not be modified afterward.
func Save(tx *entity.Tx, c *pb.Case) {
	old, _ := Cases.Get(tx)
	Cases.Put(tx, c)
	syncQueues(tx, old, c)
	if at, ok := NextAlert(c); ok {
		tx.TellAtAnonymous(nil, at, &pb.TickCaseRequest{})
	} else if old.GetState() != pb.Case_CLOSED {
		tx.CancelTimer(nil, &pb.TickCaseRequest{})
	}
}

// AddEntry appends a copy of entry to the case, with the next seq and the current time. The case retains
// the files in its evidence and attachments.
func AddEntry(tx *entity.Tx, c *pb.Case, entry *pb.CaseEntry) {
	c.LastSeq++
	entry = proto.CloneOf(entry)
	entry.Seq = c.LastSeq
	entry.At = tx.Now().UnixMilli()
	Entries.Put(tx, pb.CaseEntryKey{Seq: entry.Seq}, entry)
	AddUser(tx, entry.Author)
	AddUser(tx, entry.Evidence.GetImportedBy())
	retainFiles(tx, c, entry)
}

// DeleteEntry deletes an entry, and releases its files.
func DeleteEntry(tx *entity.Tx, entry *pb.CaseEntry) {
	Entries.Delete(tx, pb.CaseEntryKey{Seq: entry.Seq})
	releaseFiles(tx, entry)
}
