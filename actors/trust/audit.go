package trust

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// operatorDevice prefixes the Caller.Device of an operator. Tokens cannot forge it, because device IDs cannot
// contain spaces.
const operatorDevice = "operator "

// OperatorCaller returns the Caller for a command that an operator runs. name is their OS account.
func OperatorCaller(t entity.Tenant, name string) entity.Caller {
	return entity.Caller{Tenant: t, Device: operatorDevice + name}
}

// AuditLog returns the entity that stores a tenant's audit log. The log of tenant 0 records actions on the
// server as a whole.
func AuditLog(t entity.Tenant) entity.Ref { return entity.Name(t, "audit log") }

// Audit records the caller's action, such as "case.read", in the audit log. c is nil for an action outside a
// case. The entry is a tell that commits with this Step, so it is durable before the reply or any effect.
func Audit(tx *entity.Tx, action string, c *pb.Case) {
	entry := &pb.AuditEntry{Action: action, CaseId: c.GetId(), Role: c.GetQueue(), Confidential: c.GetConfidential()}
	if c.GetAbout() != "" && !c.AboutErased {
		entry.Subject = tx.Person(c.About).Number
	}
	RecordAudit(tx, entry)
}

// RecordAudit is like Audit for any entry. It fills in the time and the actor.
func RecordAudit(tx *entity.Tx, entry *pb.AuditEntry) {
	entry.At = tx.Now().UnixMilli()
	switch by := tx.Caller(); {
	case by.Key() != "":
		entry.ActorType = pb.AuditEntry_SERVER_KEY
		entry.ActorName = by.Key()
		entry.Role = 0
	case by.User != "":
		entry.ActorType = pb.AuditEntry_USER
		entry.Actor = by.Number
	case strings.HasPrefix(by.Device, operatorDevice):
		entry.ActorType = pb.AuditEntry_OPERATOR
		entry.ActorName = strings.TrimPrefix(by.Device, operatorDevice)
		entry.Role = 0
	default:
		entry.ActorType = pb.AuditEntry_SYSTEM
		entry.Role = 0
	}
	log := AuditLog(tx.Self().Tenant)
	tx.Tell(log, &pb.AppendAuditRequest{Log: log.ID, Entry: entry})
}

// OperatorKeyName is the key name under which the console acts. Users see it in their security log. It contains a space,
// so no server key can have it.
const OperatorKeyName = "the operator"
