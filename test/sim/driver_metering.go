package sim

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planMetering plans the call with which a node stores a tenant's usage.
func (d *driver) planMetering() {
	if !d.choose(d.conversations()) {
		return
	}
	counts := &pb.TenantUsageDay{Date: d.w.core.Now().UTC().Format(time.DateOnly), Messages: 1, PeakConnections: 1}
	req := &pb.RecordMeteringRequest{Counts: counts, Node: d.pick("a", "b"), Connections: 1}
	d.planned = append(d.planned, d.ownCall(entity.Caller{Tenant: d.conv.ref.Tenant}, req))
}
