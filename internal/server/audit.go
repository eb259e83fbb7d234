package server

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/gateway/adminapi"
)

// serverLog is the tenant whose audit log records the actions that do not belong to a single tenant.
const serverLog entity.Tenant = 0

// auditHandlers returns the endpoints of the audit log, keyed by path under /admin/.
func (o Operator) auditHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"audit":            adminapi.JSONHandler(o.listAudit),
		"audit/checkpoint": adminapi.JSONHandler(o.auditCheckpoint),
		"audit/verify":     adminapi.JSONHandler(o.verifyAudit),
		"audit/token":      adminapi.JSONHandler(o.recordToken),
	}
}

// operatorCall calls the method whose request is req, which may be internal.
func operatorCall[Resp entity.Message](o Operator, by entity.Caller, req entity.Message) (none Resp, err error) {
	call, refused := o.Host.Registry.NewInternalCall(by, req)
	if refused != nil {
		return none, refused
	}
	reply, err := o.Host.Await(call)
	if err != nil {
		return none, err
	}
	return reply.(Resp), nil
}

// Record implements adminapi.Admin.
func (o Operator) Record(a adminapi.OperatorAction) error {
	t, err := o.tenantNamed(a.Tenant)
	if err != nil {
		return err
	}
	return o.record(t.Number, a)
}

// record is like Record, but ignores a.Tenant.
func (o Operator) record(t entity.Tenant, a adminapi.OperatorAction) error {
	if a.User != "" && !entity.ValidUserID(a.User) {
		return entity.ErrInvalidUserID.With("user")
	}
	_, err := operatorCall[*pb.AppendAuditResponse](o, entity.Caller{Tenant: t}, &pb.AppendAuditRequest{Log: trust.AuditLog(t).ID, Entry: &pb.AuditEntry{
		At: o.Host.Now().UnixMilli(), ActorType: pb.AuditEntry_OPERATOR, ActorName: a.Operator,
		Action: a.Action, Subject: entity.SubjectNumber(t, a.User), Detail: a.Detail, Confidential: a.Confidential,
	}})
	return err
}

func (o Operator) recordToken(operator string, req adminapi.TokenRequest) (struct{}, error) {
	return struct{}{}, o.Record(adminapi.OperatorAction{Operator: operator, Tenant: req.Tenant, User: req.User, Action: "user.token"})
}

// recordTail records that an operator reads the messages of tenants. A server can have thousands, so several
// tenants share one entry in the server's log.
func (o Operator) recordTail(operator, reason string, tenants map[entity.Tenant]string) error {
	o.Log.Warn("operator is reading message content", "operator", operator, "tenants", len(tenants), "reason", reason)
	log := serverLog
	if len(tenants) == 1 {
		for only := range tenants {
			log = only
		}
	}
	return o.record(log, adminapi.OperatorAction{Operator: operator, Action: "messages.read", Detail: reason})
}

// openAuditLog returns the caller and the ID with which to read a log. It first records a recent restore.
func (o Operator) openAuditLog(which adminapi.AuditLog) (by entity.Caller, id uint64, err error) {
	if !which.Server {
		t, err := o.tenantNamed(which.Tenant)
		if err != nil {
			return by, 0, err
		}
		by.Tenant = t.Number
	}
	id = trust.AuditLog(by.Tenant).ID
	_, err = operatorCall[*pb.AppendAuditResponse](o, by, &pb.AppendAuditRequest{Log: id})
	return by, id, err
}

func (o Operator) listAudit(_ string, req adminapi.AuditRequest) (adminapi.AuditPage, error) {
	by, id, err := o.openAuditLog(req.AuditLog)
	if err != nil {
		return adminapi.AuditPage{}, err
	}
	found, err := operatorCall[*pb.ListAuditResponse](o, by, &pb.AuditPageRequest{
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

func (o Operator) auditCheckpoint(_ string, req adminapi.AuditLog) (adminapi.AuditCheckpoint, error) {
	by, id, err := o.openAuditLog(req)
	if err != nil {
		return adminapi.AuditCheckpoint{}, err
	}
	signed, err := operatorCall[*pb.AuditCheckpointResponse](o, by, &pb.SignAuditRequest{Log: id})
	return adminapi.AuditCheckpoint{Checkpoint: signed.GetCheckpoint(), Size: signed.GetSize(), VerifierKey: signed.GetVerifierKey()}, err
}

func (o Operator) verifyAudit(_ string, req adminapi.VerifyAuditRequest) (audit.Report, error) {
	by, id, err := o.openAuditLog(req.AuditLog)
	if err != nil {
		return audit.Report{}, err
	}
	report, err := audit.Verify(req.Checkpoint, func(from uint64) (*pb.ReadAuditResponse, error) {
		return operatorCall[*pb.ReadAuditResponse](o, by, &pb.ReadAuditRequest{Log: id, From: from})
	}, o.Host.Now())
	if err != nil {
		return report, errAuditNotVerified.With(err)
	}
	return report, nil
}

func (n *Node) auditConsumers() map[string]host.Consumer {
	return map[string]host.Consumer{audit.ConsumerName: checkpointLogger{n}}
}

// checkpointLogger writes each signed checkpoint to the server's log, and reports its entries to intrusion detection.
type checkpointLogger struct{ *Node }

// Wants implements host.Consumer.
func (checkpointLogger) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer. It reads its rows before it returns, so the store is still open.
func (l checkpointLogger) Handle(e entity.JournalEntry, done func(error)) {
	standard, _ := policy.Profile("standard") // The profile always exists, and does not affect the event.
	rows := l.DB.Snapshot()
	event, err := l.registry.EventAt(rows, e, &standard)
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
