package entity

import (
	"encoding/binary"
	"errors"
	"time"

	"kith/actors/pb"
)

// An AuditRecord says that an operator has looked at data about people.
type AuditRecord struct {
	At       time.Time
	Operator string // their account on the server's machine
	Tenant   string // empty: all tenants
	Reason   string // in their words
	About    string // a Ref, if it was only one entity; never a user id, because inspections outlive an erasure
}

var auditLog = TableBy[pb.InspectionKey]()

// ReadAuditLog yields all inspections, the latest first, with their numbers.
func ReadAuditLog(rows Reader, yield func(number uint64, i AuditRecord) bool) error {
	prefix := nodeKey(auditLog.num)
	var bad error
	err := rows.Scan(prefix, prefixEnd(prefix), true, func(key, val []byte) bool {
		var row pb.Inspection
		if bad = row.UnmarshalVT(val); bad != nil {
			return false
		}
		return yield(binary.BigEndian.Uint64(key[len(key)-8:]), AuditRecord{time.UnixMilli(row.At), row.Operator, row.Tenant, row.Reason, row.About})
	})
	return errors.Join(err, bad)
}

// Row returns the write that stores an inspection.
func (i AuditRecord) Row(number uint64) Write {
	val, err := (&pb.Inspection{At: i.At.UnixMilli(), Operator: i.Operator, Tenant: i.Tenant, Reason: i.Reason, About: i.About}).MarshalVT()
	if err != nil {
		panic(storageFault{err})
	}
	return Write{Key: pb.InspectionKey{Number: number}.AppendTo(nodeKey(auditLog.num)), Val: val}
}
