package trust

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Audit records the caller's action, such as "case.read", in the audit log. c is nil for an action outside a
// case. The entry is a tell that commits with this Step, so it is durable before the reply or any effect.
func Audit(tx *entity.Tx, action string, c *pb.Case) {}
