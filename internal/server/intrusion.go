package server

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/datadir"
	"kith.example/internal/intrusion"
	"kith.example/internal/monitor"
)

const (
	// maxAuditEvents limits the audit entries that one checkpoint turns into security events. A checkpoint covers 30
	// seconds, so only a burst far above any threshold has more.
	maxAuditEvents = 10_000
	// maxAlertNotices limits the security alerts in the console, which a server with many tenants could exceed.
	maxAlertNotices = 100
)

// readActions are the actions in the audit log that reveal data about users.
var readActions = map[string]bool{
	"case.read": true, "case.download": true, "user.find": true, "user.list": true, "user.view": true,
	"conversation.list": true, "conversation.view": true, "activity.watch": true, "messages.read": true,
}

// intrusionService detects intrusions. List it before the host, whose audit consumer reports to it.
func (n *Node) intrusionService() service {
	return service{
		Open: func() error {
			n.Intrusions = intrusion.New(intrusion.Deps{
				Tenants: n.Tenants, Secret: n.DB.Secret(), Path: filepath.Join(n.Config.DataDir, datadir.KeyNetworksFile),
				Now: time.Now, Log: n.Log, Metrics: n.Metrics,
			})
			return nil
		},
		Run: func() { n.Intrusions.Run(n.Draining) },
	}
}

// recordAuditEvents turns the entries that a checkpoint adds to an audit log into security events. The log is the
// only place that sees every staff action, from any node, gateway or API. size is the log's size at the checkpoint.
func (n *Node) recordAuditEvents(rows entity.Reader, checkpoint entity.JournalEntry, size uint64, p *policy.Policy) error {
	tenant := checkpoint.Ref.Tenant
	if !n.Intrusions.Watches(tenant) {
		return nil
	}
	first := size - min(size, maxAuditEvents)
	previous, err := n.registry.EventAt(rows, entity.JournalEntry{Ref: checkpoint.Ref, Seq: checkpoint.Seq - 1}, p)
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
		out := n.registry.Browse(rows, checkpoint.Ref, p, func(v *entity.View) { entry, _ = audit.Entry(v, index-1) })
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
		n.Intrusions.Record(event)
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

// recordExport records the start of a download of a user's data.
func (n *Node) recordExport(who entity.Caller, req *pb.DownloadExportRequest) {
	event := intrusion.Event{Kind: intrusion.Exported, Tenant: who.Tenant}
	if !req.Silent {
		event.User = who.Number
	}
	switch {
	case req.Operator:
		event.Actor = "operator"
	case who.Key() != "":
		event.Actor = "key " + who.Key()
	}
	n.Intrusions.Record(event)
}

// intrusionNotices returns the active security alerts of this node.
func (n *Node) intrusionNotices() (all []monitor.Notice) {
	alerts := n.Intrusions.Alerts()
	for _, a := range alerts[:min(len(alerts), maxAlertNotices)] {
		why := a.Advice
		if a.Actor != "" {
			why = fmt.Sprintf("%s Latest: %s.", why, a.Actor)
		}
		all = append(all, monitor.Notice{What: a.Title + " in " + a.Tenant, Why: why, Page: "log", Tenant: a.Tenant, Since: a.Since.UTC()})
	}
	return all
}
