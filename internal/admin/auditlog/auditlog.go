// Package auditlog records the operator's actions in the audit logs, reads and verifies those logs, and passes their
// entries to intrusion detection. The feature audit stores them.
package auditlog

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/actors/trust"
	"kith.example/gateway/adminapi"
	"kith.example/internal/hostcall"
)

// Server is the tenant whose audit log records the actions that do not belong to a single tenant.
const Server entity.Tenant = 0

// A Log gives the operator access to the audit logs of the tenants and the server.
type Log struct {
	Host    *cluster.Node
	Tenants *tenancy.Registry
	Logger  *slog.Logger
}

// Handlers returns the endpoints of the audit log, keyed by path under /admin/.
func (l *Log) Handlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"audit":            adminapi.JSONHandler(l.listAudit),
		"audit/checkpoint": adminapi.JSONHandler(l.auditCheckpoint),
		"audit/verify":     adminapi.JSONHandler(l.verifyAudit),
		"audit/token":      adminapi.JSONHandler(l.RecordToken),
	}
}

// Record adds an operator's action to a tenant's log, and waits until it is durable. Call it before acting.
func (l *Log) Record(a adminapi.OperatorAction) error {
	t, err := adminapi.FindTenant(l.Tenants, a.Tenant)
	if err != nil {
		return err
	}
	return l.RecordIn(t.Number, a)
}

// RecordIn is like Record, but ignores a.Tenant.
func (l *Log) RecordIn(t entity.Tenant, a adminapi.OperatorAction) error {
	if a.User != "" && !entity.ValidUserID(a.User) {
		return entity.ErrInvalidUserID.With("user")
	}
	_, err := hostcall.Typed[*pb.AppendAuditResponse](l.Host, entity.Caller{Tenant: t}, &pb.AppendAuditRequest{Log: trust.AuditLog(t).ID, Entry: &pb.AuditEntry{
		At: l.Host.Now().UnixMilli(), ActorType: pb.AuditEntry_OPERATOR, ActorName: a.Operator,
		Action: a.Action, Subject: entity.SubjectNumber(t, a.User), Detail: a.Detail, Confidential: a.Confidential,
	}})
	return err
}

// RecordToken records that an operator has issued a user's token.
func (l *Log) RecordToken(operator string, req adminapi.TokenRequest) (struct{}, error) {
	return struct{}{}, l.Record(adminapi.OperatorAction{Operator: operator, Tenant: req.Tenant, User: req.User, Action: "user.token"})
}

// RecordTail records that an operator reads the messages of tenants. A server can have thousands, so several
// tenants share one entry in the server's log.
func (l *Log) RecordTail(operator, reason string, tenants map[entity.Tenant]string) error {
	l.Logger.Warn("operator is reading message content", "operator", operator, "tenants", len(tenants), "reason", reason)
	log := Server
	if len(tenants) == 1 {
		for only := range tenants {
			log = only
		}
	}
	return l.RecordIn(log, adminapi.OperatorAction{Operator: operator, Action: "messages.read", Detail: reason})
}

// openAuditLog returns the caller and the ID with which to read a log. It first records a recent restore.
func (l *Log) openAuditLog(which adminapi.AuditLog) (by entity.Caller, id uint64, err error) {
	if !which.Server {
		t, err := adminapi.FindTenant(l.Tenants, which.Tenant)
		if err != nil {
			return by, 0, err
		}
		by.Tenant = t.Number
	}
	id = trust.AuditLog(by.Tenant).ID
	_, err = hostcall.Typed[*pb.AppendAuditResponse](l.Host, by, &pb.AppendAuditRequest{Log: id})
	return by, id, err
}

func (l *Log) listAudit(_ string, req adminapi.AuditRequest) (adminapi.AuditPage, error) {
	by, id, err := l.openAuditLog(req.AuditLog)
	if err != nil {
		return adminapi.AuditPage{}, err
	}
	found, err := hostcall.Typed[*pb.ListAuditResponse](l.Host, by, &pb.AuditPageRequest{
		Log:  id,
		Page: &pb.ListAuditRequest{Cursor: req.Cursor, UserId: req.User, CaseId: req.Case},
	})
	page := adminapi.AuditPage{Entries: []adminapi.AuditEntry{}, Cursor: found.GetCursor()}
	for _, item := range found.GetItems() {
		e := item.Entry
		page.Entries = append(page.Entries, adminapi.AuditEntry{
			Index: e.Index, At: time.UnixMilli(e.At).UTC(), Actor: auditActor(e, item.ActorId), Action: e.Action, Subject: auditUser(item.SubjectId, e.Subject),
			Case: e.CaseId, Detail: e.Detail, Confidential: e.Confidential, SingleStaff: e.SingleStaff,
		})
	}
	return page, err
}

func auditActor(e *pb.AuditEntry, userID string) string {
	capacity := e.ActorType.String()
	if e.Role != pb.StaffMember_ROLE_UNSPECIFIED {
		capacity = e.Role.String()
	} else if e.ActorType == pb.AuditEntry_SERVER_KEY {
		capacity = "key"
	}
	return strings.TrimSpace(strings.ToLower(capacity) + " " + cmp.Or(e.ActorName, auditUser(userID, e.Actor)))
}

func auditUser(id string, number uint64) string {
	if id == "" && number != 0 {
		return fmt.Sprintf("(user %d)", number)
	}
	return id
}

func (l *Log) auditCheckpoint(_ string, req adminapi.AuditLog) (adminapi.AuditCheckpoint, error) {
	by, id, err := l.openAuditLog(req)
	if err != nil {
		return adminapi.AuditCheckpoint{}, err
	}
	signed, err := hostcall.Typed[*pb.AuditCheckpointResponse](l.Host, by, &pb.SignAuditRequest{Log: id})
	return adminapi.AuditCheckpoint{Checkpoint: signed.GetCheckpoint(), Size: signed.GetSize(), VerifierKey: signed.GetVerifierKey()}, err
}

func (l *Log) verifyAudit(_ string, req adminapi.VerifyAuditRequest) (audit.Report, error) {
	by, id, err := l.openAuditLog(req.AuditLog)
	if err != nil {
		return audit.Report{}, err
	}
	report, err := audit.Verify(req.Checkpoint, func(from uint64) (*pb.ReadAuditResponse, error) {
		return hostcall.Typed[*pb.ReadAuditResponse](l.Host, by, &pb.ReadAuditRequest{Log: id, From: from})
	}, l.Host.Now())
	if err != nil {
		return report, errAuditNotVerified.With(err)
	}
	return report, nil
}
