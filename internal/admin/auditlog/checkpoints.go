package auditlog

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/internal/intrusion"
	"kith.example/storage"
)

// A CheckpointLogger writes each signed checkpoint to the server's log, and reports its entries to intrusion detection.
type CheckpointLogger struct {
	Registry   *entity.Registry
	DB         *storage.DB
	Tenants    *tenancy.Registry
	Intrusions *intrusion.Detector
	Log        *slog.Logger
}

// Wants implements host.Consumer.
func (CheckpointLogger) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. It reads its rows before it returns, so the store is still open.
func (l CheckpointLogger) Handle(e entity.JournalEntry, done func(error)) {
	standard, _ := policy.Profile("standard") // The profile always exists, and does not affect the event.
	rows := l.DB.Snapshot()
	event, err := l.Registry.EventAt(rows, e, &standard)
	if event != nil {
		tenant := "" // The server's own log.
		if t := l.Tenants.Get(e.Ref.Tenant); t != nil {
			tenant = t.Name
		}
		signed := event.Body.(*pb.AuditCheckpointSigned)
		l.Log.Info("audit checkpoint", "tenant", tenant, "checkpoint", signed.Checkpoint)
		err = l.recordAuditEvents(rows, e, signed.Size, &standard)
	}
	go done(errors.Join(err, rows.Close())) // The goroutine exits when done returns.
}

// maxAuditEvents limits the audit entries that one checkpoint turns into security events. A checkpoint covers 30
// seconds, so only a burst far above any threshold has more.
const maxAuditEvents = 10_000

// readActions are the actions in the audit log that reveal data about users.
var readActions = map[string]bool{
	"case.read": true, "case.download": true, "user.find": true, "user.list": true, "user.view": true,
	"conversation.list": true, "conversation.view": true, "activity.watch": true, "messages.read": true,
}

// recordAuditEvents turns the entries that a checkpoint adds to an audit log into security events. The log is the
// only place that sees every staff action, from any node, gateway or API. size is the log's size at the checkpoint.
func (l CheckpointLogger) recordAuditEvents(rows entity.Reader, checkpoint entity.JournalEntry, size uint64, p *policy.Policy) error {
	tenant := checkpoint.Ref.Tenant
	if !l.Intrusions.Watches(tenant) {
		return nil
	}
	first := size - min(size, maxAuditEvents)
	previous, err := l.Registry.EventAt(rows, entity.JournalEntry{Ref: checkpoint.Ref, Seq: checkpoint.Seq - 1}, p)
	if err != nil {
		return err
	}
	if previous != nil {
		signed, _ := previous.Body.(*pb.AuditCheckpointSigned)
		first = max(first, signed.GetSize())
	}
	var newest int64
	var events []intrusion.Event
	for index := size; index > first; index-- {
		var entry *pb.AuditEntry
		out := l.Registry.Browse(rows, checkpoint.Ref, p, func(v *entity.View) { entry, _ = audit.Entry(v, index-1) })
		if out.Err != nil {
			return out.Err
		}
		newest = max(newest, entry.GetAt())
		// If the previous checkpoint has expired, its entries are recognized by their age.
		if entry == nil || previous == nil && newest-entry.At > time.Hour.Milliseconds() {
			break
		}
		events = append(events, auditEvent(tenant, entry))
	}
	for _, event := range slices.Backward(events) {
		l.Intrusions.Record(event)
	}
	return nil
}

// auditEvent returns the security event for an audit entry. It omits the detail, which is free text, and the subject
// of a confidential entry.
func auditEvent(tenant entity.Tenant, e *pb.AuditEntry) intrusion.Event {
	event := intrusion.Event{Kind: intrusion.StaffAction, Tenant: tenant, Action: e.Action}
	if readActions[e.Action] {
		event.Kind = intrusion.StaffRead
	}
	if !e.Confidential {
		event.User = e.Subject
	}
	switch e.ActorType {
	case pb.AuditEntry_USER:
		event.Actor = intrusion.UserLabel(e.Actor)
	case pb.AuditEntry_SERVER_KEY:
		event.Actor = "key " + e.ActorName
	case pb.AuditEntry_OPERATOR:
		event.Actor = "operator " + e.ActorName
	}
	return event
}
